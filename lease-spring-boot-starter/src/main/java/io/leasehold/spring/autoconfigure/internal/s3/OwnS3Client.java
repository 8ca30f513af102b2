package io.leasehold.spring.autoconfigure.internal.s3;

import io.leasehold.internal.SuspendableClient;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.core.sync.ResponseTransformer;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;

/**
 * The client that the store uses if the application has no {@link S3Client} bean. It supports only the store's
 * requests. Its delegate is replaced when the context restarts, because the SDK can only close connections by closing
 * the client.
 */
record OwnS3Client(SuspendableClient<S3Client> clients) implements S3Client {
    @Override
    public <T> T getObject(GetObjectRequest request, ResponseTransformer<GetObjectResponse, T> transformer) {
        try (var use = clients.use()) {
            return use.client().getObject(request, transformer);
        }
    }

    @Override
    public PutObjectResponse putObject(PutObjectRequest request, RequestBody body) {
        try (var use = clients.use()) {
            return use.client().putObject(request, body);
        }
    }

    @Override
    public ListObjectsV2Response listObjectsV2(ListObjectsV2Request request) {
        try (var use = clients.use()) {
            return use.client().listObjectsV2(request);
        }
    }

    @Override
    public String serviceName() {
        return SERVICE_NAME;
    }

    @Override
    public void close() {
        clients.close();
    }
}
