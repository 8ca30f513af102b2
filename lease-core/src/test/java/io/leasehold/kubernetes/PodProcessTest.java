package io.leasehold.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.fabric8.mockwebserver.http.MockResponse;
import io.leasehold.file.LogCapture;
import io.leasehold.kubernetes.MockApiServer.Request;
import io.leasehold.store.LeaseStoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a pod's status proves about the end of a process, and what only looks like it. */
@Tag("slow")
class PodProcessTest extends MockApiServerFixture {
    private static final String UID = "a45f46f0-20be-45ab-ace6-b77e8e2f062c";
    private static final String RUNNING = "{\"running\":{\"startedAt\":\"2030-01-01T00:00:00Z\"}}";
    private static final String ALONE = "{\"containers\":[]}";

    @TempDir
    Path root;

    private PodProcess leader;
    private PodProcess standby;
    private String process;
    private String line;

    @BeforeEach
    void beginInAPod() throws Exception {
        write("proc/self/mountinfo", mount("/var/lib/kubelet/pods/" + UID + "/containers/orders/8f8d892c"));
        write("proc/sys/kernel/hostname", "orders-0\n");
        write("dev/termination-log", "");
        leader = process();
        standby = process();
        report(UID, ALONE, RUNNING, "{}");
        api.forgetRequests();
        process = leader.process();
        awaitStartupChecks(1);
        line = Files.readString(root.resolve("dev/termination-log")).strip();
    }

    /** Each new process reads its pod in the background. That request must not reach a later test. */
    private static void awaitStartupChecks(int count) {
        await().until(() -> api.requests("GET").size() >= count);
    }

    private PodProcess process() {
        return new PodProcess(api.connect(new KubernetesStores.Options(null, Duration.ofSeconds(10))), root);
    }

    private static String mount(String file) {
        return "2957 2938 0:5 / /dev rw - tmpfs tmpfs rw\n2958 2957 253:1 " + file
                + " /dev/termination-log rw,relatime - ext4 /dev/vda1 rw\n";
    }

    private void write(String file, String contents) throws IOException {
        Files.createDirectories(root.resolve(file).getParent());
        Files.writeString(root.resolve(file), contents);
    }

    private static boolean isAboutThePod(Request request) {
        return request.path().endsWith("/pods/orders-0");
    }

    /** The pod as the kubelet has reported it. */
    private static void report(String uid, String spec, String state, String lastState) {
        answer(
                200,
                "{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"metadata\":{\"name\":\"orders-0\",\"uid\":\"" + uid
                        + "\"},\"spec\":" + spec + ",\"status\":{\"containerStatuses\":[{\"name\":\"orders\",\"state\":"
                        + state + ",\"lastState\":" + lastState + "}]}}");
    }

    private static void answer(int code, String body) {
        api.faultsOver();
        api.fault(
                PodProcessTest::isAboutThePod,
                (request, usual) -> new MockResponse()
                        .setResponseCode(code)
                        .setHeader("Content-Type", "application/json")
                        .setBody(body));
    }

    private static String terminated(String message, String reason, int exitCode) {
        return "{\"terminated\":{\"exitCode\":" + exitCode + ",\"reason\":\"" + reason + "\",\"message\":\""
                + message.replace("\n", "\\n") + "\"}}";
    }

    private boolean hasEnded() throws Exception {
        return standby.hasEnded(process, true);
    }

    @Test
    void aProcessHasEndedWhenItsLineIsInTheReportOfItsContainersEnd() throws Exception {
        assertThat(hasEnded()).isFalse();
        report(UID, ALONE, terminated(line + "\n", "OOMKilled", 137), "{}");
        assertThat(hasEnded()).isTrue();
        report(UID, ALONE, RUNNING, terminated("something else\n" + line + "\nmore", "Error", 1));
        assertThat(hasEnded()).as("started again").isTrue();
    }

    @Test
    void anotherStartOfTheContainerProvesNothing() throws Exception {
        report(UID, ALONE, RUNNING, terminated("leasehold process of an earlier start\n", "Error", 137));
        assertThat(hasEnded()).isFalse();
    }

    @Test
    void aPodThatWasCreatedAgainProvesNothing() throws Exception {
        report("another", ALONE, terminated(line, "Error", 137), "{}");
        assertThat(hasEnded()).isFalse();
        answer(404, "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"status\":\"Failure\",\"code\":404}");
        assertThat(hasEnded()).as("deleted by force").isFalse();
    }

    @Test
    void aNodeThatIsLostLeavesTheStatusAsItWas() throws Exception {
        report(UID, ALONE, RUNNING, "{}");
        assertThat(hasEnded()).isFalse();
    }

    @Test
    void aContainerThatTheNodeHasLostSightOfMayStillRun() throws Exception {
        report(UID, ALONE, terminated(line, "ContainerStatusUnknown", 137), "{}");
        assertThat(hasEnded()).isFalse();
        report(UID, ALONE, terminated(line, "Unknown", 137), "{}");
        assertThat(hasEnded()).isFalse();
        report(UID, ALONE, terminated(line, "Error", 255), "{}");
        assertThat(hasEnded()).isFalse();
    }

    @Test
    void aLineThatIsNotWholeOrPartOfAnotherProvesNothing() throws Exception {
        report(UID, ALONE, terminated(line.substring(1) + "\n", "Error", 137), "{}");
        assertThat(hasEnded()).as("cut off").isFalse();
        report(UID, ALONE, terminated("found " + line + "\n", "Error", 137), "{}");
        assertThat(hasEnded()).as("quoted").isFalse();
        report(UID, ALONE, "{\"terminated\":{\"exitCode\":137,\"reason\":\"Error\"}}", "{}");
        assertThat(hasEnded()).as("no message").isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"hostPID", "shareProcessNamespace"})
    void aTerminatedContainerProvesNoCrashIfThePidNamespaceIsShared(String shared) throws Exception {
        report(UID, "{\"containers\":[],\"" + shared + "\":true}", terminated(line, "Error", 137), "{}");
        assertThat(hasEnded()).isFalse();
    }

    @Test
    void onlyALeaderThatIsOverdueIsAskedAbout() throws Exception {
        report(UID, ALONE, terminated(line, "Error", 137), "{}");
        api.forgetRequests();
        assertThat(standby.hasEnded(process, false)).isFalse();
        assertThat(standby.hasEnded("host:1/2/3/4/5", true)).isFalse();
        assertThat(api.requests("GET")).isEmpty();
    }

    @Test
    void withoutThePermissionTheLogSaysSoOnceAndLaterTheGrantCounts() throws Exception {
        try (LogCapture log = new LogCapture(PodProcess.class)) {
            answer(403, "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"status\":\"Failure\",\"code\":403}");
            assertThat(hasEnded()).isFalse();
            assertThat(hasEnded()).isFalse();
            report(UID, ALONE, terminated(line, "Error", 137), "{}");
            assertThat(hasEnded()).isTrue();
            assertThat(log.warnings())
                    .singleElement()
                    .asString()
                    .contains("a Role with the verb get for pods")
                    .doesNotContain(line);
        }
    }

    @Test
    void aFailedRequestIsNotCertain() {
        answer(500, "{}");
        assertThatThrownBy(this::hasEnded).isInstanceOf(LeaseStoreException.class);
    }

    @Test
    void aProcessHasOneLineThatItsNameDoesNotContain() throws Exception {
        assertThat(leader.process()).isEqualTo(process).doesNotContain(line);
        assertThat(Files.readString(root.resolve("dev/termination-log"))).isEqualTo(line + "\n");
        assertThat(standby.process()).isNotEqualTo(process);
        awaitStartupChecks(2);
    }

    @Test
    void aProcessThatWasRestoredInAnotherContainerHasAnotherName() throws Exception {
        String before = Files.readString(root.resolve("proc/self/mountinfo"));
        write(
                "proc/self/mountinfo",
                before.replaceAll("/[^/ ]+ /dev/termination-log", "/restored /dev/termination-log"));
        assertThat(leader.process()).isNotEqualTo(process);
        awaitStartupChecks(2);
    }

    @Test
    void outsideOfAPodOrWithALogOfItsOwnAProcessHasNoName() throws Exception {
        write("proc/self/mountinfo", mount("/var/lib/kubelet/pods/" + UID + "/volumes/kubernetes.io~nfs/shared/log"));
        assertThat(startupWarning()).contains("no termination log");
    }

    @Test
    void aTerminationLogAtAnotherPathIsReportedOnce() throws Exception {
        String mounts = Files.readString(root.resolve("proc/self/mountinfo"));
        write("proc/self/mountinfo", mounts.replace("/dev/termination-log", "/tmp/message"));
        assertThat(startupWarning()).contains("terminationMessagePath is /tmp/message", "/dev/termination-log");
    }

    @Test
    void aTerminationLogThatCannotBeWrittenIsReportedOnce() throws Exception {
        Files.delete(root.resolve("dev/termination-log"));
        assertThat(startupWarning()).contains("Can't write to /dev/termination-log");
    }

    private String startupWarning() {
        try (LogCapture log = new LogCapture(PodProcess.class)) {
            assertThatThrownBy(standby::process).isInstanceOf(IOException.class);
            assertThatThrownBy(standby::process).isInstanceOf(IOException.class);
            List<String> warnings = log.warnings().stream()
                    .filter(warning -> warning.contains("termination"))
                    .toList();
            assertThat(warnings).singleElement().asString().contains("standbys wait for the ttl");
            return warnings.get(0);
        }
    }

    @Test
    void aHostNameThatDoesNotIdentifyThePodCausesAWarningAtTheStart() throws Exception {
        try (LogCapture log = new LogCapture(PodProcess.class)) {
            report("another", ALONE, RUNNING, "{}");
            standby.process();
            await().until(() -> log.warnings().stream().anyMatch(warning -> warning.contains("there is no pod")));
        }
    }
}
