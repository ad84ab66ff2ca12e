package mysqlhistory

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const (
	errSignal       = 1644
	errTableChanged = 1412
)

// fullGroups are ways to ask whether the group $other has two seats.
var fullGroups = []string{
	"(select count(*) from seat where n = $other) >= 2",
	"exists (select 1 from seat a join seat b on a.n = b.n and a.id < b.id where a.n = $other)",
	"(select count(id) from seated where n + 0 = $other) >= 2",
}

// The variable `guards` lists the places in which a condition from fullGroups protects an insert. Each consists of
// definitions and a statement that uses them. $full stands for the condition, and $name for a unique name.
var guards = []struct{ definitions, group, statement string }{
	{"do 0", "$other", "insert into seat (id, n) select $id, $other from dual where not $full"},
	{"do 0", "$other", "replace into seat (id, n) select $id, $other from dual where not $full"},
	{guardedTable + "create trigger $name before insert on $name for each row if $full then " + refusedSignal + "; else " + takeSeat + "; end if", "new.n", "insert into $name values ($id, $other)"},
	{guardedTable + "create trigger $name after insert on $name for each row begin declare f int default $full; if not f then " + takeSeat + "; end if; end", "new.n", "insert into $name select $id, $other"},
	{"create function $name(g int) returns int return not $full", "g", "set @seated = $name($other) and take_seat($id, $other)"},
	{"create function $name(i int, g int) returns int begin declare f int; set f = $full; return not f and take_seat(i, g); end", "g", "set @seated = $name($id, $other)"},
}

const (
	guardedTable = "create table $name (id int, n int) $engine; "
	takeSeat     = "insert into seat (id, n) values (new.id, new.n)"
)

// TestGuards lets clients take seats in groups of limited size, with each condition in each place. The reads that guard
// the limit take locks. The limit therefore holds at REPEATABLE READ and above, although each transaction has an older
// snapshot.
func TestGuards(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	eachCase(t, storages, func(t *testing.T, s site, st storage, settings string) {
		settings += "; set session transaction isolation level " + levels[2+strings.Count(settings, "serializable")]
		s.must(t, fmt.Sprintf(`create table seat (id int, n int, %s) %s; create view seated as select id, n from seat;
			create function take_seat(i int, g int) returns int begin insert into seat (id, n) values (i, g); return 1; end`, st.keys, st.options))
		var forms []string
		for _, full := range fullGroups {
			for _, guard := range guards {
				place := strings.NewReplacer("$full", strings.ReplaceAll(full, "$other", guard.group), "$name", fmt.Sprint("guard", len(forms)), "$engine", strings.Fields(st.options)[0])
				s.must(t, place.Replace(guard.definitions))
				forms = append(forms, place.Replace(guard.statement))
			}
		}
		var next atomic.Int64
		s.runClients(t, settings, func(c *client) {
			for range testenv.Scale(10, 100) {
				id := int(next.Add(1))
				text := fill(pick(c.generator, forms...), id, id/(2*clientCount), 0)
				if st.transactional {
					if _, ok := c.try("start transaction with consistent snapshot"); ok {
						text += "; commit"
					}
				}
				c.try(text, errSignal)
			}
		})
		s.expectNoRows(t, "groups are too large", "select n, count(*) from seat group by n having count(*) > 2")
		if s.text(t, "select count(*) from seat") == "(0)" {
			t.Error("no client got a seat")
		}
		s.checkSlave(t, "select id, n from d.seat order by id")
	})
}

// TestQueue lets workers take jobs, with each way of finding a job and each form of write. Each job must go to exactly
// one worker.
func TestQueue(t *testing.T) {
	t.Parallel()
	forms := []string{"update job set n = $id where n = 0 order by id limit 1", "delete from job where n = 0 order by id desc limit 1"}
	for _, free := range []string{"select id from job where n = 0 order by id limit 1", "select min(id) id from job where n = 0", "select max(id) id from job where n + 0 = 0"} {
		for _, write := range []string{"update job join (%s) x using (id) set n = $id", "update (%s) x, job set n = $id where job.id = x.id", "delete job from job join (%s) x using (id)"} {
			forms = append(forms, fmt.Sprintf(write, free))
		}
	}
	eachCase(t, storages, func(t *testing.T, s site, st storage, settings string) {
		rounds := testenv.Scale(10, 100)
		s.must(t, fmt.Sprintf("create table job (id int, n int, %s) %s", st.keys, st.options))
		s.insertRows(t, "job (id, n)", clientCount*rounds, "(%d, 0)")
		var taken, deleted atomic.Int64
		s.runClients(t, settings, func(c *client) {
			for range rounds {
				text := fill(pick(c.generator, forms...), 1+c.number, 0, 0)
				c.try("begin")
				answer, ok := c.try(text)
				if _, committed := c.try("commit"); ok && committed {
					map[byte]*atomic.Int64{'u': &taken, 'd': &deleted}[text[0]].Add(int64(answer.Affected))
				}
			}
		})
		want := fmt.Sprintf("(%d,%d)", taken.Load(), deleted.Load())
		if have := s.text(t, fmt.Sprintf("select coalesce(sum(n > 0), 0), %d - count(*) from job", clientCount*rounds)); have != want {
			t.Errorf("the workers have taken and deleted %s jobs, but the table says %s", want, have)
		}
		s.checkSlave(t, "select id, n from d.job order by id")
	})
}

// insertRows inserts rows whose text has the row's number.
func (s site) insertRows(t *testing.T, into string, count int, row string) {
	rows := make([]string, count)
	for i := range rows {
		rows[i] = fmt.Sprintf(row, i+1)
	}
	s.must(t, "insert into "+into+" values "+strings.Join(rows, ", "))
}

// TestGeneratedIDs inserts batches of rows. Each batch has consecutive IDs, starting with the ID that its client
// receives, and no reader sees a partial batch.
func TestGeneratedIDs(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	const size = 40
	forms := []string{
		"insert into item (n) values " + strings.Repeat("($id), ", size-1) + "($id)",
		"insert into item (n) select $id from pattern",
		"replace into item (n) select $id from pattern order by id desc",
		"insert into item (n) select $id from pattern on duplicate key update n = 0",
	}
	withCounter := slices.DeleteFunc(slices.Clone(storages), func(st storage) bool { return !strings.HasPrefix(st.keys, "primary") })
	eachCase(t, withCounter, func(t *testing.T, s site, st storage, settings string) {
		s.must(t, fmt.Sprintf("create table item (id int auto_increment, n int, %s) %s; create table pattern (id int primary key)", st.keys, st.options))
		s.insertRows(t, "pattern", size, "(%d)")
		dirty := st.transactional && strings.Contains(settings, "uncommitted")
		s.runClients(t, settings, func(c *client) {
			for range testenv.Scale(10, 100) {
				if answer, ok := c.try(pick(c.generator, "select count(*) from item", "select count(n) from item")); ok && !dirty && number(answer.Rows[0][0])%size != 0 {
					t.Errorf("a reader has seen %s rows", answer.Rows[0][0])
				}
				text := fill(pick(c.generator, forms...), 1+c.number, 0, 0)
				if answer, ok := c.try(text); ok {
					own, ok := c.try(fmt.Sprintf("select count(*) from item where n = %d and id between %d and %d", 1+c.number, answer.InsertID, answer.InsertID+size-1))
					if ok && number(own.Rows[0][0]) != size {
						t.Errorf("%.60s: %s of its rows follow the ID %d", text, own.Rows[0][0], answer.InsertID)
					}
				}
			}
		})
		s.checkSlave(t, "select * from d.item order by id")
	})
}

// TestLargeTransactions changes a table in transactions that are too large for memory, while small transfers run. Each
// snapshot has the total 0, and keeps its rows until it ends.
func TestLargeTransactions(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	const rows, everyRow = 1200, "update account set n = n + if(id % 2, $amount, -$amount), pad = repeat(char(97 + $amount), 2500)"
	large := []string{
		"begin; " + everyRow + "; commit",
		"begin; " + everyRow + "; rollback",
		"begin; " + transfers[0] + "; savepoint s; " + everyRow + "; delete from account where id > 600; rollback to s; commit",
		"begin; replace into account (id, n, pad) select id, n, pad from account for update; commit",
	}
	eachCase(t, storages[:2], func(t *testing.T, s site, st storage, settings string) {
		if !testenv.Long() && (st == storages[0] && !strings.Contains(settings, "repeatable") || (st == storages[0]) == (s.slave == nil)) { // one case per site
			return
		}
		s.must(t, fmt.Sprintf("create table account (id int, n int, pad varchar(2500), %s) %s", st.keys, st.options))
		s.insertRows(t, "account (id, n, pad)", rows, "(%d, 0, repeat('a', 2500))")
		var running atomic.Int32
		running.Store(2)
		s.runClients(t, settings, func(c *client) {
			if c.number < 2 {
				defer running.Add(-1)
				for i := range testenv.Scale(2, 20) {
					c.try(fill(large[(2*i+c.number)%len(large)], 1, 2, 1+c.IntN(9)))
				}
			}
			for c.number >= 2 && running.Load() > 0 {
				if id := 1 + c.IntN(rows-1); c.number == 2 {
					c.checkSnapshot(rows)
				} else {
					c.try(fill(pick(c.generator, transfers[:2]...), id, id+1, 1+c.IntN(9)))
				}
			}
		})
		s.expectNoRows(t, "the total", fmt.Sprintf("select sum(n) total, count(*) n from account having total <> 0 or n <> %d", rows))
		s.checkSlave(t, "select id, n, crc32(pad) from d.account order by id")
	})
}

// checkSnapshot reads the table account twice in one transaction.
func (c *client) checkSnapshot(rows int) {
	const query = "select sum(n), count(*), sum(id * n) from account"
	first, ok := c.try("set transaction isolation level repeatable read; begin; " + query)
	if !ok {
		return
	}
	if number(first.Rows[0][0]) != 0 || number(first.Rows[0][1]) != rows {
		c.t.Errorf("a snapshot has %s", rowsText(first.Rows))
	}
	if second, ok := c.try(query + " use index (); commit"); ok && rowsText(second.Rows) != rowsText(first.Rows) {
		c.t.Errorf("a snapshot had %s, and then %s", rowsText(first.Rows), rowsText(second.Rows))
	}
}

// TestSnapshotsAndDefinitions changes a table, and then its definition, after a transaction has taken its snapshot. The
// transaction gets the old rows or an error. TRUNCATE is the exception: as in MySQL, the transaction then finds no
// rows.
func TestSnapshotsAndDefinitions(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	if *onMySQL {
		t.Skip("MySQL 5.5.9 finds a copied table empty")
	}
	definitions := []string{"alter table t add w int", "alter table t add key added (n, id)", "alter table t engine=InnoDB", "optimize table t", "alter table t comment 'new'",
		"rename table t to u, u to t", "alter table t add w int; alter table t add key added (w)", "alter table t add w int, rename u; rename table u to t",
		"alter table t partition by key (id) partitions 3", "truncate t; insert into t (id, n) values (1, 5)"}
	s := site{Server: mysqld.StartPanda(t, mysqld.NewDir(t), quickly...)}
	reader, err := s.As("root")
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	for _, st := range []storage{storages[0], storages[2], storages[3]} {
		for _, definition := range definitions {
			for _, change := range []string{"do 0", "update t set n = 9 where id = 1", "delete from t"} {
				s.must(t, fmt.Sprintf("drop database if exists d; create database d; use d; create table t (id int, n int, %s) %s; insert into t values (1, 1), (2, 2)", st.keys, st.options))
				reader.Each("use d; select n from t where id = 1; select n from t where id = 1; start transaction with consistent snapshot", nil)
				s.must(t, change+"; "+definition)
				for query, old := range map[string]string{"select n from t where id = 1": "rows (1)", "select n from t order by n": "rows (1)(2)"} {
					if strings.HasPrefix(definition, "truncate") {
						old = "rows "
					}
					if have := resultText(reader.Ask(query)); have != old && have != fmt.Sprint("error ", errTableChanged) {
						t.Errorf("%s: %s; %s: %s gives %s", st.name, change, definition, query, have)
					}
				}
				reader.Each("commit", nil)
			}
		}
	}
}
