package io.leasehold.spring.internal.container;

import io.leasehold.spring.internal.leaderonly.LeaderOnlyRegistry;
import io.leasehold.spring.internal.runtime.Candidacy;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PropertiesLoaderUtils;
import org.springframework.scheduling.config.ScheduledTaskHolder;

/** Logs which build of Leasehold is running, and which work runs only on a leader. */
final class StartupSummary {
    private static final Logger LOG = LoggerFactory.getLogger(StartupSummary.class);

    private StartupSummary() {}

    /** Logs the summary. {@code everywhere} has the names of the containers that follow no lease. */
    static void log(
            ApplicationContext context,
            LeaderOnlyRegistry leaderOnly,
            List<ManagedLease> leases,
            Set<String> everywhere) {
        // The manifest has the same values, but a shaded application replaces it with its own.
        LOG.info("Leasehold {}", describeBuild(new ClassPathResource("build.properties", StartupSummary.class)));

        if (!Candidacy.isCandidate(context)) {
            LOG.info("lease.candidate is false, so this instance never leads, and takes no partitions");
        }
        Set<String> others = new TreeSet<>(everywhere);
        if (context.getBeanNamesForType(ScheduledTaskHolder.class, false, false).length > 0) {
            others.addAll(leaderOnly.scheduledEverywhere());
        }
        List<String> leaderOnlyWork = new ArrayList<>();
        for (ManagedLease lease : leases) {
            Set<String> work = new TreeSet<>(leaderOnly.methodsOf(lease.work()));
            lease.group().containers().forEach(container -> work.add(container.name()));
            if (!work.isEmpty()) {
                leaderOnlyWork.add("the leader of " + lease.name() + " runs " + work);
            }
        }
        List<String> later = leaderOnlyWork.isEmpty() ? leaderOnly.laterBeans() : List.of();
        if (!later.isEmpty()) {
            leaderOnlyWork.add("a leader runs the @LeaderOnly methods of " + later + ", which Spring creates later");
        }
        if (leases.isEmpty()) {
            LOG.info("Every instance runs everything, and works on its share of the partitions");
        } else if (leaderOnlyWork.isEmpty()) {
            LOG.info(
                    "Nothing follows a lease: every instance runs everything{}. To run something on the leader only,"
                            + " annotate its method with @LeaderOnly or name its listener container in lease.listeners",
                    others.isEmpty() ? "" : ", including " + others);
        } else {
            LOG.info(
                    "Only {}{}",
                    String.join(", only ", leaderOnlyWork),
                    others.isEmpty() ? "" : "; every instance runs " + others);
        }
    }

    /** A repackaged application may lack the resource, which must not fail its start. */
    static String describeBuild(Resource resource) {
        try {
            Properties build = PropertiesLoaderUtils.loadProperties(resource);
            return build.getProperty("version") + ", commit " + build.getProperty("commit");
        } catch (IOException e) {
            return "of an unknown version: " + e.getMessage();
        }
    }
}
