import java.nio.file.*;
import java.sql.*;
import java.util.*;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.FlywayException;

/** Flyway's commands, and then what Connector/J reports about the schema. */
public class UseFlyway {
    public static void main(String[] args) throws Exception {
        var setup = Flyway.configure().dataSource(args[0], "app", "secret").locations("filesystem:.").cleanDisabled(false);
        System.out.println(setup.load().migrate().migrationsExecuted + " " + setup.load().clean().schemasCleaned);
        var third = Files.writeString(Path.of("V3__fee.sql"), "UPDATE account SET balance = balance - 1;");
        try {
            setup.load().migrate();
        } catch (FlywayException e) {
            System.out.println(setup.load().info().current().getState() + " " + setup.load().repair().repairActions);
        }
        Files.writeString(third, "UPDATE account SET balance = balance + 1;");
        System.out.println(setup.load().migrate().migrationsExecuted + " " + setup.load().migrate().migrationsExecuted);
        setup.load().validate();

        for (var options : List.of("", "?useInformationSchema=false&useServerPrepStmts=true")) {
            try (var c = DriverManager.getConnection(args[0] + options)) {
                var m = c.getMetaData();
                for (var rows : List.of(m.getTables("app", null, "%", null), m.getColumns("app", null, "%", "%"), m.getPrimaryKeys("app", null, "entry"),
                    m.getImportedKeys("app", null, "entry"), m.getExportedKeys("app", null, "account"), m.getIndexInfo("app", null, "entry", false, true),
                    m.getProcedures("app", null, "%"), m.getProcedureColumns("app", null, "%", "%"), m.getFunctionColumns("app", null, "%", "%"),
                    m.getBestRowIdentifier("app", null, "account", 0, true), c.prepareStatement("SELECT * FROM running ORDER BY n").executeQuery())) show(rows);
                var call = c.prepareCall("{call book(1, ?, ?)}");
                call.setDouble(1, 2.5);
                call.registerOutParameter(2, Types.INTEGER);
                call.execute();
                System.out.println(call.getInt(2));
                c.unwrap(com.mysql.cj.jdbc.JdbcConnection.class).resetServerState();
                c.setReadOnly(true);
                System.out.println(c.isReadOnly() + " " + c.getTransactionIsolation() + " " + m.getSQLKeywords());
            }
        }
    }

    static void show(ResultSet rows) throws SQLException {
        var columns = rows.getMetaData();
        var lines = new ArrayList<String>();
        while (rows.next()) {
            var line = "";
            for (int i = 1; i <= columns.getColumnCount(); i++) {
                if (!columns.getColumnLabel(i).equals("CARDINALITY")) line += rows.getString(i) + "|"; // an estimate
            }
            lines.add(line);
        }
        lines.stream().sorted().forEach(System.out::println);
    }
}
