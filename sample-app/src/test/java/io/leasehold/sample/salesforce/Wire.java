package io.leasehold.sample.salesforce;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.TextFormat;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;

/** The fake's side of the wire format. It shares no code with the subscriber, so a wrong field number fails the tests. */
final class Wire {
    private static final FileDescriptor MESSAGES = describe("""
            name: "fake" syntax: "proto3"
            message_type { name: "Request"
              field { number: 1 name: "topic"    type: TYPE_STRING }
              field { number: 2 name: "preset"   type: TYPE_ENUM type_name: "Preset" }
              field { number: 3 name: "replay"   type: TYPE_BYTES }
              field { number: 4 name: "count"    type: TYPE_INT32 } }
            message_type { name: "Response"
              field { number: 1 name: "events"   type: TYPE_MESSAGE type_name: "Delivery" label: LABEL_REPEATED }
              field { number: 2 name: "latest"   type: TYPE_BYTES }
              field { number: 3 name: "rpc"      type: TYPE_STRING }
              field { number: 4 name: "pending"  type: TYPE_INT32 } }
            message_type { name: "Delivery"
              field { number: 1 name: "event"    type: TYPE_MESSAGE type_name: "Event" }
              field { number: 2 name: "replay"   type: TYPE_BYTES } }
            message_type { name: "Event"
              field { number: 1 name: "id"       type: TYPE_STRING }
              field { number: 2 name: "schema"   type: TYPE_STRING }
              field { number: 3 name: "payload"  type: TYPE_BYTES } }
            message_type { name: "SchemaRequest"
              field { number: 1 name: "id"       type: TYPE_STRING } }
            message_type { name: "SchemaInfo"
              field { number: 1 name: "json"     type: TYPE_STRING }
              field { number: 2 name: "id"       type: TYPE_STRING }
              field { number: 3 name: "rpc"      type: TYPE_STRING } }
            enum_type { name: "Preset"
              value { number: 0 name: "LATEST" }
              value { number: 1 name: "EARLIEST" }
              value { number: 2 name: "CUSTOM" } }
            """);

    static final MethodDescriptor<DynamicMessage, DynamicMessage> SUBSCRIBE = MethodDescriptor.newBuilder(
                    new Marshaller("Request"), new Marshaller("Response"))
            .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
            .setFullMethodName(MethodDescriptor.generateFullMethodName("eventbus.v1.PubSub", "Subscribe"))
            .build();

    static final MethodDescriptor<DynamicMessage, DynamicMessage> GET_SCHEMA = MethodDescriptor.newBuilder(
                    new Marshaller("SchemaRequest"), new Marshaller("SchemaInfo"))
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName(MethodDescriptor.generateFullMethodName("eventbus.v1.PubSub", "GetSchema"))
            .build();

    static final Metadata.Key<String> ERROR_CODE = key("error-code");

    private Wire() {}

    static DynamicMessage message(String type, Map<String, Object> fields) {
        Descriptor descriptor = MESSAGES.findMessageTypeByName(type);
        DynamicMessage.Builder message = DynamicMessage.newBuilder(descriptor);
        fields.forEach((name, value) -> message.setField(descriptor.findFieldByName(name), value));
        return message.build();
    }

    static Object field(DynamicMessage message, String name) {
        return message.getField(message.getDescriptorForType().findFieldByName(name));
    }

    static Metadata.Key<String> key(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }

    private static FileDescriptor describe(String text) {
        try {
            return FileDescriptor.buildFrom(TextFormat.parse(text, FileDescriptorProto.class), new FileDescriptor[0]);
        } catch (TextFormat.ParseException | DescriptorValidationException e) {
            throw new IllegalStateException(e);
        }
    }

    private record Marshaller(String type) implements MethodDescriptor.Marshaller<DynamicMessage> {
        @Override
        public InputStream stream(DynamicMessage message) {
            return message.toByteString().newInput();
        }

        @Override
        public DynamicMessage parse(InputStream message) {
            try {
                return DynamicMessage.parseFrom(MESSAGES.findMessageTypeByName(type), message);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
