package io.leasehold.kubernetes;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.coordination.v1.Lease;
import io.fabric8.kubernetes.api.model.coordination.v1.LeaseBuilder;
import io.fabric8.kubernetes.api.model.coordination.v1.LeaseSpec;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.leasehold.internal.json.Json;
import io.leasehold.internal.json.LeaseContents;
import io.leasehold.store.LeaseRecord;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Converts between a record and a Lease object. An annotation holds the whole record, and the spec has the standard
 * fields of a Kubernetes election. The spec takes precedence, because another library updates the spec and leaves the
 * annotation unchanged.
 */
final class LeaseObjects {
    /** The annotation that holds the record. */
    static final String ANNOTATION = "leasehold.io/lease";

    /** The highest number that leaseTransitions can hold. */
    static final long HIGHEST_EPOCH = Integer.MAX_VALUE;

    private LeaseObjects() {}

    /**
     * The parsed contents of a Lease.
     *
     * @param epoch the higher of the epochs in the spec and in the annotation, and at least 1
     * @param record the record, or null if the Lease is unclaimed, damaged or inconsistent
     * @param ttl the Lease's ttl, or zero if it has none
     */
    record Reading(long epoch, @Nullable LeaseRecord record, Duration ttl) {}

    static Reading read(Lease lease) {
        LeaseSpec spec = lease.getSpec() == null ? new LeaseSpec() : lease.getSpec();
        String text = annotation(lease);
        LeaseRecord written = text == null ? null : parse(text);
        long epoch = Math.max(1, Math.max(transitions(spec), written == null ? 0 : written.epoch()));
        LeaseRecord record = record(spec, text != null, written, epoch);
        return new Reading(epoch, record, record == null ? duration(spec) : record.ttl());
    }

    /** Returns a copy of the Lease with the given record. All other fields are preserved. */
    static Lease write(Lease before, LeaseRecord next) {
        LeaseSpec spec = before.getSpec();
        ZonedDateTime acquired = spec == null ? null : spec.getAcquireTime();
        boolean sameTerm = next.sequence() > 0 && spec != null && transitions(spec) == next.epoch();
        ZonedDateTime renewed = renewTime(next);
        return new LeaseBuilder(before)
                .editOrNewMetadata()
                .addToAnnotations(ANNOTATION, new String(Json.write(next), StandardCharsets.UTF_8))
                .endMetadata()
                .editOrNewSpec()
                .withHolderIdentity(next.released() ? null : identity(next))
                .withLeaseDurationSeconds(seconds(next.ttl()))
                .withLeaseTransitions(Math.toIntExact(next.epoch()))
                .withAcquireTime(sameTerm && acquired != null ? acquired : renewed)
                .withRenewTime(renewed)
                .endSpec()
                .build();
    }

    /** Returns the spec and the annotation as text, so that a write by any library shows as a change. */
    static String contents(Lease lease, KubernetesSerialization serialization) {
        String text = serialization.asJson(lease.getSpec()) + "\n" + annotation(lease);
        return isUnclaimed(lease) ? LeaseContents.encodeUnclaimed(text) : text;
    }

    /** Each claim writes the annotation and a positive {@code leaseTransitions}, so either is a trace of a term. */
    private static boolean isUnclaimed(Lease lease) {
        return annotation(lease) == null
                && (lease.getSpec() == null || transitions(lease.getSpec()) == 0)
                && read(lease).record() == null;
    }

    private static @Nullable String annotation(Lease lease) {
        ObjectMeta metadata = lease.getMetadata();
        return metadata == null || metadata.getAnnotations() == null
                ? null
                : metadata.getAnnotations().get(ANNOTATION);
    }

    private static @Nullable LeaseRecord parse(String text) {
        try {
            LeaseRecord record = Json.readLease(text.getBytes(StandardCharsets.UTF_8));
            ZonedDateTime unused = renewTime(record);
            return record.epoch() > HIGHEST_EPOCH ? null : record;
        } catch (Json.UnreadableException | DateTimeException e) {
            return null;
        }
    }

    /**
     * Returns the annotation's record if the spec agrees with it. Returns a record from the spec if another library has
     * written the whole spec. Otherwise returns null.
     */
    private static @Nullable LeaseRecord record(
            LeaseSpec spec, boolean annotated, @Nullable LeaseRecord written, long epoch) {
        if (written != null && agrees(spec, written)) {
            return written;
        }
        if (!annotated) {
            return foreign(spec, epoch);
        }
        boolean rewritten = written != null && isWhole(spec) && !sameTime(spec, written);
        return rewritten ? foreign(spec, epoch) : null;
    }

    private static boolean agrees(LeaseSpec spec, LeaseRecord written) {
        return transitions(spec) == written.epoch()
                && identity(written).equals(holder(spec))
                && Objects.equals(spec.getLeaseDurationSeconds(), seconds(written.ttl()))
                && sameTime(spec, written);
    }

    /** Accepts a released spec without timestamps, because the official Java client removes them. */
    private static boolean isWhole(LeaseSpec spec) {
        boolean timed =
                spec.getLeaseDurationSeconds() != null && spec.getAcquireTime() != null && spec.getRenewTime() != null;
        return spec.getLeaseTransitions() != null && (timed || spec.getHolderIdentity() == null);
    }

    private static boolean sameTime(LeaseSpec spec, LeaseRecord written) {
        return spec.getRenewTime() != null
                && spec.getRenewTime().toInstant().equals(renewTime(written).toInstant());
    }

    /**
     * Converts a term of another library. An empty or missing holder means that the lease is released. If the holder
     * and {@code leaseTransitions} are both missing, the Lease is new or was cleared by hand, and the result is null.
     */
    private static @Nullable LeaseRecord foreign(LeaseSpec spec, long epoch) {
        if (spec.getHolderIdentity() == null && spec.getLeaseTransitions() == null) {
            return null;
        }
        String holder = holder(spec);
        boolean released = holder.isBlank();
        Duration ttl = duration(spec);
        if (!released && ttl.isZero()) {
            return null;
        }
        if (ttl.isZero()) {
            ttl = Duration.ofSeconds(1);
        }
        Instant expiresAt = spec.getRenewTime() == null
                ? Instant.MAX
                : spec.getRenewTime().toInstant().plus(ttl);
        return new LeaseRecord(holder, "of another election", epoch, 1, ttl, expiresAt, released);
    }

    private static String holder(LeaseSpec spec) {
        return Objects.requireNonNullElse(spec.getHolderIdentity(), "");
    }

    private static long transitions(LeaseSpec spec) {
        return spec.getLeaseTransitions() == null ? 0 : spec.getLeaseTransitions();
    }

    private static Duration duration(LeaseSpec spec) {
        return spec.getLeaseDurationSeconds() == null
                ? Duration.ZERO
                : Duration.ofSeconds(Math.max(0, spec.getLeaseDurationSeconds()));
    }

    /** Replaces a blank holder with the claim's id, so that the Lease doesn't appear to be released. */
    private static String identity(LeaseRecord record) {
        if (record.released()) {
            return "";
        }
        return record.holder().isBlank() ? record.claim() : record.holder();
    }

    private static int seconds(Duration ttl) {
        long seconds = ttl.plusNanos(999_999_999).toSeconds();
        return Math.clamp(seconds, 1, Integer.MAX_VALUE);
    }

    /** Returns the time of the write on the holder's clock, truncated to the precision of a Lease. */
    private static ZonedDateTime renewTime(LeaseRecord record) {
        return record.expiresAt()
                .minus(record.ttl())
                .truncatedTo(ChronoUnit.MICROS)
                .atZone(ZoneOffset.UTC);
    }
}
