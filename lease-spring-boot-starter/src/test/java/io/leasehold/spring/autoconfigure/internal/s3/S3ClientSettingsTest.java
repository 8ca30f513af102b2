package io.leasehold.spring.autoconfigure.internal.s3;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.springframework.util.ClassUtils;

class S3ClientSettingsTest {
    private static final Pattern HTTP_CLIENT = Pattern.compile("(apache5?|url-connection|aws-crt)-client-.*\\.jar");

    /** The SDK keeps the first HTTP client that it finds in a static field, so this test loads the SDK again. */
    @Test
    void aMissingHttpClientIsNamed() throws IOException, ReflectiveOperationException {
        try (URLClassLoader loader = withoutHttpClients()) {
            Runnable newClient = loader.loadClass(NewClient.class.getName())
                    .asSubclass(Runnable.class)
                    .getConstructor()
                    .newInstance();
            ClassLoader before = ClassUtils.overrideThreadContextClassLoader(loader);
            try {
                assertThatThrownBy(newClient::run)
                        .hasMessageContainingAll("Unable to load an HTTP implementation", "Add an HTTP client")
                        .hasMessageNotContaining("lease.s3.region");
            } finally {
                ClassUtils.overrideThreadContextClassLoader(before);
            }
        }
    }

    private static URLClassLoader withoutHttpClients() throws IOException {
        String classPath = System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
        List<URL> urls = new ArrayList<>();
        for (String entry : classPath.split(File.pathSeparator, -1)) {
            if (!entry.isEmpty() && !HTTP_CLIENT.matcher(entry).find()) {
                urls.add(Path.of(entry).toUri().toURL());
            }
        }
        return new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    }

    /** Builds a client, and sends no request. */
    public static final class NewClient implements Runnable {
        @Override
        public void run() {
            new S3ClientSettings("eu-central-1", null, false).newClient().close();
        }
    }
}
