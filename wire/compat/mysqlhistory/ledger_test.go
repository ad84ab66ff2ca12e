package mysqlhistory

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// A storage is a way to store a table with the columns id, which is unique, and n.
type storage struct {
	name, keys, options string
	transactional       bool
}

var storages = []storage{
	{"primary key", "primary key (id)", "engine=InnoDB", true},
	{"secondary key", "serial int auto_increment primary key, unique (id), key (n)", "engine=InnoDB", true},
	{"hidden key", "unique (id)", "engine=InnoDB", true},
	{"partitions", "primary key (id)", "engine=InnoDB partition by hash (id) partitions 2", true},
	{"MyISAM", "primary key (id), key (n)", "engine=MyISAM", false},
	{"MyISAM partitions", "primary key (id)", "engine=MyISAM partition by hash (id) partitions 2", false},
	{"MEMORY", "primary key (id)", "engine=MEMORY", false},
}

// eachCase runs a history for each storage, and for each isolation level if the storage is transactional. `make test`
// uses only one of the levels for some storages. The settings choose the level and a binary log format that permits
// that level.
func eachCase(t *testing.T, all []storage, history func(t *testing.T, s site, st storage, settings string)) {
	eachSite(t, func(t *testing.T, s site) {
		for i, st := range all {
			for j, level := range levels {
				if *onMySQL && strings.Contains(st.options, "partition") { // MySQL's joins lose rows of partitioned tables
					continue
				}
				if !st.transactional && j != 2 || st.transactional && i > 0 && j != i%len(levels) && !testenv.Long() {
					continue
				}
				if i == 0 && (j%2 == 0) != (s.slave != nil) && !testenv.Long() { // the sites share the levels
					continue
				}
				t.Run(st.name+", "+level, func(t *testing.T) {
					s.must(t, "drop database if exists d; create database d; use d")
					history(t, s, st, setLevel+level+"; set binlog_format = "+[]string{"row", "mixed"}[(i+j)%2])
				})
			}
		}
	})
}

const accountCount = 4

// ledgerDefinitions let a client reach the table account in indirect ways.
const ledgerDefinitions = `
	create view balance as select id, n from account;
	create table entry (id int, amount int) %[1]s;
	create trigger book after insert on entry for each row update account set n = n + new.amount where id = new.id;
	create table request (id int, amount int) %[1]s;
	create trigger grant_request before insert on request for each row begin
		declare old_n int default (select n from account where id = new.id);
		update account set n = old_n + new.amount where id = new.id;
	end;
	create function added(account_id int, amount int) returns int begin
		declare old_n int;
		set old_n = (select n from account where id = account_id);
		update account set n = old_n + amount where id = account_id;
		return old_n + amount;
	end;
	create procedure add_to(account_id int, amount int) begin
		declare old_n int;
		select n into old_n from account where id = account_id for update;
		update account set n = old_n + amount where id = account_id;
	end`

// additions add $amount to the account $id in one statement.
var additions = []string{
	"update account set n = n + $amount where id = $id",
	"update account set n = n + $amount where id + 0 = $id",
	"update balance set n = n + $amount where id = $id",
	"update account join (select $id id, $amount amount) x using (id) set n = n + amount",
	"insert into account (id, n) values ($id, $amount) on duplicate key update n = n + values(n)",
	"insert into account (id, n) values ($id, 0), ($id, $amount) on duplicate key update n = n + values(n)",
	"insert into account (id, n) select $id, 0 from (select $amount amount) x on duplicate key update n = n + x.amount",
	"replace into account (id, n) select id, n + $amount from account where id = $id for update",
	"insert into entry values ($id, $amount)",
	"insert into request values ($id, $amount)",
	"select added($id, $amount)",
}

// lockedAdditions need a transaction, since they read first and write later.
var lockedAdditions = []string{
	"call add_to($id, $amount)",
	"set @n = (select n from account where id = $id); update account set n = @n + $amount where id = $id",
	"select n into @n from account where id = $id lock in share mode; replace into account (id, n) values ($id, @n + $amount)",
	"select n into @n from account where id = $id for update; delete from account where id = $id; insert into account (id, n) values ($id, @n + $amount)",
	"savepoint s; update account set n = -1 where id = $id; rollback to s; update account set n = n + $amount where id = $id",
}

// transfers move $amount from the account $id to the account $other in one statement.
var transfers = []string{
	"update account set n = n + if(id = $id, -$amount, $amount) where id in ($id, $other)",
	"update account a join account b on a.id = $id and b.id = $other set a.n = a.n - $amount, b.n = b.n + $amount",
	"insert into account (id, n) values ($id, -$amount), ($other, $amount) on duplicate key update n = n + values(n)",
	"insert into entry values ($id, -$amount), ($other, $amount)",
	"set @n = added($id, -$amount) + added($other, $amount)",
}

func fill(form string, id, other, amount int) string {
	return strings.NewReplacer("$id", fmt.Sprint(id), "$other", fmt.Sprint(other), "$amount", fmt.Sprintf("(%d)", amount)).Replace(form)
}

// A ledger records the amount that the acknowledged commits have added to each account.
type ledger [accountCount]atomic.Int64

func (s site) openAccounts(t *testing.T, st storage) *ledger {
	engine := strings.Fields(st.options)[0]
	s.must(t, fmt.Sprintf("create table account (id int, n int, %s) %s; ", st.keys, st.options)+fmt.Sprintf(ledgerDefinitions, engine))
	for id := range accountCount {
		s.must(t, fmt.Sprintf("insert into account (id, n) values (%d, 0)", id))
	}
	return &ledger{}
}

func (s site) checkAccounts(t *testing.T, l *ledger) {
	const query = "select id, n from d.account order by id"
	want := ""
	for id := range l {
		want += fmt.Sprintf("(%d,%d)", id, l[id].Load())
	}
	if have := s.text(t, query); have != want {
		t.Errorf("the commits add up to %s, but the table has %s", want, have)
	}
	s.checkSlave(t, query)
}

// TestCounters adds to counters with every form of write. Each acknowledged commit must be counted once, and nothing
// else may be counted.
func TestCounters(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	eachCase(t, storages, func(t *testing.T, s site, st storage, settings string) {
		l := s.openAccounts(t, st)
		s.runClients(t, settings, func(c *client) {
			for range testenv.Scale(15, 1000) {
				id, amount := c.IntN(1+c.IntN(accountCount)), 1+c.IntN(9)
				text, commits := pick(c.generator, additions...), true
				if st.transactional && c.oneIn(3) {
					commits = !c.oneIn(5)
					text = "begin; " + pick(c.generator, text, pick(c.generator, lockedAdditions...)) + map[bool]string{true: "; commit", false: "; rollback"}[commits]
				}
				if _, ok := c.try(fill(text, id, id, amount)); ok && commits {
					l[id].Add(int64(amount))
				}
			}
		})
		s.checkAccounts(t, l)
	})
}

// sums lists statements that each read the total of all accounts.
var sums = []string{
	"select sum(n) from account",
	"select sum(n) from account use index () lock in share mode", // below REPEATABLE READ rows could move in the index on n
	"select sum(b.n) from account a join balance b using (id)",
	"select (select sum(n) from account where id < 2) + (select sum(n) from account where id >= 2)",
	"select sum(n) from (select n from account order by n) x",
}

// TestTransfers moves amounts between accounts while other clients add up the balances. No reader sees half a transfer.
func TestTransfers(t *testing.T) {
	t.Parallel()
	eachCase(t, storages, func(t *testing.T, s site, st storage, settings string) {
		l := s.openAccounts(t, st)
		dirty := st.transactional && strings.Contains(settings, "uncommitted")
		s.runClients(t, settings, func(c *client) {
			for range testenv.Scale(15, 1000) {
				if query := pick(c.generator, sums...); c.oneIn(2) {
					if answer, ok := c.try(query); ok && !dirty && string(answer.Rows[0][0]) != "0" {
						t.Errorf("%s: %s", query, answer.Rows[0][0])
					}
					continue
				}
				id, amount := c.IntN(accountCount), 1+c.IntN(9)
				other := (id + 1 + c.IntN(accountCount-1)) % accountCount
				text := fill(pick(c.generator, transfers...), id, other, amount)
				if st.transactional && c.oneIn(2) {
					text = "begin; " + fill(pick(c.generator, additions...), id, id, -amount) + "; " + fill(pick(c.generator, additions...), other, other, amount) + "; commit"
				}
				if _, ok := c.try(text); ok {
					l[id].Add(int64(-amount))
					l[other].Add(int64(amount))
				}
			}
		})
		s.checkAccounts(t, l)
	})
}
