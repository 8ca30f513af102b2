package org.springframework.integration.debezium.inbound;

import org.jspecify.annotations.NullMarked;
import org.springframework.integration.endpoint.MessageProducerSupport;

/** Has the name of Spring Integration's adapter, which the starter recognizes without its jar. */
@NullMarked
public class DebeziumMessageProducer extends MessageProducerSupport {}
