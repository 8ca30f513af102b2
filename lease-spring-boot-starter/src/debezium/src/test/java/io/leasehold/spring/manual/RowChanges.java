package io.leasehold.spring.manual;

import org.apache.kafka.connect.source.SourceRecord;

interface RowChanges {
    void apply(SourceRecord change);
}
