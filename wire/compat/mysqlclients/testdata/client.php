<?php
// Runs typical mysqli and PDO calls against a MySQL server on a Unix socket, and prints the results.
function show($title, ...$things) {
    echo $title, ': ', json_encode($things, JSON_UNESCAPED_UNICODE | JSON_PARTIAL_OUTPUT_ON_ERROR | JSON_PRESERVE_ZERO_FRACTION), "\n";
}

mysqli_report(MYSQLI_REPORT_OFF);
$db = new mysqli(null, 'root', '', '', 0, $argv[1]);
$db->set_charset('utf8');
$db->query('CREATE DATABASE php CHARACTER SET utf8');
$db->select_db('php');
$db->query("CREATE TABLE t (id INT UNSIGNED AUTO_INCREMENT PRIMARY KEY, name VARCHAR(20) NOT NULL DEFAULT 'x', amount DECIMAL(8,2), ratio DOUBLE, small FLOAT, at DATETIME,
  born DATE, span TIME, raw BLOB, kind ENUM('a','b'), big BIGINT UNSIGNED, bits BIT(3), year YEAR, note TEXT, UNIQUE KEY (name), KEY (born, at))");
$insert = $db->prepare('INSERT INTO t (name, amount, ratio, small, at, born, span, raw, kind, big, bits, year) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)');
foreach (['Zoë', 'b', "c'"] as $i => $name) {
    $amount = '12.50'; $ratio = $i / 3; $at = '2001-02-03 04:05:06'; $born = '2001-02-03'; $span = '-30:01:02'; $raw = "\1\2"; $kind = 'b'; $big = '18446744073709551615'; $bits = 5; $year = 1999;
    $insert->bind_param('ssddssssssii', $name, $amount, $ratio, $ratio, $at, $born, $span, $raw, $kind, $big, $bits, $year);
    show('insert', $insert->execute(), $insert->insert_id, $insert->affected_rows, $insert->error);
}
$insert->close();
$result = $db->query('SELECT t.*, COUNT(*) AS n, SUM(amount) AS total FROM t GROUP BY id');
foreach ($result->fetch_fields() as $field) {
    show('field', $field);
}
while ($row = $result->fetch_assoc()) {
    show('row', $row);
}
$select = $db->prepare('SELECT * FROM t WHERE id > ? ORDER BY id');
$id = 1;
$select->bind_param('i', $id);
$select->execute();
show('prepared', $select->param_count, $select->field_count, $select->get_result()->fetch_all(MYSQLI_ASSOC));
foreach (["INSERT INTO t (name) VALUES ('b')", 'SELECT nosuch FROM t', 'SELEC 1', 'SELECT * FROM nosuch'] as $statement) {
    $db->query($statement);
    show('error', $db->errno, $db->sqlstate, $db->error);
}
$db->query('UPDATE t SET amount = 99999999');
show('warnings', $db->info, $db->warning_count, $db->get_warnings());
$db->multi_query('SELECT 1 AS a; SELECT 2 AS b, 3 AS c');
do {
    show('several', $db->store_result()->fetch_all());
} while ($db->more_results() && $db->next_result());
$db->autocommit(false);
$db->query('DELETE FROM t');
$db->rollback();
show('kept', $db->query('SELECT COUNT(*) FROM t')->fetch_row(), $db->character_set_name(), $db->get_charset());
$db->commit();
$db->close();

$pdo = new PDO("mysql:unix_socket=$argv[1];dbname=php;charset=utf8", 'root', '', [PDO::ATTR_ERRMODE => PDO::ERRMODE_EXCEPTION]);
foreach ([true, false] as $emulated) {
    $pdo->setAttribute(PDO::ATTR_EMULATE_PREPARES, $emulated);
    $s = $pdo->prepare('SELECT *, :what AS what, 1.5e0 AS d, NULL AS n, NOW() > 0 AS now FROM t WHERE id >= :id ORDER BY id LIMIT 2');
    $s->execute(['what' => "it's", 'id' => 2]);
    for ($i = 0; $i < $s->columnCount(); $i++) {
        show('column', $s->getColumnMeta($i));
    }
    show('pdo', $s->rowCount(), $s->fetchAll(PDO::FETCH_ASSOC));
    $pdo->beginTransaction();
    show('insert', $pdo->exec("INSERT INTO t (name) VALUES ('p'), ('q')"), $pdo->lastInsertId());
    $pdo->rollBack();
    try {
        $pdo->prepare('SELECT nosuch FROM t')->execute();
    } catch (PDOException $e) {
        show('exception', $e->getCode(), $e->getMessage(), $e->errorInfo);
    }
}
$pdo->exec('CREATE PROCEDURE p(a INT) BEGIN SELECT a; SELECT a + 1; END');
$s = $pdo->query('CALL p(5)');
do {
    show('procedure', $s->columnCount(), $s->columnCount() ? $s->fetchAll(PDO::FETCH_NUM) : null);
} while ($s->nextRowset());
$pdo->exec('DROP DATABASE php');
