package mysqlfiles

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const checkedSchema = `create database d charset utf8; use d;
	create table fixed (id int primary key, n int, v char(9)) engine=myisam;
	create table dynamic (id int primary key, n int, v varchar(9), key (v)) engine=myisam;
	create table parts (id int primary key, n int, v char(9)) engine=myisam partition by hash (id) partitions 2;
	create table merged (id int primary key, n int, v char(9)) engine=merge union=(fixed);
	create table text (id int not null, v char(9) not null) engine=csv;
	create table fired (v char(9)); create trigger fires before insert on fired for each row set new.v = 'needle';
	create view seen as select 'needle\'\\é' v;
	insert into fixed values (1, 0, 'needle'), (2, 0, 'needle'), (3, 0, 'needle'); insert into dynamic select * from fixed;
	insert into parts select * from fixed; insert into text select id, v from fixed`

var checkedTables = []string{"fixed", "dynamic", "parts"}

// A checkedDir is a server on a directory with checkedSchema.
type checkedDir struct {
	*mysqld.Server
	t *testing.T
}

func newCheckedDir(t *testing.T) checkedDir {
	s := checkedDir{mysqld.StartPanda(t, mysqld.NewDir(t)), t}
	s.Must("set names utf8; %s; flush tables", checkedSchema)
	return s
}

func (s checkedDir) path(file string) string { return filepath.Join(s.Dir, "d", file) }

func (s checkedDir) read(file string) []byte {
	s.t.Helper()
	data, err := os.ReadFile(s.path(file))
	if err != nil {
		s.t.Fatal(err)
	}
	return data
}

// write replaces a file's content, or removes the file if data is nil.
func (s checkedDir) write(file string, data []byte) {
	s.t.Helper()
	err := os.WriteFile(s.path(file), data, 0o660)
	if data == nil {
		err = os.Remove(s.path(file))
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s checkedDir) edit(file, old, new string) {
	s.write(file, bytes.Replace(s.read(file), []byte(old), []byte(new), 1))
}

// want checks that the rows or the error of some statements contain the given text.
func (s checkedDir) want(statements, text string) {
	s.t.Helper()
	var have []byte
	if err := s.Each(statements, func(row [][]byte) error {
		have = append(append(have, bytes.Join(row, []byte(" "))...), ';')
		return nil
	}); err != nil {
		have = []byte(err.Error())
	}
	if !strings.Contains(string(have), text) {
		s.t.Errorf("%s: got %q, want %q", statements, have, text)
	}
}

func (s checkedDir) restart(start func(testing.TB, string, ...string) *mysqld.Server) checkedDir {
	s.Stop()
	s.Server = start(s.t, s.Dir)
	s.Must("set names utf8; use d")
	return s
}

// MySQL and panda take turns. The updates change nothing in the header but its stamp.
func TestChecksumsBesideMySQL(t *testing.T) {
	s := newCheckedDir(t)
	for round := range 2 {
		if round%2 == 0 {
			s = s.restart(mysqld.Start)
			s.Must("create or replace definer = root@localhost view seen as select 'needle\\'\\\\é' v")
		} else {
			s = s.restart(mysqld.StartPanda)
		}
		for _, table := range checkedTables {
			s.want("update "+table+" set n = n + 1; select sum(n) from "+table, fmt.Sprintf("%d;", 3*round+3))
			s.want("check table "+table, "status OK")
		}
		s.want("select count(*) from merged", "3;")
		s.want("select * from seen", `needle'\é;`)
		s.want("delete from fired; insert into fired values (''); select * from fired", "needle;")
	}
	s.Must("flush tables")
	s.edit("fixed.MYD", "needle", "noodle")
	s.want("select * from fixed", "checksum is wrong")
	s = s.restart(mysqld.Start)
	s.Must("drop trigger fires; drop table dynamic; rename table parts to moved")
	s = s.restart(mysqld.StartPanda)
	s.Must("select * from moved; drop database d; %s", checkedSchema)
	s = s.restart(mysqld.Start)
	s.Must("drop database d")
}

// Panda does not mistake any of MySQL's changes to a table's header for damage.
func TestChecksumsAfterMaintenance(t *testing.T) {
	s := newCheckedDir(t)
	statements := []string{"check table %s", "check table %s for upgrade", "analyze table %s", "optimize table %s", "repair table %s quick", "checksum table %s",
		"alter table %s disable keys", "alter table %s auto_increment = 9", "alter table %s comment 'x'", "lock tables %s write; unlock tables",
		"delete from %s", "delete from %s where id = 9", "insert ignore into %s values (1, 0, '')", "load index into cache %s"}
	for i := range statements {
		s.Must("create table t%d like dynamic; insert into t%[1]d select * from dynamic", i)
	}
	s = s.restart(mysqld.Start)
	for i, statement := range statements {
		s.Must(statement, fmt.Sprint("t", i))
	}
	s = s.restart(mysqld.StartPanda)
	for i, statement := range statements {
		s.want(fmt.Sprintf("select count(*) in (0, sum(v = 'needle')) from t%d force index (v) /* %s */", i, statement), "1;")
	}
}

func TestWrongChecksums(t *testing.T) {
	s := newCheckedDir(t)
	s.want("load data infile 'missing' into table fixed", "missing")
	s.Must("rename table dynamic to other; alter table other add w int, rename dynamic; flush tables")
	for table, file := range map[string]string{"fixed": "fixed", "dynamic": "dynamic", "parts": "parts#P#p1"} {
		s.edit(file+".MYD", "needle", "noodle")
		s.want("select * from "+table, "Table '"+table+"' is marked as crashed")
		s.want("update "+table+" set n = 1 where id = 3", "REPAIR TABLE")
		s.want("alter table "+table+" add x int", "REPAIR TABLE")
		s.want("check table "+table, "Corrupt")
		s.want("repair table "+table, "may have wrong values")
		s.want("select count(*), sum(v = 'noodle') from "+table, "3 1;")
	}
	if log := s.Log(); !strings.Contains(log, "checksum is wrong") || strings.Contains(log, "d/missing") {
		t.Errorf("the log should name the damage, and no file of LOAD DATA:\n%s", log)
	}
	s.Must("flush tables")
	s.edit("dynamic.MYI", "eedle", "oodle")
	s.want("select id from dynamic force index (v) where v = 'needle'", "checksum is wrong")
	s.want("lock tables dynamic write; repair table dynamic; unlock tables", "rebuilt from them")
	s.want("select count(*) from dynamic force index (v) where v = 'needle'", "2;")
}

// REPAIR TABLE accepts the rows of a data file that was replaced without the table's other files, whether or not the
// table has checksums.
func TestReplacedDataFile(t *testing.T) {
	s := newCheckedDir(t)
	s.Must("create table empty like fixed; create table same like fixed; insert into same select id + 10, n, v from fixed; flush tables")
	s.write("same.crc.opt", nil)
	for _, table := range []string{"empty", "same"} {
		s.write(table+".MYD", s.read("fixed.MYD"))
		s.want("repair table "+table, "rebuilt")
		s.want("insert into "+table+" values (4, 0, ''); select sum(id) from "+table+" where id > 0", "10;")
	}
}

// After a kill between statements, panda refuses rows that were altered on disk, unless MySQL altered them.
func TestMyISAMAfterKill(t *testing.T) {
	s := newCheckedDir(t)
	s.Must("create table pending like fixed; create table intact like fixed; insert into fixed values (4, 0, 'last'); update dynamic set n = 1; update parts set n = 1")
	s.Must("begin; insert into pending values (1, 0, 'last'); insert into intact select * from fixed")
	s.Kill()
	s = s.restart(mysqld.Start)
	s.want("update dynamic set n = 2; select sum(n) from dynamic", "6;")
	s.want("check table parts", "status OK")
	s = s.restart(mysqld.StartPanda)
	s.want("select sum(n) from dynamic; select sum(n) from parts; select sum(id) from intact", "6;3;10;")
	for _, table := range []string{"fixed", "pending"} {
		s.edit(table+".MYD", "last", "lost")
		s.want("select * from "+table, "REPAIR TABLE")
		s.want("repair table "+table, "may have wrong values")
		s.want("select v from "+table, "lost;")
	}
}

// A key that MySQL has disabled stays unused until ENABLE KEYS builds it. Queries in the meantime change no file.
func TestDisabledKeys(t *testing.T) {
	s := newCheckedDir(t).restart(mysqld.Start)
	s.Must("alter table parts add key (v); alter table parts disable keys; alter table dynamic disable keys; insert into dynamic values (4, 0, 'more')")
	s = s.restart(mysqld.StartPanda)
	before := s.read("dynamic.MYI")
	s.want("select id from dynamic force index (v) where v = 'more'", "4;")
	s.want("select min(v), max(v) from dynamic", "more needle;")
	s.want("select v from dynamic order by v limit 1", "more;")
	s.want("select count(*) from dynamic group by v", "1;3;")
	s.want("select count(*) from fixed join dynamic using (v) join parts using (v)", "27;")
	if s.Must("flush tables"); !bytes.Equal(before, s.read("dynamic.MYI")) {
		t.Error("reading has changed the index file")
	}
	for _, table := range []string{"dynamic", "parts"} {
		s.want("update "+table+" set n = 1 where v = 'needle'; check table "+table, "status OK")
		s.want("show index from "+table, "BTREE disabled")
		s.want("explain select id from "+table+" force index (v) where v = 'x'", " ALL ")
		s.want("alter table "+table+" enable keys; explain select id from "+table+" force index (v) where v = 'x'", " ref ")
	}
}

// Files from a backup are accepted, even when they are copied over an open table before FLUSH TABLES.
func TestRestoredMyISAMFiles(t *testing.T) {
	s := newCheckedDir(t)
	for _, beforeBackup := range []string{"flush tables", "update fixed set id = id + 10"} {
		for _, beforeRestore := range []string{"do 0", "flush tables", "flush tables; select * from fixed"} {
			s.Must("%s", beforeBackup)
			data, index := s.read("fixed.MYD"), s.read("fixed.MYI")
			s.Must("update fixed set n = 7; %s", beforeRestore)
			s.write("fixed.MYD", data)
			s.write("fixed.MYI", index)
			s.want("flush tables; select sum(n), count(*) from fixed", "0 3;")
		}
	}
}

func TestChecksumsAfterMyISAMTools(t *testing.T) {
	tools, s := filepath.Join(mysqld.Home(t, "mariadb"), "usr", "bin"), newCheckedDir(t)
	s.Must("alter table fixed modify id int auto_increment")
	s.Must("insert into dynamic values (0, 0, 'gone'); update dynamic set id = 9 where id = 1; delete from dynamic where id = 0")
	for _, commands := range []string{"myisamchk", "myisamchk -e -U", "myisamchk -a", "myisamchk -A99", "myisamchk -S", "myisamchk -R1", "myisamchk -r",
		"myisamchk -o", "myisamchk -rq", "myisampack -f; myisamchk -rq", "myisamchk -u"} {
		for _, table := range []string{"fixed", "dynamic"} {
			s.Must("flush tables")
			for command := range strings.SplitSeq(commands, ";") {
				words := strings.Fields(command)
				if out, err := exec.Command(filepath.Join(tools, words[0]), append(words[1:], s.path(table+".MYI"))...).CombinedOutput(); err != nil {
					t.Fatalf("%s: %v\n%s", command, err, out)
				}
			}
			s.want("select count(*), '"+commands+"' from "+table+" where v like 'nee%' and id > 0; check table "+table+"; flush tables", "3 myisam")
			if strings.HasPrefix(commands, "myisampack") { // a packed table has no checksums
				continue
			}
			whole := s.read(table + ".MYD")
			s.write(table+".MYD", append([]byte{whole[0], whole[1], whole[2], ^whole[3]}, whole[4:]...))
			s.want("select *, '"+commands+"' from "+table, "checksum is wrong")
			s.write(table+".MYD", whole)
		}
	}
}

// Each damaged definition is refused, and the remedy that its error suggests works.
func TestDamagedTexts(t *testing.T) {
	s := newCheckedDir(t)
	s.Stop()
	s.edit("seen.frm", "needle", "noodle")
	s.edit("fired.TRG", "needle", "noodle")
	s.edit("merged.MRG", "fixed\n", "")
	s.edit("dynamic.frm", "\xffv\xff", "\xffw\xff")
	s.edit("text.CSV", "3,\"needle\"\n", "3,\"nee")
	s.write("db.opt", nil)
	s.Server = mysqld.StartPanda(t, s.Dir)
	s.want("show create database d", "ALTER DATABASE")
	s.Must("alter database d charset utf8; use d")

	s.want("select * from seen", "remove its line md5 and its line panda_checksum_1")
	s.edit("seen.frm", "md5=", "#")
	s.edit("seen.frm", "panda_checksum_1=", "#")
	s.want("select * from seen", "noodle")

	s.want("insert into fired values ('')", "remove its line panda_checksum_1")
	s.edit("fired.TRG", "panda_checksum_1=", "#")
	s.want("insert into fired values (''); select * from fired", "noodle;")

	s.want("select * from merged", "remove its line #panda_checksum_1")
	s.write("merged.MRG", []byte{})
	s.want("select * from merged", "the list of tables is empty")
	s.write("merged.MRG", []byte("fixed"))
	s.want("select count(*) from merged", "3;")

	s.want("select * from dynamic", "from an empty table")
	s.Must("create table spare (id int primary key, n int, v varchar(9), key (v)) engine=myisam")
	s.write("dynamic.frm", s.read("spare.frm"))
	s.want("select count(v) from dynamic", "3;")
	s.Must("alter table spare add x int; flush tables")
	s.write("spare.frm", s.read("dynamic.frm"))
	s.want("select * from spare", "row length")
	s.Must("drop table spare; create table spare (a int)")

	s.want("select * from text", "REPAIR TABLE")
	s.want("insert into text values (4, '')", "REPAIR TABLE")
	s.want("repair table text", "it has 2 rows, and the table had 3")
	s.want("select count(*) from text", "2;")
	s.Must("flush tables")
	s.edit("text.CSV", "2,\"needle\"\n", "2,\"nee")
	s.want("repair table text", "which was removed: `2,\"nee`")
	s.want("insert into text values (4, ''); flush tables; select sum(id) from text", "5;")

	if err := os.Mkdir(filepath.Join(s.Dir, "made"), 0o770); err != nil {
		t.Fatal(err)
	}
	s.Must("use made; create table t (a int); drop database made; drop database d")
}

// A .TRN file reveals the loss of a .TRG file only if panda has written or checked both files.
func TestLeftoverTriggerNameFile(t *testing.T) {
	s := newCheckedDir(t)
	s.Stop()
	s.write("stale.TRN", []byte("TYPE=TRIGGERNAME\ntrigger_table=fixed\n"))
	s.write("fires.TRN", []byte("TYPE=TRIGGERNAME\ntrigger_table=fired\n"))
	s.edit("fired.TRG", "`root`", "`toor`") // the checksum leaves out definers
	s = s.restart(mysqld.StartPanda)
	s.Must("insert into fixed values (4, 0, ''); check table fired")
	s.write("fired.TRG", nil)
	s = s.restart(mysqld.StartPanda)
	s.want("insert into fired values ('')", "remove d/fires.TRN")
	s.Must("drop database d")
}

// Users edit .CSV files. Only an edit that changes or removes rows needs REPAIR TABLE.
func TestEditedCSV(t *testing.T) {
	s := newCheckedDir(t)
	s.Must("create table empty like text; select * from empty; set global log_output = 'TABLE', global general_log = 1")
	s.write("empty.CSV", s.read("text.CSV"))
	s.write("text.CSV", append(s.read("text.CSV"), "4,more\n"...))
	s.want("flush tables; select count(*) from empty join text", "12;")
	s.Must("check table text")
	s.edit("text.CSV", "more", "less") // while the table is open
	s.want("select * from text", "REPAIR TABLE")
	s.want("update text set id = 9", "REPAIR TABLE")
	s.want("flush tables; check table text", "Corrupt")
	s.want("lock tables text write; repair table text; unlock tables", "used as it is")
	s.want("insert into text values (5, ''); select v from text where id > 3", "less;;")
	s.write("text.CSV", []byte{})
	s.want("select * from text", "REPAIR TABLE")
	s.want("truncate text; select count(*) from text", "0;")

	s.write("../mysql/general_log.CSV", []byte{})
	s.want("select * from mysql.general_log", "REPAIR TABLE")
	s.Must("flush tables")
	s.write("../mysql/general_log.CSV", []byte{})
	s.Must("flush tables; do 'still logged'")
	s.want("select * from mysql.general_log", "REPAIR TABLE")
	s.want("repair table mysql.general_log", "used as it is")
	s.want("select count(*) from mysql.general_log where argument like 'flush%still logged%'", "1;")

	s.Must("insert into text values (1, '')") // a whole table overwrites a table that is in use
	s.write("text.CSV", s.read("empty.CSV"))
	s.write("text.CSM", s.read("empty.CSM"))
	s.want("flush tables; select count(*) from text", "3;")
}

// MySQL uses the files that have checksums, and panda does not mistake MySQL's changes for damage, even if MySQL is
// killed.
func TestSmallChecksumsBesideMySQL(t *testing.T) {
	s := newCheckedDir(t)
	changes := []string{"insert into %s values (4, '')", "update %s set v = 'x'", "delete from %s where id = 1", "delete from %s", "truncate %s", "repair table %s", "do 0 /* %s */"}
	for i := range changes {
		s.Must("create table t%d like text; insert into t%[1]d select * from text", i)
	}
	s = s.restart(mysqld.Start)
	s.Must("alter table merged union=(); check table fixed, text for upgrade; rename table seen to viewed; flush tables")
	for i, change := range changes {
		s.Must(change, fmt.Sprint("t", i))
	}
	s.Kill()
	s = s.restart(mysqld.Start).restart(mysqld.StartPanda) // MySQL recovers InnoDB, and opens no CSV table
	for i, rows := range []int{4, 3, 2, 0, 0, 3, 3} {
		s.want(fmt.Sprint("select count(*) from t", i), fmt.Sprint(rows, ";"))
	}
	s.want("select count(*) from merged; select sum(id) from fixed; select length(v) from viewed", "0;6;10;")

	s.Must("check table merged, t1; flush tables") // CHECK TABLE adds checksums to MySQL's files
	s.want("select count(*) from merged; flush tables", "0;")
	s.write("merged.MRG", []byte{})
	s.write("t1.CSV", []byte{})
	s.want("select * from merged", "the list of tables is empty")
	s.want("select * from t1", "REPAIR TABLE")
}

func TestDamagedArchive(t *testing.T) {
	s := newCheckedDir(t)
	s.Must("create table closed engine=archive select * from text; create table open like closed; flush tables; insert into open select * from text")
	s.want("create table big engine=archive select id, repeat('x', 600000) v from text; select sum(length(v)) from big", "1800000;")
	short := len(s.read("open.ARZ"))
	s.Must("insert into open values (4, 'more')")
	s.Kill()
	s.write("open.ARZ", s.read("open.ARZ")[:short])
	whole := s.read("closed.ARZ")
	s.write("closed.ARZ", whole[:len(whole)-1])
	s = s.restart(mysqld.StartPanda)
	s.want("select sum(length(v)) from big", "1800000;")
	s.want("select count(*) from open", "REPAIR TABLE")
	s.want("repair table open", "the 3 remaining rows")
	s.want("insert into open values (5, ''); select sum(id) from open", "11;")
	s.want("insert into closed values (4, '')", "truncated")
	whole[len(whole)-8]++ // the stream's checksum
	s.write("closed.ARZ", whole)
	s.want("flush tables; select * from closed limit 1", "a checksum is wrong")
}
