package io.leasehold.spring.autoconfigure.internal.jdbc;

import io.leasehold.internal.ChangeAdvice;
import io.leasehold.jdbc.JdbcStores;
import io.leasehold.store.LeaseConfigurationException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.Resource;

/** The names of the two tables. They are checked, so they are safe in a statement. */
public record TableNames(String leases, String states) {
    private static final Pattern DEFAULT_NAME =
            Pattern.compile("^(create table if not exists|alter table) lease(_state)?\\b", Pattern.MULTILINE);

    public TableNames {
        try {
            JdbcStores.Options unused =
                    new JdbcStores.Options(leases, states, JdbcStores.Options.DEFAULTS.timeout(), false);
        } catch (IllegalArgumentException e) {
            throw new LeaseConfigurationException(
                    "lease.jdbc.table is '" + leases + "' and lease.jdbc.state-table is '" + states + "': "
                            + e.getMessage() + ".",
                    "Set them to two plain names, such as lease and lease_state." + ChangeAdvice.KEEP_IF_IN_USE,
                    e);
        }
    }

    /** The schemas that the names contain. */
    List<String> schemas() {
        return Stream.of(leases, states)
                .filter(table -> table.contains("."))
                .map(table -> table.substring(0, table.indexOf('.')))
                .distinct()
                .toList();
    }

    /** Returns the script with these table names in place of the default ones. */
    Resource applyTo(Resource script) {
        try {
            String sql = DEFAULT_NAME
                    .matcher(script.getContentAsString(StandardCharsets.UTF_8))
                    .replaceAll(found -> "$1 " + (found.group(2) == null ? leases : states));
            return new ByteArrayResource(sql.getBytes(StandardCharsets.UTF_8), script.getDescription());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
