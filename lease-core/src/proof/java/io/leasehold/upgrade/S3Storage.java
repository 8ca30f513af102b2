package io.leasehold.upgrade;

import static io.leasehold.s3.SeaweedServer.BUCKET;

import io.leasehold.s3.SeaweedServer;
import java.util.Map;
import java.util.TreeMap;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * A prefix in a bucket of SeaweedFS. Its contents are named by their keys without the prefix. A lease's id includes the prefix, so
 * all tests use the same one, one after the other.
 */
final class S3Storage implements Storage {
    private final SeaweedServer server = SeaweedServer.shared();
    private final S3Client client = server.client();
    private final String prefix = StoreClient.NAMESPACE + "/";

    @Override
    public String address() {
        return "s3://%s:%s@127.0.0.1:%d/%s/%s"
                .formatted(SeaweedServer.ADMIN, SeaweedServer.SECRET, server.port(), BUCKET, prefix);
    }

    @Override
    public Map<String, String> dump() {
        Map<String, String> contents = new TreeMap<>();
        for (S3Object object : client.listObjectsV2(
                        request -> request.bucket(BUCKET).prefix(prefix))
                .contents()) {
            contents.put(
                    object.key().substring(prefix.length()),
                    client.getObjectAsBytes(request -> request.bucket(BUCKET).key(object.key()))
                            .asUtf8String());
        }
        return contents;
    }

    @Override
    public void load(Map<String, String> contents) {
        contents.forEach((key, text) ->
                client.putObject(request -> request.bucket(BUCKET).key(prefix + key), RequestBody.fromString(text)));
    }

    @Override
    public void close() {
        dump().keySet()
                .forEach(key ->
                        client.deleteObject(request -> request.bucket(BUCKET).key(prefix + key)));
    }
}
