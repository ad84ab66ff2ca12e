package mysqlhistory

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// scenes lists the steps that two or three sessions, A, B and C, take in turn at each isolation level. The table t has
// the rows (id, k, v) = (10, 1, 100), (20, 2, 200), (30, 3, 300), and keys on id and k; u has (id, n) with a unique n,
// and the row (1, 1). Each session starts by beginning a transaction, and ends by committing it.
var scenes = []struct{ name, steps string }{
	{"dirty read", "A update t set v=v+1 where id=10; B select v from t where id=10; A rollback; B select v from t where id=10"},
	{"intermediate read", "A update t set v=101 where id=10; B select v from t; A update t set v=102 where id=10; A commit; B select v from t"},
	{"dirty write", "A update t set v=101 where id=10; B update t set v=102 where id=10; A update t set v=201 where id=20; A commit; B update t set v=202 where id=20; B commit; A select * from t"},
	{"fuzzy read", "A select v from t where id=10; B update t set v=5 where id=10; B commit; A select v from t where id=10; A select v from t where id=10 for update; A select v from t where id=10"},
	{"phantom", "A select count(*) from t where k > 1; B insert into t values (25, 2, 0); B commit; A select count(*) from t where k > 1; A update t set v=1 where k > 1; A select * from t"},
	{"phantom delete", "A select id from t; B delete from t where id=20; B commit; A select id from t; A delete from t where id=20; A select id from t where id=20"},
	{"an update to the values that another transaction has set", "A select * from t; B update t set v=5; B insert into t values (40, 4, 5); B commit; A update t set v=5 where id in (10, 40); A update t set v=v where id=20; A update t set v=5 where id=30 and v > 0; A select * from t; A update t straight_join u set t.v=5 where t.id=20; A select * from t; A rollback; A select * from t"},
	{"an upsert of a row that another transaction has inserted", "A select * from t; B insert into u values (2, 2), (3, 3); B commit; A replace into u values (2, 2); A insert into u values (3, 3) on duplicate key update n=3; A select * from u; C update u set n=4 where id=2; A commit; C commit; B select * from u"},
	{"lost update", "A select v from t where id=10; B select v from t where id=10; A update t set v=101 where id=10; B update t set v=102 where id=10; A commit; B commit; A select v from t where id=10"},
	{"no lost update", "A select v from t where id=10 for update; B select v from t where id=10 for update; A update t set v=v+1 where id=10; A commit; B update t set v=v+1 where id=10; B commit; A select v from t where id=10"},
	{"shared locks, then updates", "A select v from t where id=10 lock in share mode; B select v from t where id=10 lock in share mode; A update t set v=1 where id=10; B update t set v=2 where id=10; A commit; B select v from t where id=10"},
	{"a shared lock queues behind a waiting writer", "A select v from t where id=10 lock in share mode; B update t set v=1 where id=10; C select v from t where id=10 lock in share mode; A commit; B commit; C commit"},
	{"a lock upgrade while a writer waits", "A select v from t where id=10 lock in share mode; B update t set v=1 where id=10; A update t set v=2 where id=10; A commit; B commit; C select v from t where id=10"},
	{"read skew", "A select v from t where id=10; B update t set v=1 where id=10; B update t set v=2 where id=20; B commit; A select v from t where id=20; A delete from t where v=2; A select * from t"},
	{"write skew", "A select sum(v) from t where id in (10, 20); B select sum(v) from t where id in (10, 20); A update t set v=0 where id=10; B update t set v=0 where id=20; A commit; B commit; C select * from t"},
	{"write skew of a range", "A select count(*) from t where k > 2; B select count(*) from t where k > 2; A insert into t values (40, 4, 0); B insert into t values (50, 5, 0); A commit; B commit; C select * from t"},
	{"observed transaction vanishes", "A update t set v=11 where id=10; A update t set v=19 where id=20; B update t set v=12 where id=10; A commit; C select * from t; B update t set v=18 where id=20; C select * from t; B commit; C select * from t"},
	{"an update sees the commit that it waited for", "A update t set v=v+1 where id=10; B update t set v=v*2 where id=10; A commit; B select v from t where id=10; B commit"},
	{"an update waits for a delete", "A delete from t where id=10; B update t set v=1 where id=10; A commit; B select * from t; B insert into t values (10, 9, 9); B commit"},
	{"an insert waits for a delete that is rolled back", "A delete from t where id=10; B insert into t values (10, 9, 9); A rollback; B commit; C select * from t"},
	{"a deadlock", "A update t set v=1 where id=10; B update t set v=2 where id=20; A update t set v=1 where id=20; B update t set v=2 where id=10; A commit; B commit; C select * from t"},
	{"after a deadlock", "A update t set v=1 where id=10; B update t set v=2 where id=20; A update t set v=1 where id=20; B update t set v=2 where id=10; B update t set v=3 where id=30; B rollback; A commit; C select * from t"},
	{"a deadlock of three transactions", "A update t set v=1 where id=10; B update t set v=2 where id=20; C update t set v=3 where id=30; A update t set v=1 where id=20; B update t set v=2 where id=30; C update t set v=3 where id=10; A commit; B commit; C commit; A select * from t"},
	{"the smaller transaction is the deadlock victim", "A update t set v=1 where id=10; B update t set v=2 where id=20; B insert into t values (50,5,5), (60,6,6), (70,7,7), (80,8,8); A update t set v=1 where id=20; B update t set v=2 where id=10; A commit; B commit; C select * from t"},
	{"a gap lock", "A select * from t where id=15 for update; B insert into t values (16, 1, 1); C insert into t values (25, 1, 1); A commit; B commit; C commit; A select * from t"},
	{"two transactions lock the same gap", "A select * from t where id=15 for update; B select * from t where id=16 for update; A insert into t values (15, 1, 1); B insert into t values (16, 1, 1); A commit; B commit; C select * from t"},
	{"a range lock", "A select id from t where id between 15 and 25 for update; B insert into t values (11, 1, 1); B commit; C update t set v=0 where id=30; C commit; A commit"},
	{"a range with exclusive bounds", "A select id from t where id > 10 and id < 30 for update; B update t set v=0 where id=10; B insert into t values (15, 9, 9); C update t set v=0 where id=30; A commit; B commit; C commit"},
	{"a range that begins at a row", "A select id from t where id between 20 and 25 for update; B insert into t values (15, 1, 1); C insert into t values (21, 1, 1); A commit"},
	{"a row lock in one partition", "A create table h (id int primary key, v int) engine=innodb partition by hash (id) partitions 2; A insert into h values (1, 0), (2, 0); A begin; A update h set v=1 where id=2; B insert into h values (3, 0); B update h set v=2 where id=2; A commit"},
	{"partitions in key order", "A create table h (id int primary key, v int) engine=innodb partition by hash (id) partitions 3; A insert into h values (3, 0), (4, 0), (5, 1), (6, 1); A begin; A select id from h where v=1 and id > 0 order by id for update; B update h set v=2 where id=5; A commit"},
	{"the gap after the last row", "A select id from t where id > 30 for update; B update t set v=0 where id=30; B insert into t values (40, 9, 9); A commit; B commit"},
	{"a secondary key", "A select id from t where k=2 for update; B insert into t values (40, 2, 0); C insert into t values (41, 4, 0); A commit; B commit; C commit"},
	{"adjacent values of a secondary key", "A update t set v=0 where k=2; B update t set v=0 where k=3; B insert into t values (21, 1, 0); A commit; B commit; C select * from t"},
	{"rows that do not match", "A update t set v=0 where v=200; B update t set v=1 where id=30; A commit; B commit; C select * from t"},
	{"a scan past a locked row", "A update t set v=0 where id=10; B update t set v=1 where v=300; A commit; B commit; C select * from t"},
	{"a locked row that does not match any more", "A update t set v=0 where id=20; B select * from t where v >= 200 for update; A commit; B commit"},
	{"a duplicate key waits for an insert that commits", "A insert into u values (2, 7); B insert into u values (3, 7); A commit; B insert into u values (4, 8); B commit; C select * from u"},
	{"a duplicate key waits for an insert that is rolled back", "A insert into u values (2, 7); B insert into u values (3, 7); A rollback; B commit; C select * from u"},
	{"three transactions insert the same key", "A insert into u values (7, 7); B insert into u values (7, 8); C insert into u values (7, 8); A rollback; B commit; C commit; A select * from u"},
	{"after a refused insert", "A insert into u values (1, 9); B update u set n=2 where id=1; A commit; B commit; C select * from u"},
	{"an insert reuses the unique key of a deleted row", "A delete from u where n=1; B insert into u values (5, 1); A commit; B commit; C select * from u"},
	{"replace", "A replace into u values (1, 5); B insert into u values (2, 1); C insert into u values (3, 5); A commit; B commit; C commit; A select * from u"},
	{"insert on duplicate key", "A insert into u values (1, 5) on duplicate key update n=n+10; B insert into u values (1, 6) on duplicate key update n=n+100; A commit; B commit; C select * from u"},
	{"an upsert waits for a new row", "A insert into u values (5, 5); B insert into u values (5, 6) on duplicate key update n=n+1; A update u set n=7 where id=5; A commit; B commit; C select * from u"},
	{"a locking read waits for a new row", "A insert into t values (40, 4, 4); B select * from t where id=40 for update; A update t set v=7 where id=40; A delete from t where id=40; A commit; B commit"},
	{"the first of two waiters blocks again on another row", "A update t set v=0 where id=10; A savepoint s; A insert into t values (5, 0, 0); B select * from t for update; C select * from t where id=5 for update; A rollback to s; A commit"},
	{"a savepoint keeps locks", "A savepoint s; A update t set v=0 where id=10; A rollback to s; B update t set v=1 where id=10; A commit; B commit; C select * from t"},
	{"an insert is rolled back to a savepoint", "A savepoint s; A insert into u values (5, 5); A rollback to s; B insert into u values (5, 6); A commit; B commit; C select * from u"},
	{"a lock wait timeout", "B set innodb_lock_wait_timeout=1; B insert into t values (40, 4, 4); A update t set v=0 where id=10; B (times out) update t set v=1 where id=10; B select * from t where id >= 30; B commit; A commit"},
	{"insert from a select", "A insert into u select id, k from t force index (k) where k > 1; B update t set v=0 where id=20; B insert into t values (40, 4, 4); A commit; B commit; C select * from u"},
	{"a snapshot", "A commit; A start transaction with consistent snapshot; B update t set v=0 where id=10; B commit; A select v from t where id=10; A commit; A select v from t where id=10"},
	{"delete and insert again", "A delete from t where id=20; A insert into t values (20, 5, 5); B select * from t; B select * from t where k=5 lock in share mode; A commit; B commit; C select * from t"},
	{"a new child waits for a parent that is then deleted", related + "A select * from p where id=1 for update; B insert into c values (3, 1); A delete from p where id=1; A commit; B commit; C select * from c"},
	{"a new child waits while its siblings are deleted", related + "A select * from p where id=1 for update; B insert into c values (3, 1); A delete from c where p=1; A commit; B commit; C select * from c"},
	{"a moved child waits while its new siblings are deleted", related + "A select * from p where id=2 for update; B update c set p=2 where id=1; A delete from c where p=2; A commit; B commit; C select * from c"},
	{"a child locks only the index entry that it references", "A create table c (n int, foreign key (n) references t (k)) engine=innodb; A begin; A insert into c values (1); B update t set v=0 where id=10; A insert into c values (1); B update t set k=9 where id=10; A commit; B commit; C select * from t"},
	{"a duplicate of a row whose other columns are being changed", "A create table w (id int primary key, n int unique, v int) engine=innodb; A insert into w values (1, 1, 0); A begin; A update w set v=1 where id=1; B insert into w values (2, 1, 0); A update w set n=2 where id=1; B commit; A commit; C select * from w"},
	{"a change of letter case locks the index entry", "A create table w (id int primary key, s char(3), key (s)) engine=innodb; A insert into w values (1, 'a'), (2, 'x'); A begin; A select s from w where s='a' lock in share mode; B update w set s='A' where id=1; A commit; C select s from w where s='a' lock in share mode; B commit"},
	{"ALTER TABLE of the child after a cascade", related + "A delete from p where id=1; B alter table c add w int; A commit; C select * from c"},
	{"LOCK TABLES WRITE on the child after a cascade", related + "A delete from p where id=1; B set autocommit=0; B lock tables c write; A commit; B unlock tables; C select * from c"},
	{"LOCK TABLES READ on the child after a cascade", related + "A delete from p where id=1; B set autocommit=0; B lock tables c read; A commit; B select * from c; B unlock tables"},
	{"a cascade into a write-locked table", related + "B set autocommit=0; B lock tables c write; A delete from p where id=1; B unlock tables; A commit; C select * from c"},
	{"a cascade into a read-locked table", related + "B set autocommit=0; B lock tables c read; A delete from p where id=1; B unlock tables; A commit; C select * from c"},
	{"an insert into the child of a write-locked table", related + "B set autocommit=0; B lock tables p write; A insert into c values (3, 2); B unlock tables; A commit; C select * from c"},
	{"DROP TABLE of the child after a cascade", related + "A delete from p where id=1; B drop table c; A commit; C select * from p"},
	{"TRUNCATE of the child after a cascade", related + "A delete from p where id=1; B truncate table c; A commit; C select * from c"},
	{"CREATE INDEX on the child after a cascade", related + "A delete from p where id=1; B create index n on c (id, p); A commit; C select * from c"},
	{"ALTER TABLE of the parent after an insert into the child", related + "A insert into c values (3, 2); B alter table p add w int; A commit; C select * from p"},
	{"foreign_key_checks changes within a transaction", related + "A select * from p; A set foreign_key_checks=0; A delete from p; A select * from c; A insert into c values (9, 77); A set foreign_key_checks=1; A insert into c values (10, 77); A commit; B select * from c"},
	{"a function turns foreign_key_checks off", related + "A create function f() returns int begin set foreign_key_checks=0;delete from p;set foreign_key_checks=1;return 1;end; A begin; A select * from p; A select f(); A select * from c; A commit; B select * from c"},
	{"a multi-table DELETE of parent and child", related + "A delete p, c from p join c on p.id=c.p; A select row_count(); A select * from p; A select * from c"},
	{"a multi-table DELETE of parent and child, with a trigger", related + "A create trigger b before delete on c for each row insert into u values (old.id+10, null); A delete p, c from p join c on p.id=c.p; A select * from u; A select * from c"},
	{"a cascade in a self-referencing table", "A create table n (id int primary key, up int, foreign key (up) references n (id) on delete cascade) engine=innodb; A insert into n values (1, null), (2, 1), (3, 2), (4, null); A delete from n where id < 4; A select row_count(); A select * from n"},
	{"a handler catches the insert of an orphan", related + "A create procedure g() begin declare exit handler for sqlexception begin rollback;select 'caught';end;start transaction;insert into c values (5, 1);insert into c values (6, 99);commit;end; A call g(); A select * from c; A commit; B select * from c"},
	{"a handler catches the delete of a referenced row", "A create table p (id int primary key) engine=innodb; A create table c (p int, foreign key (p) references p (id)) engine=innodb; A insert into p values (1); A insert into c values (1); A create procedure g() begin declare continue handler for 1451 select 'caught';delete from p;select 1;end; A call g(); A commit; B select * from p"},
	{"a handler for a lock wait timeout", "A create procedure g() begin declare continue handler for 1205 select 'caught';update t set v=1 where id=10;end; A set innodb_lock_wait_timeout=1; A begin; A update t set v=9 where id=20; B update t set v=0 where id=10; A (times out) call g(); A commit; B commit; C select * from t"},
	{"a function's handler for a lock wait timeout", "A create function f() returns int begin declare continue handler for sqlexception return 7;update t set v=1 where id=10;return 8;end; A set innodb_lock_wait_timeout=1; B update t set v=0 where id=10; A (times out) select f(); A commit; B commit; C select * from t"},
	{"an update during a MyISAM read", report + "C update m set v=1; A commit; A select * from m"},
	{"an insert during a MyISAM read", report + "C insert into m values (20, 0); C select * from m; A commit"},
	{"an insert during a read of a MyISAM table with deleted rows", "A create table m (id int, v int) engine=myisam; A insert into m values (5, 0), (10, 0), (30, 0); A delete from m where id=5; A begin; " + blockedReader + "C insert into m values (20, 0); A commit"},
	{"a HIGH_PRIORITY read of MyISAM while a writer waits", report + "C update m set v=1; A select high_priority * from m; A commit"},
	{"a read of MyISAM while a LOW_PRIORITY writer waits", report + "C update low_priority m set v=1; A select * from m; A commit"},
	{"a procedure releases MyISAM locks after each statement", "A create procedure g() begin update m set v=1;update t set v=1 where id=10;end; " + myISAM + "A update t set v=0 where id=10; B call g(); C select * from m; A commit"},
	{"a trigger's MyISAM table is locked first", "A create trigger g after update on t for each row update m set v=v+1; " + myISAM + "A select * from t where id=10 for update; B update t set v=1 where id=10; C select * from m; A commit"},
	{"the AUTO-INC lock", "A create table n (id int primary key auto_increment, v int) engine=innodb; A begin; A update t set v=0 where id=30; B insert into n (v) select v from t; C insert into n (v) values (7); A commit; B commit; C commit; A select * from n"},
	{"a function that reads a counter and then updates it", "A create function f() returns int begin set @v=(select v from t where id=10);if @v<0 then update t set v=0;end if;return @v;end; A begin; A select f(); B select f(); A update t set v=1 where id=10; A commit"},
	{"a handler for a deadlock", "A create procedure g() begin declare continue handler for 1213 select 'caught';update t set v=1 where id=20;end; A begin; B update t set v=2 where id=20; B insert into t values (50,5,5), (60,6,6), (70,7,7), (80,8,8); A update t set v=1 where id=10; A call g(); B update t set v=2 where id=10; A commit; B commit; C select * from t"},
}

// The text `related` creates two tables with a foreign key. Through that key, a transaction changes rows of a table that
// it does not name.
const related = "A create table p (id int primary key) engine=innodb; A create table c (id int primary key, p int, constraint f foreign key (p) references p (id) on delete cascade) engine=innodb; A insert into p values (1), (2); A insert into c values (1, 1), (2, 2); A begin; "

// In the "report" scenes, B holds its lock on a MyISAM table while it waits for a row that A has locked.
const (
	myISAM        = "A create table m (id int, v int) engine=myisam; A insert into m values (10, 0), (30, 0); A begin; "
	blockedReader = "A update t set v=0 where id=10; B select m.*, (select v from t where id=m.id lock in share mode) from m; "
	report        = myISAM + blockedReader
)

// The variable `alone` lists the scenes that affect the whole server.
var alone = []struct{ name, steps string }{
	{"a global read lock while a transaction is open", "A update t set v=0 where id=10; B flush tables with read lock; C select * from t; A update t set v=1 where id=10; B unlock tables; A commit; C commit; C select * from t"},
	{"a global read lock before a commit", "A update t set v=0 where id=10; B flush tables with read lock; A commit; B select * from t; B unlock tables; C commit; C select * from t"},
	{"a global read lock during a read-only transaction", "A select * from t; B flush tables with read lock; A commit; A insert into t values (40, 4, 4); B unlock tables; C select * from t"},
	{"the holder of the global read lock tries to write", "A flush tables with read lock; A update t set v=0; A unlock tables; A update t set v=0; B flush tables with read lock; C create table x (a int); B unlock tables"},
	{"ALTER of a table that a transaction has changed", "A update t set v=0 where id=10; B alter table t add w int; A select * from u; A commit; C select * from t"},
	{"DROP of a table that a transaction has read", "A select * from t; B drop table t; C select * from u; A commit; C select * from t"},
	{"a global read lock after LOCK TABLES READ", "A commit; C commit; A lock tables t read; B flush tables with read lock; C select * from u; C lock tables u read; A unlock tables; B unlock tables; C unlock tables"},
	{"a global read lock after LOCK TABLES WRITE", "A commit; C commit; A lock tables t write; B flush tables with read lock; C select * from u; A unlock tables; B unlock tables"},
	{"LOCK TABLES after a global read lock", "A commit; B flush tables with read lock; A lock tables t read; A select * from t; A unlock tables; A lock tables t write; B unlock tables; A unlock tables"},
	{"read_only is set while another session has locked a table", "A commit; C commit; A lock tables t read; B set global read_only=1; B rollback; B set global read_only=1; A select @@global.read_only; C select * from u; C lock tables u read; A unlock tables; C unlock tables; B set global read_only=0; B set global read_only=0"},
	{"read_only is set while another session has uncommitted changes", "B commit; A update t set v=0 where id=10; B set global read_only=1; C select * from u; A commit; B set global read_only=0"},
	{"read_only is set by a session that has locked tables", "B commit; B lock tables t read; B set global read_only=1; B unlock tables; B flush tables with read lock; B set global read_only=1; C set global read_only=0; C commit; C set global read_only=0; B unlock tables; B set global read_only=0"},
	{"DDL ends an isolation level that was set for one transaction", "A commit; B commit; A set transaction isolation level read committed; A begin; A create table x (a int); A begin; A select v from t where id=10; B update t set v=1 where id=10; A select v from t where id=10"},
	{"chained transactions", "A commit; B commit; A set transaction isolation level read committed; A begin; A select v from t where id=10; A commit and chain; A select v from t where id=10; B update t set v=1 where id=10; A select v from t where id=10; A update t set v=2 where id=10; A rollback and chain; A select v from t where id=10; A set completion_type=1; A commit; A update t set v=3 where id=10; B select v from t where id=10; A commit and no chain; A set completion_type=0; A update t set v=4 where id=20; B select v from t"},
	{"FLUSH TABLES under LOCK TABLES", "A commit; A lock tables t read; A flush tables t; A flush tables u; A flush tables; A unlock tables; A lock tables t write; A flush tables t; A flush tables u; A flush tables; A flush tables with read lock; A select * from t; A unlock tables"},
	{"FLUSH TABLES WITH READ LOCK on one table", "A select * from t; B flush tables t with read lock; A commit; A update t set v=0; C select * from t; B select * from u; B unlock tables"},
}

// The first scenes are the textbook anomalies, which are played at all levels. The others are played at REPEATABLE READ,
// and also at READ COMMITTED if they scan a column without an index.
const (
	anomalies = 15
	gapless   = " where v"
)

// TestScenes plays each scene on both servers, and expects the same reads, waits, deadlocks and errors.
func TestScenes(t *testing.T) {
	t.Parallel()
	stages := startPair(t)
	for i, scene := range scenes {
		played := levels
		if i >= anomalies {
			played = levels[2:3]
		}
		if strings.Contains(scene.steps, gapless) {
			played = levels[1:3]
		}
		if len(played) == len(levels) && !testenv.Long() { // each anomaly at two neighbouring levels
			played = levels[i%3:][:2]
		}
		for _, level := range played {
			compareScene(t, stages, scene.name, level, scene.steps)
		}
	}
	for _, scene := range alone {
		compareScene(t, stages, scene.name, "repeatable read", scene.steps)
	}
}

// At READ COMMITTED, an UPDATE skips the new row of another transaction, unless it sorts its rows.
func TestOrderedUpdateMeetsNewRow(t *testing.T) {
	t.Parallel()
	stages := startPair(t)
	for _, statement := range []string{
		"update t set k=9 where v>0 limit 1",
		"update t set k=9 where v>0 order by v limit 1",
		"update t set k=9 where v>0 order by v",
		"update t set k=9 where v>0 order by id, v limit 1",
		"update t set k=9 where v>0 order by id limit 1",
		"update t set k=9 where v>0 order by id",
		"update t set k=9 where id<25 order by id",
		"update t set k=9 where id<25 order by v limit 1",
		"update t set k=9 where v=100 order by v",
		"update t set k=9 where v=50 order by v, id limit 1",
		"update t set id=id+1 where v>0 limit 1",
		"update t set id=id+1 where v>0 order by id limit 1",
	} {
		compareScene(t, stages, statement, "read committed", "B insert into t values (5, 5, 50); A "+statement+"; B commit; A commit; C select * from t")
	}
	compareScene(t, stages, "clustered on a unique key", "read committed", "A create table w (id int not null unique, v int) engine=innodb; "+
		"A insert into w values (10, 1), (20, 2), (30, 3); A begin; B insert into w values (5, 5); A update w set v=9 where v>0 order by id limit 1; B commit; A commit; C select * from w")
}

// At READ COMMITTED, a row that a constant unique key finds stays locked even if it does not match.
func TestLocksOfRejectedRows(t *testing.T) {
	t.Parallel()
	stages := startPair(t)
	for _, statement := range []string{
		"select * from t where id=10 and v=0 for update",
		"select * from t where id=10 and v=0 lock in share mode",
		"select * from u join t on t.id=u.n*10 where u.id=1 and v=0 for update",
		"select * from u left join t on t.id=u.n*10 and v=0 where u.id=1 for update",
		"select max(id) from t where id=10 and v=0 for update",
		"select * from t where id between 10 and 10 and v=0 for update",
		"select * from t where id in (10) and v=0 for update",
		"select * from t where (id=10 and v=0) or (id=10 and v=1) for update",
		"delete t from t where id=10 and v=0",
		"delete from t using t where id between 10 and 10 and v=0",
		"delete t from t straight_join u where t.id=10 and v=0",
		"update u straight_join t set n=2 where t.id=10 and v=0",
		"update u join t set n=2 where t.id=10 and v=0",
		"do exists (select * from t where id=10 and v=0)",
		"delete from u where not exists (select * from t where id=10 and v=0)",
		"delete from u where not exists (select * from t where id=10 and v=n)",
		"delete from u where n in (select k from t where id=10 and v=0)",
		"delete from u where (n*10 in (select id from t where v=0)) or n=7",
		"create procedure g(x int) select * from t where id=x and v=0 for update; A begin; A call g(10)",
		"create trigger g before insert on u for each row set @x=exists (select * from t where id=new.n and v=0); A begin; A insert into u values (2, 10)",

		// These release the lock.
		"select * from u left join t on t.id=10 and v=0 for update",
		"insert into u values (2, 2); A select * from u straight_join t force index (primary) on t.id=u.n*10 where v=0 for update",
		"insert into u values (2, 2); A delete from u where exists (select * from t where t.id=n*10 and v=0)",
		"select * from t where id in (10, 15) and v=0 for update",
		"update t set v=1 where id=10 and v=0",
		"delete from t where id=10 and v=0",
		"delete from t where id between 10 and 10 and v=0",
		"select * from t where id between 10 and 11 and v=0 for update",
	} {
		compareScene(t, stages, statement, "read committed", "A "+statement+"; B update t set v=0 where id=10")
	}
}

func compareScene(t *testing.T, stages pair, name, level, steps string) {
	var outcomes [2]string
	var raced [2]bool
	have := ""
	for range replays {
		stages.both(func(i int, g *stage) { outcomes[i], raced[i] = playScene(g, level, steps) })
		if have == "" || raced[0] { // retry on panda only if two sessions were released together
			have = outcomes[1]
		}
		if alike(outcomes[0], have) {
			return
		}
	}
	t.Errorf("%s, %s\nwant\n%s\nhave\n%s", name, level, outcomes[0], have)
}

// alike reports whether two plays are the same, or would be if B and C were swapped. When a step of A unblocks both B
// and C, those two sessions race, on MySQL as well as on panda. The plays therefore also match if only the results of
// that step are swapped.
func alike(want, have string) bool {
	if want == have {
		return true
	}
	swap := strings.NewReplacer("B ", "C ", "C ", "B ")
	lines, swapped, released := strings.Split(want, "\n"), strings.Split(swap.Replace(have), "\n"), strings.Split(have, "\n")
	for i, line := range released {
		if strings.HasPrefix(line, "A rollback: ") && strings.Contains(have, "error 1213") {
			released[i] = swap.Replace(line)
		}
	}
	slices.Sort(lines)
	slices.Sort(swapped)
	slices.Sort(released)
	return slices.Equal(lines, swapped) || slices.Equal(lines, released)
}

func TestEitherWaiterMayBeTheVictim(t *testing.T) {
	const waiting = "B insert: B waits\nC insert: B waits\nC insert: C waits\n"
	want := waiting + "A rollback: B error 1213\nA rollback: C ok 1"
	if !alike(want, waiting+"A rollback: B ok 1\nA rollback: C error 1213") {
		t.Error("the other victim is not accepted")
	}
	if alike(want, waiting+"A rollback: B error 1213\nA rollback: C error 1213") {
		t.Error("two victims are accepted")
	}
}

// playScene returns what happened at each step, and whether two sessions have waited at once. A statement that is marked
// "(times out)" runs until it ends.
func playScene(g *stage, level, steps string) (_ string, raced bool) {
	g.disconnect()
	g.must("drop database if exists scene; create database scene; use scene;" +
		"create table t (id int primary key, k int, v int, key (k)) engine=innodb; insert into t values (10, 1, 100), (20, 2, 200), (30, 3, 300);" +
		"create table u (id int primary key, n int, unique (n)) engine=innodb; insert into u values (1, 1)")
	g.connect("use scene; set session transaction isolation level " + level + "; begin")
	var outcomes []string
	for _, text := range strings.Split(steps+"; A commit; B commit; C commit; A commit; B commit; C commit; A select * from t", "; ") {
		s := step{int(text[0] - 'A'), text[2:]}
		var got outcome
		switch statement, timesOut := strings.CutPrefix(s.text, "(times out) "); {
		case timesOut:
			got = g.runToTimeout(step{s.session, statement})
		case !g.busy[s.session]:
			got = g.run(s)
		}
		raced = raced || g.busyCount() > 1
		for i, result := range got {
			if result != "" {
				outcomes = append(outcomes, fmt.Sprintf("%s: %c %s", text, 'A'+i, result))
			}
		}
	}
	return strings.Join(outcomes, "\n"), raced
}

// A subquery that does not depend on the locked row must not begin the snapshot before the lock is granted. Otherwise a
// client that locks, reads and writes back would lose the update for which it has waited.
func TestSnapshotBeginsAfterTheLock(t *testing.T) {
	t.Parallel()
	stages := startPair(t)
	for _, query := range []string{
		"select id from t where id=10 and 1 in (select id from u) for update",
		"select id from t where 5 not in (select id from u) and id=10 lock in share mode",
		"select id from t where id=10 and 5 in (select id from u) for update",
		"select count(*), max(b.v) from t a, t b where a.id=10 and b.k > a.k and 1 in (select id from u) for update",
		"select count(*), a.v from t a, t b where a.id=10 and b.k > a.k and 5 in (select id from u) for update",
		"select b.id from t a, t b where a.id=10 and b.k > a.k and 1 in (select id from u) order by b.v desc for update",
		"select id from t where id=15 and 1 in (select id from u) for update",
	} {
		compareScene(t, stages, query, "repeatable read", "B update t set v=0 where id=10; A "+query+"; B update u set n=7; B commit; A select n from u")
	}
}
