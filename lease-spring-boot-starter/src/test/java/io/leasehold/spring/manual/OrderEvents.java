package io.leasehold.spring.manual;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.spring.LeaderStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;

@Component
class OrderEvents implements LeaderStream {
    private final HttpClient http = HttpClient.newHttpClient();
    private final URI feed;
    private final OrderService orders;

    OrderEvents(@Value("${orders.feed}") URI feed, OrderService orders) {
        this.feed = feed;
        this.orders = orders;
    }

    @Override
    public void read(Reading reading) throws Exception {
        String[] kept = reading.position().orElse("").split("\n", 2);
        if (kept.length == 2) reading.handle(kept[0], () -> orders.process(kept[1]));
        String id = kept[0];
        List<String> data = new ArrayList<>();
        for (Iterator<String> lines = connect(reading, id); lines.hasNext(); ) {
            String line = lines.next();
            String[] field = (line.contains(":") ? line : line + ":").split(": ?", 2);
            if (line.startsWith(":")) reading.keepAlive();
            else if (field[0].equals("id")) id = field[1];
            else if (field[0].equals("data")) data.add(field[1]);
            else if (line.isEmpty() && data.isEmpty()) reading.keepAlive(id);
            else if (line.isEmpty()) {
                handle(reading, id, String.join("\n", data));
                data.clear();
            }
        }
    }

    private void handle(Reading reading, String id, String order) {
        // The first event can't be requested again, so the position keeps it until it is handled.
        // It follows a line break, because the log shows a position's first line.
        if (reading.position().orElse("").isEmpty() && !id.isEmpty()) reading.keepAlive(id + "\n" + order);
        reading.handle(id, () -> orders.process(order));
    }

    private Iterator<String> connect(Reading reading, String id) throws Exception {
        var request = HttpRequest.newBuilder(feed).header("Accept", "text/event-stream");
        if (!id.isEmpty()) request.header("Last-Event-ID", id);
        var response = http.send(request.build(), BodyHandlers.ofInputStream());
        InputStream body = reading.closeOnStop(response.body());
        String type = response.headers().firstValue("Content-Type").orElse("");
        if (response.statusCode() != 200 || !type.startsWith("text/event-stream")) {
            throw new IOException("The feed answered with " + response.statusCode() + " " + type);
        }
        reading.keepAlive();
        return new BufferedReader(new InputStreamReader(body, UTF_8))
                .lines()
                .map(line -> line.startsWith("\uFEFF") ? line.substring(1) : line) // byte order mark
                .iterator();
    }
}
