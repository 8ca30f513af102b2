package io.leasehold.internal.sql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Where a table's name leads on a connection: a row of {@link Dialect#tableIdentity} or {@link Dialect#presumedIdentity}.
 *
 * @param identity the first column, which may change if the table is created again; null if the table wasn't found
 * @param place the last column, which a restore doesn't change: the server, a slash, and the qualified schema
 */
public record TableLocation(@Nullable String identity, String place) {
    /** Runs one of the two queries. The table's name may include its schema. */
    public static List<TableLocation> read(Connection connection, String query, String table) throws SQLException {
        int dot = table.indexOf('.');
        try (PreparedStatement statement = connection.prepareStatement(query)) {
            statement.setString(1, table.substring(dot + 1));
            statement.setString(2, dot < 0 ? "" : table.substring(0, dot));
            try (ResultSet result = statement.executeQuery()) {
                int last = result.getMetaData().getColumnCount();
                List<TableLocation> found = new ArrayList<>();
                while (result.next()) {
                    found.add(new TableLocation(result.getString(1), result.getString(last)));
                }
                return found;
            }
        }
    }

    public boolean sharesPlaceWith(List<TableLocation> others) {
        return others.stream().anyMatch(other -> other.place.equals(place));
    }

    /** Ignores the server, which a restart or a failover changes. */
    public boolean sharesSchemaWith(List<TableLocation> others) {
        return others.stream().anyMatch(other -> other.schema().equals(schema()));
    }

    private String schema() {
        return place.substring(place.lastIndexOf('/') + 1);
    }
}
