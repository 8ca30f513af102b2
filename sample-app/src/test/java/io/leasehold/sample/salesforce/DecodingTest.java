package io.leasehold.sample.salesforce;

import static io.leasehold.sample.salesforce.FakeSalesforce.CONTENT;
import static io.leasehold.sample.salesforce.FakeSalesforce.ids;
import static io.leasehold.sample.salesforce.FakeSalesforce.position;
import static io.leasehold.sample.salesforce.FakeSchemas.encode;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.leasehold.sample.salesforce.PubSubApi.Event;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.context.ConfigurableApplicationContext;

/** The JSON that the subscriber stores. */
@Tag("slow")
class DecodingTest extends SubscriberFixture {
    private static final String ALL_TYPES = """
            {"type":"record","name":"Change","fields":[
              {"name":"header","type":{"type":"record","name":"Header","fields":[
                {"name":"type","type":{"type":"enum","name":"Type","symbols":["CREATE","UPDATE"]}},
                {"name":"ids","type":{"type":"array","items":["null","string"]}}]}},
              {"name":"previous","type":["null","Header"]},
              {"name":"text","type":["null","string"]},
              {"name":"absent","type":["null","string"]},
              {"name":"time","type":{"type":"long","logicalType":"timestamp-millis"}},
              {"name":"numbers","type":{"type":"array","items":["int","long","float","double","boolean"]}},
              {"name":"bytes","type":{"type":"array","items":"bytes"}},
              {"name":"fixed","type":{"type":"fixed","name":"Two","size":2}},
              {"name":"map","type":{"type":"map","values":["null","string"]}}]}""";

    private final FakeSchemas schemas = salesforce.schemas;

    @Test
    void eachEventIsPlainJsonInItsOwnSchemaWhichIsFetchedOnce() {
        schemas.add("schema 2", ALL_TYPES);
        salesforce.publish(2);
        ConfigurableApplicationContext leader = start();
        awaitPosition(leader, 2);

        salesforce.publish("schema 2", encode(ALL_TYPES, """
                {"header":{"type":"UPDATE","ids":[{"string":"001"},null]},"previous":{"Header":{"type":"CREATE","ids":[]}},
                 "text":{"string":"\\"a\\\\\\n\\u0000 é😀"},"absent":null,"time":1700000000000,
                 "numbers":[{"int":-1},{"long":9007199254740993},{"float":0.1},{"double":"NaN"},{"double":"-Infinity"},
                   {"boolean":true}],
                 "bytes":["\\u00ff\\u0000\\u0001","\\u0001",""],"fixed":"\\u00fe\\u0001","map":{"k\\"":{"string":"v"}}}"""));
        awaitPosition(leader, 3);
        salesforce.completeCalls();
        salesforce.publish(1);
        awaitPosition(leader, 4);

        assertThat(storedJson()).containsExactly(salesforce.json(1), salesforce.json(2), """
                {"header":{"type":"UPDATE","ids":["001",null]},"previous":{"type":"CREATE","ids":[]},\
                "text":"\\"a\\\\\\n\\u0000 é😀","absent":null,"time":1700000000000,\
                "numbers":[-1,9007199254740993,0.1,"NaN","-Infinity",true],\
                "bytes":["/wAB","AQ==",""],"fixed":"/gE=","map":{"k\\"":"v"}}""", salesforce.json(4));
        assertThat(schemas.requests()).containsExactly("schema 1", "schema 2");
    }

    @Test
    void anEventThatCannotBeDecodedIsStoredWithoutJson(CapturedOutput output) {
        byte[] good = salesforce.payload(1);
        schemas.add("invalid", "{\"type\":\"unheard of\"}");
        schemas.add("list", """
                {"type":"record","name":"Node","fields":[{"name":"next","type":["null","Node"]}]}""");
        byte[] deep = new byte[500_000];
        Arrays.fill(deep, (byte) 2);
        salesforce.publish("schema 1", Arrays.copyOf(good, good.length - 1));
        salesforce.publish("schema 1", Arrays.copyOf(good, good.length + 1));
        salesforce.publish("schema 1", CONTENT.getBytes(UTF_8));
        // A string that claims to have 2 GB.
        salesforce.publish("schema 1", new byte[] {2, 2, -32, -1, -1, -1, 15});
        salesforce.publish("list", deep);
        salesforce.publish("invalid", good);
        salesforce.publish("", good);
        salesforce.publish(1);

        awaitPosition(start(), 8);

        assertThat(storedJson()).containsExactly(null, null, null, null, null, null, null, salesforce.json(8));
        assertThat(jdbc.sql("select payload from salesforce_events where event_id = 'event 3'")
                        .query(byte[].class)
                        .single())
                .asString(UTF_8)
                .isEqualTo(CONTENT);
        assertThat(salesforce.starts()).hasSize(1);
        assertThat(output)
                .contains("replay id " + position(1) + " is stored without JSON", "schema invalid are stored");
    }

    @Test
    void anOutageOfGetSchemaDelaysTheEventsAndCostsOneDeliveryForEachRetry() {
        properties.put("salesforce.timeout", "2s");
        schemas.failNextCall(Status.UNAVAILABLE);
        schemas.failNextCall(Status.DEADLINE_EXCEEDED);
        salesforce.publish(3);

        awaitPosition(start(), 3);

        assertThat(storedJson()).containsExactly(salesforce.json(1), salesforce.json(2), salesforce.json(3));
        assertThat(salesforce.batches()).startsWith(List.of(3), List.of(1));
    }

    @Test
    void aSchemaThatStaysUnavailableDoesNotBlockTheTopic(CapturedOutput output) {
        properties.put("lease.retry-delay", "1ms");
        salesforce.publish("unknown", salesforce.payload(1));
        salesforce.publish(1);
        ConfigurableApplicationContext leader = start();
        awaitPosition(leader, 2);
        assertThat(salesforce.starts()).hasSize(10);

        schemas.add("unknown", FakeSchemas.ORDER);
        salesforce.publish("unknown", salesforce.payload(3));
        awaitPosition(leader, 3);

        assertThat(stored()).isEqualTo(ids(1, 3));
        assertThat(storedJson()).containsExactly(null, salesforce.json(2), salesforce.json(3));
        assertThat(output).contains("Events with the schema unknown are stored without JSON");
    }

    @Test
    void anEventDoesNotShowItsPayload() {
        assertThat(new Event("1", "schema 1", ByteString.copyFromUtf8(CONTENT), ByteString.EMPTY).toString())
                .doesNotContain(CONTENT);
    }
}
