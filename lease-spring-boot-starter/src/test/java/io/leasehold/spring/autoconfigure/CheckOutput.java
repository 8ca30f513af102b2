package io.leasehold.spring.autoconfigure;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.internal.CheckWarnings;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.function.IntConsumer;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.support.GenericApplicationContext;

/** Runs an application with {@code --lease.check}. */
public final class CheckOutput {

    private CheckOutput() {}

    /** Returns the output, followed by "exit" and the exit code. */
    public static String of(ApplicationContextRunner runner) {
        forgetEarlierWarnings();
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        PrintStream printer = new PrintStream(out, true, UTF_8);
        IntConsumer exit = status -> {
            printer.println("exit " + status);
            throw new IllegalStateException("The process has ended");
        };
        runner.withPropertyValues("lease.check=")
                .withInitializer(context -> ((GenericApplicationContext) context)
                        .registerBean(StoreCheck.class, () -> new StoreCheck(context, printer, exit)))
                .run(context -> assertThat(context).hasFailed());
        return out.toString(UTF_8);
    }

    /** A real check has a process of its own. */
    static void forgetEarlierWarnings() {
        CheckWarnings.take();
    }
}
