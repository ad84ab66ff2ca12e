import java.nio.file.*;
import java.sql.DriverManager;
import liquibase.Liquibase;
import liquibase.command.CommandScope;
import liquibase.database.jvm.JdbcConnection;
import liquibase.resource.DirectoryResourceAccessor;

/** Liquibase applies, undoes and drops changes.yaml, and writes a change log from the resulting schema. */
public class UseLiquibase {
    public static void main(String[] args) throws Exception {
        System.setProperty("liquibase.analytics.enabled", "false");
        var out = System.out;
        System.setOut(System.err);
        var base = new Liquibase("changes.yaml", new DirectoryResourceAccessor(Path.of(".")), new JdbcConnection(DriverManager.getConnection(args[0])));
        base.update();
        base.rollback("one", "");
        out.println(base.listUnrunChangeSets(null, null));
        base.dropAll();
        base.update();
        out.println(base.listUnrunChangeSets(null, null));
        new CommandScope("generateChangelog").addArgumentValue("database", base.getDatabase()).addArgumentValue("changelogFile", "found.yaml").execute();
        out.println(Files.readString(Path.of("found.yaml")).replaceAll("id: \\d+-", "id: "));
    }
}
