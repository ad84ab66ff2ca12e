import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.format.Json;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;

// Capture prints the changes that Debezium reports for the database w, until a row arrives in w.zdone.
// Its arguments are a port and a folder for its state. With an empty folder, it begins with a snapshot.
public class Capture {
    public static void main(String[] args) throws Exception {
        Properties p = new Properties();
        p.load(new java.io.StringReader(String.join("\n", "name=capture", "topic.prefix=test",
            "connector.class=io.debezium.connector.mysql.MySqlConnector", "database.hostname=127.0.0.1", "database.port=" + args[0],
            "database.user=capture", "database.password=secret", "database.server.id=99", "database.include.list=w",
            "offset.storage.file.filename=" + args[1] + "/offsets", "offset.flush.interval.ms=0",
            "schema.history.internal=io.debezium.storage.file.history.FileSchemaHistory",
            "schema.history.internal.file.filename=" + args[1] + "/history", "converter.schemas.enable=false",
            "include.schema.changes=false", "tombstones.on.delete=false", "errors.max.retries=0")));
        CountDownLatch done = new CountDownLatch(1);
        var engine = DebeziumEngine.create(Json.class).using(p).notifying((changes, committer) -> {
            for (var change : changes) {
                System.out.println(change.destination() + " " + change.value().replaceFirst(",\"source\":.*", ""));
                committer.markProcessed(change);
            }
            committer.markBatchFinished();
            if (changes.stream().anyMatch(change -> change.destination().endsWith(".zdone"))) {
                done.countDown();
            }
        }).using((success, message, error) -> {
            if (!success && done.getCount() > 0) {
                new Exception(message, error).printStackTrace();
                System.exit(1);
            }
        }).build();
        new Thread(engine).start();
        done.await();
        System.exit(0);
    }
}
