package io.leasehold.spring.autoconfigure.internal.s3;

import io.leasehold.LeaseSettings;
import io.leasehold.internal.ChangeAdvice;
import io.leasehold.internal.SuspendableClient;
import io.leasehold.s3.S3Stores;
import io.leasehold.spring.autoconfigure.internal.ServerStoreFactory;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.util.StringUtils;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * Creates stores in one bucket. All stores share a client, and stores with the same timeout share a probe of the
 * server. Thread-safe.
 */
public final class S3StoreFactory extends ServerStoreFactory {

    private final @Nullable String bucket;
    private final String prefix;
    private final S3ClientSettings clientSettings;
    private final ObjectProvider<S3Client> clients;
    private final Map<S3Stores.Options, S3Stores> stores = new HashMap<>();
    private @Nullable OwnS3Client ownClient;

    /** Takes the values of {@code lease.s3.*}, and the application's clients. */
    public S3StoreFactory(
            @Nullable String bucket, String prefix, S3ClientSettings clientSettings, ObjectProvider<S3Client> clients) {
        this.bucket = bucket;
        this.prefix = prefix;
        this.clientSettings = clientSettings;
        this.clients = clients;
    }

    @Override
    public String name() {
        return "s3";
    }

    @Override
    protected LeaseStore newLeaseStore(LeaseSettings settings) {
        return open(settings, S3Stores::lease);
    }

    @Override
    protected StateStore newStateStore(LeaseSettings settings) {
        return open(settings, S3Stores::state);
    }

    private <T> T open(LeaseSettings settings, BiFunction<S3Stores, String, T> opening) {
        S3Stores shared = stores(options(timeout(settings)));
        try {
            return opening.apply(shared, settings.name());
        } catch (IllegalArgumentException e) {
            throw new LeaseConfigurationException(
                    "The lease's " + e.getMessage() + ".",
                    "Give the lease another name." + ChangeAdvice.KEEP_IF_IN_USE,
                    e);
        }
    }

    private S3Stores.Options options(Duration timeout) {
        if (bucket == null || !StringUtils.hasText(bucket)) {
            throw new LeaseConfigurationException(
                    "lease.s3.bucket is not set, but the lease or its state is kept in S3.",
                    "Set it to the name of an existing bucket." + ChangeAdvice.KEEP_IF_IN_USE);
        }
        try {
            return new S3Stores.Options(bucket, prefix, timeout);
        } catch (IllegalArgumentException e) {
            throw new LeaseConfigurationException(
                    "lease.s3." + e.getMessage() + ".",
                    "Set lease.s3.bucket to the name of a bucket in one region, and lease.s3.prefix to a path such as "
                            + S3Stores.Options.DEFAULT_PREFIX + "." + ChangeAdvice.KEEP_IF_IN_USE,
                    e);
        }
    }

    private synchronized S3Stores stores(S3Stores.Options options) {
        return stores.computeIfAbsent(options, key -> S3Stores.of(client(), key));
    }

    private S3Client client() {
        S3Client application = clients.getIfUnique();
        if (application != null) {
            clientSettings.requireUnset();
            return application;
        }
        if (clients.stream().findAny().isPresent()) {
            throw new LeaseConfigurationException(
                    "There are several S3Client beans, so Leasehold can't choose one for the lease.",
                    "Mark one of them as @Primary. If the lease is in use, choose its current client."
                            + " Or define a LeaseStore bean, and a StateStore bean for a state.");
        }
        if (ownClient == null) {
            ownClient = new OwnS3Client(new SuspendableClient<>(clientSettings::newClient, S3Client::close));
        }
        return ownClient;
    }

    @Override
    protected synchronized void suspend() {
        if (ownClient != null) {
            ownClient.clients().suspend();
        }
    }

    @Override
    protected synchronized void resume() {
        if (ownClient != null) {
            ownClient.clients().resume();
        }
    }

    @Override
    public synchronized void destroy() {
        super.destroy();
        if (ownClient != null) {
            ownClient.close();
        }
    }
}
