package io.leasehold.sample.demo.faults;

import io.leasehold.file.FileStores;
import io.leasehold.store.LeaseStore;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;
import org.springframework.web.servlet.function.RouterFunction;
import org.springframework.web.servlet.function.RouterFunctions;
import org.springframework.web.servlet.function.ServerResponse;

/** Opens the real file store on a {@link FaultyFileSystem}, which the demo controls over HTTP. */
@Configuration(proxyBeanMethods = false)
@Profile("faulty-files")
class FaultyFilesConfiguration {
    private final FaultyFileSystem files = new FaultyFileSystem();

    @Bean
    LeaseStore faultyLeaseStore(@Value("${lease.file.path}") String path, @Value("${lease.name}") String name) {
        return FileStores.lease(files.getPath(path), name, FileStores.Options.DEFAULTS);
    }

    @Bean
    RouterFunction<ServerResponse> faultRoute() {
        return RouterFunctions.route()
                .PUT("/failing-reads/{count}", request -> {
                    files.provider().failNextReads(Long.parseLong(request.pathVariable("count")));
                    return ServerResponse.ok().build();
                })
                .build();
    }
}
