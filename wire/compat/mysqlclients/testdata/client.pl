# Runs typical DBD::mysql calls against a MySQL server on a Unix socket, and prints the results.
use strict;
use warnings;
use DBI;
use Data::Dumper;

$Data::Dumper::Terse = $Data::Dumper::Sortkeys = $Data::Dumper::Useqq = 1;
$Data::Dumper::Indent = 0;

sub show { my $title = shift; print "$title: ", join(' ', map { Dumper($_) } @_), "\n" }

for my $prepare (0, 1) {
    my $db = DBI->connect("DBI:mysql:mysql_socket=$ARGV[0];mysql_server_prepare=$prepare", 'root', '', { RaiseError => 1, PrintError => 0, mysql_enable_utf8 => 1 });
    $db->do('CREATE DATABASE pl CHARACTER SET utf8');
    $db->do('USE pl');
    $db->do(q{CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(20) NOT NULL, amount DECIMAL(8,2), ratio DOUBLE, at DATETIME, raw BLOB, big BIGINT UNSIGNED,
        kind ENUM('a','b'), note TEXT, UNIQUE KEY name (name))});
    my $insert = $db->prepare('INSERT INTO t (name, amount, ratio, at, raw, big, kind) VALUES (?, ?, ?, ?, ?, ?, ?)');
    for my $name ("Zo\x{eb}", 'b', "c'") {
        show('insert', $insert->execute($name, '12.50', 0.5, '2001-02-03 04:05:06', "\0\1", 5, 'b'), $insert->{mysql_insertid}, $db->last_insert_id(undef, undef, 't', 'id'));
    }
    my $select = $db->prepare('SELECT t.*, COUNT(*) AS n FROM t WHERE id > ? GROUP BY id');
    $select->execute(1);
    show($_, $select->{$_}) for qw(NAME TYPE PRECISION SCALE NULLABLE mysql_type mysql_type_name mysql_is_key mysql_is_pri_key mysql_is_num mysql_is_blob mysql_is_auto_increment mysql_length mysql_table);
    show('rows', $select->fetchall_arrayref({}));
    for my $statement (q{INSERT INTO t (name) VALUES ('b')}, 'SELECT nosuch FROM t', 'SELEC 1', 'SELECT * FROM nosuch') {
        eval { $db->do($statement) };
        show('error', $db->err, $db->state, $db->errstr);
    }
    show('changed', $db->do(q{UPDATE t SET name = 'b' WHERE name = 'b'}), $db->{mysql_info});
    $db->{AutoCommit} = 0;
    $db->do('DELETE FROM t');
    $db->rollback;
    $db->{AutoCommit} = 1;
    show('kept', $db->selectrow_array('SELECT COUNT(*), MAX(amount) FROM t'));
    show('tables', $db->tables(undef, 'pl', '%', 'TABLE'));
    show('columns', $db->column_info(undef, 'pl', 't', '%')->fetchall_arrayref({}));
    show('keys', $db->primary_key_info(undef, 'pl', 't')->fetchall_arrayref({}));
    show('server', $db->{mysql_protoinfo}, $db->ping);
    $db->do('DROP DATABASE pl');
    $db->disconnect;
}
