<?php
// Uses PDO to execute the calls described in drivers_test.go. Its persistent connections are the pool.
$options = [PDO::ATTR_ERRMODE => PDO::ERRMODE_EXCEPTION, PDO::ATTR_EMULATE_PREPARES => $argv[1] == "emulated", PDO::ATTR_PERSISTENT => true,
    PDO::MYSQL_ATTR_LOCAL_INFILE => true];

function execute($c, $statement, $values) {
    $s = $c->prepare($statement);
    foreach ($values as $i => $value) {
        $s->bindValue($i + 1, (int) $value, PDO::PARAM_INT);
    }
    $s->execute();
    $s->fetchAll();
}

while ($line = fgets(STDIN)) {
    $words = explode("\t", rtrim($line, "\n"));
    try {
        if ($words[0] == "take") {
            $c = null;
        }
        @match ($words[0]) {
            "take" => $c = new PDO("mysql:host=$words[1]", "root", "", $options),
            "use" => $c->exec("USE $words[1]"),
            "begin" => $c->beginTransaction(),
            "commit" => $c->commit(),
            "rollback" => $c->inTransaction() && $c->rollBack(),
            "ping" => $c->getAttribute(PDO::ATTR_SERVER_INFO),
            "text" => $c->exec($words[1]),
            "execute" => execute($c, $words[1], array_slice($words, 2)),
        };
        echo "ok\n";
    } catch (PDOException $e) {
        echo $e->errorInfo[1] ?? 0, " ", $e->getMessage(), "\n";
        $e = null; // its trace refers to the connection
    }
}
