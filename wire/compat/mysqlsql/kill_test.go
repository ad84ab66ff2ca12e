package mysqlsql

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// A payer moves money between accounts, and counts its payments both in the database and in the test.
type payer struct {
	id, acked, sent int // acked is its last acknowledged payment; sent is the last one that it tried to commit
	table, row      fate
}

// A fate is the known state of an object that is repeatedly created and dropped.
type fate struct{ there, sure bool }

func (f fate) allows(there bool) bool { return !f.sure || f.there == there }

const (
	payers, accounts = 8, 40
	bank             = 1000 * accounts
)

// TestKills kills panda under load repeatedly: acknowledged commits survive, and no transaction is partly
// applied. After every tenth kill, MySQL recovers a copy of the directory with the same result.
func TestKills(t *testing.T) {
	t.Parallel()
	dir := mysqld.NewDir(t)
	s := mysqld.StartPanda(t, dir)
	s.Must("create database b; use b; create table accounts (id int primary key, n int, key (n)) engine=innodb; create table payers (id int primary key, n int) engine=innodb")
	s.Must("create table payments (payer int, n int, what text, primary key (payer, n), key (n), key (what(20))) engine=innodb")
	all := make([]*payer, payers)
	for i := range all {
		all[i] = &payer{id: i, table: fate{false, true}}
		s.Must("insert into b.payers values (%d, 0)", i)
	}
	for i := range accounts {
		s.Must("insert into b.accounts values (%d, %d)", i, bank/accounts)
	}
	r := rand.New(rand.NewPCG(testenv.Seed(t), 5))
	kills, total := testenv.Scale(2, 100), 0
	for kill := range kills {
		var group sync.WaitGroup
		for _, p := range all {
			group.Go(func() { p.pay(t, s) })
		}
		testenv.Await(t, "a new payment", func() bool { return len(s.Query(fmt.Sprintf("select 1 from b.payments limit %d, 1", total))) > 0 })
		<-time.After(time.Duration(50+r.IntN(400)) * time.Millisecond) // kill at a random moment
		s.Kill()
		group.Wait()
		if kill%10 == 1 {
			recoverCopy(t, dir, all)
		}
		s = mysqld.StartPanda(t, dir)
		total = checkBank(t, s, all)
		settlePayers(s, all)
		if t.Failed() {
			t.Fatalf("after kill %d\n%s", kill, s.Log())
		}
	}
	t.Logf("%d kills, %d payments were recovered", kills, total)
	if total == 0 {
		t.Error("no payment was made")
	}
}

// pay makes payments until the server is killed. One payer creates and drops a table instead.
func (p *payer) pay(t *testing.T, s *mysqld.Server) {
	c, err := s.As("root")
	if err != nil {
		return
	}
	defer c.Close()
	r := rand.New(rand.NewPCG(uint64(p.id), uint64(p.sent)))
	for err == nil || errors.As(err, new(*mysqld.Error)) {
		if p.id == 0 {
			err = p.define(c)
			continue
		}
		n := p.acked + 1
		statements := []string{"begin",
			fmt.Sprintf("update b.accounts set n=n-%d where id=%d", n%50, r.IntN(accounts)),
			fmt.Sprintf("update b.accounts set n=n+%d where id=%d", n%50, r.IntN(accounts)),
			fmt.Sprintf("insert into b.payments values (%d, %d, repeat('%c', %d))", p.id, n, 'a'+n%26, r.IntN(6)*r.IntN(4000)),
			fmt.Sprintf("update b.payers set n=%d where id=%d", n, p.id), "commit"}
		for _, statement := range statements {
			if statement == "commit" {
				p.sent = n
			}
			if err = c.Each(statement, nil); err != nil {
				break
			}
		}
		refused := (*mysqld.Error)(nil)
		switch {
		case err == nil:
			p.acked = n
		case errors.As(err, &refused) && refused.Code != 1213: // 1213 is a deadlock
			t.Errorf("%v", err)
			return
		}
	}
}

// define makes a table with a row, or drops it.
func (p *payer) define(c *mysqld.Conn) error {
	do := func(f *fate, there bool, statement string) error {
		*f = fate{there, false}
		err := c.Each(statement, nil)
		f.sure = err == nil
		return err
	}
	if p.table.there {
		return do(&p.table, false, "drop table b.comes")
	}
	p.row = fate{false, true}
	err := do(&p.table, true, "create table b.comes (a int primary key, b text, key (b(9))) engine=innodb")
	if err == nil {
		err = do(&p.row, true, "insert into b.comes values (1, repeat('x', 9000))")
	}
	return err
}

// checkBank compares the stored data with the payers' acknowledged payments, and makes the stored data the new
// baseline.
func checkBank(t *testing.T, s *mysqld.Server, all []*payer) (payments int) {
	t.Helper()
	whole := func(query string) (n int) {
		rows, err := s.Rows(query)
		if err != nil {
			t.Fatalf("%s: %v", query, err)
		}
		fmt.Sscan(string(rows[0][0]), &n)
		return n
	}
	if sum := whole("select sum(n) from b.accounts force index (primary) where id >= 0"); sum != bank {
		t.Errorf("the accounts have %d, want %d", sum, bank)
	}
	if sum := whole("select sum(n) from b.accounts force index (n) where n > -1000000000"); sum != bank {
		t.Errorf("read through their key, the accounts have %d, want %d", sum, bank)
	}
	for _, p := range all[1:] {
		n := whole(fmt.Sprint("select n from b.payers where id=", p.id))
		if n < p.acked || n > p.sent {
			t.Errorf("payer %d: %d payments, but %d were acknowledged, and %d sent", p.id, n, p.acked, p.sent)
		}
		for _, index := range []string{"primary", "n"} {
			if have := whole(fmt.Sprintf("select count(*) from b.payments force index (%s) where payer=%d and n between 1 and %d", index, p.id, n)); have != n {
				t.Errorf("payer %d: %d payments by %s, want %d", p.id, have, index, n)
			}
		}
		payments += n
	}
	if have := whole("select count(*) from b.payments where what is not null"); have != payments {
		t.Errorf("%d payments, want %d", have, payments)
	}
	tables, err := s.Rows("show tables from b like 'comes'")
	if err != nil || !all[0].table.allows(len(tables) > 0) {
		t.Errorf("the table that is repeatedly created and dropped: %d, %+v, %v", len(tables), all[0].table, err)
	}
	if len(tables) > 0 {
		if n := whole("select count(*) from b.comes"); !all[0].row.allows(n > 0) {
			t.Errorf("its row: %d, %+v", n, all[0].row)
		}
	}
	return payments
}

// settlePayers resets all payers to the state that is stored in the database.
func settlePayers(s *mysqld.Server, all []*payer) {
	for _, p := range all[1:] {
		rows := s.Query(fmt.Sprint("select n from b.payers where id=", p.id))
		fmt.Sscan(string(rows[0][0]), &p.acked)
	}
	all[0].table = fate{len(s.Query("show tables from b like 'comes'")) > 0, true}
}

// recoverCopy makes a real server recover a copy of the directory.
func recoverCopy(t *testing.T, dir string, all []*payer) {
	t.Helper()
	copied := t.TempDir()
	if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	s := mysqld.Start(t, copied)
	if !all[0].table.sure { // if a table was being created or dropped, only its definition file may remain, as in MySQL
		if _, err := s.Rows("select 1 from b.comes limit 0"); err != nil {
			os.Remove(filepath.Join(copied, "b", "comes.frm"))
		}
	}
	checkBank(t, s, all)
	for _, table := range []string{"accounts", "payers", "payments"} {
		if check := s.Query("check table b." + table + " extended"); string(check[len(check)-1][3]) != "OK" {
			t.Errorf("%s: %q", table, check)
		}
	}
	if s.Wrong() || strings.Contains(s.Log(), "orrupt") {
		t.Errorf("the server's log has\n%s", s.Log())
	}
	s.Stop()
}
