<?php
[, $mode, $port, $database] = $argv;
$c = new PDO("mysql:host=127.0.0.1;port=$port;dbname=$database", "root", "",
    [PDO::ATTR_ERRMODE => PDO::ERRMODE_EXCEPTION, PDO::ATTR_EMULATE_PREPARES => $mode == "emulated", PDO::ATTR_PERSISTENT => true]);
$c->beginTransaction();
$c->prepare("UPDATE account SET balance = balance - ? WHERE id = 1")->execute([30]);
echo "ready\n";
fgets(STDIN);
try {
    $c->getAttribute(PDO::ATTR_SERVER_INFO);
    $c->exec("DO 1");
} catch (PDOException $dropped) {
}
try {
    $c->prepare("UPDATE account SET balance = balance + ? WHERE id = 2")->execute([30]);
    $c->commit();
    echo "committed\n";
} catch (PDOException $e) {
    echo $e->errorInfo[1], "\n";
}
