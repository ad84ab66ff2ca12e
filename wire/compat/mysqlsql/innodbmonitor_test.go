package mysqlsql

import (
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// TestInnoDBMonitor asks panda and MySQL who blocks whom, and then about the deadlock that follows.
func TestInnoDBMonitor(t *testing.T) {
	t.Parallel()
	const whoBlocksWhom = `SELECT r.trx_state, r.trx_query, r.trx_rows_modified, b.trx_state, b.trx_query, b.trx_isolation_level, l.lock_mode, l.lock_type, l.lock_table, l.lock_index, l.lock_data
		FROM information_schema.innodb_lock_waits w JOIN information_schema.innodb_trx r ON r.trx_id = w.requesting_trx_id
		JOIN information_schema.innodb_trx b ON b.trx_id = w.blocking_trx_id JOIN information_schema.innodb_locks l ON l.lock_id = w.blocking_lock_id`
	const first, second = "UPDATE bank.account SET cents = 31 WHERE id = -2", "UPDATE bank.account SET cents = 42 WHERE id = 1"
	var answers []string
	for _, s := range []*mysqld.Server{mysqld.Start(t, mysqld.NewDir(t)), mysqld.StartPanda(t, t.TempDir())} {
		s.Must("CREATE DATABASE bank; CREATE TABLE bank.account (id INT PRIMARY KEY, cents INT) ENGINE=InnoDB; INSERT INTO bank.account VALUES (1, 0), (-2, 0)")
		begin := func(id string) *mysqld.Conn {
			c, err := s.As("root")
			if err == nil {
				err = c.Each("SET innodb_lock_wait_timeout = 600; BEGIN; UPDATE bank.account SET cents = 1 WHERE id = "+id, nil)
			}
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { c.Close() })
			return c
		}
		a, b, done := begin("1"), begin("-2"), make(chan error, 1)
		go func() { done <- a.Each(first, nil) }()
		var waits []string
		for deadline := time.Now().Add(time.Minute); waits == nil && time.Now().Before(deadline); {
			s.Query("DO SLEEP(0.15)") // MySQL renews these tables only after 0.1 s without a reader
			waits = printed(s.Query(whoBlocksWhom))
		}
		answers = append(answers, strings.Join(waits, "\n"))
		if err := b.Each(second, nil); err == nil || <-done != nil {
			t.Fatalf("the second transaction is not the victim: %v", err)
		}
		rest := string(s.Query("SHOW ENGINE INNODB STATUS")[0][2])
		for _, part := range []string{"LATEST DETECTED DEADLOCK", "*** (1) TRANSACTION:", first, "index `PRIMARY` of table `bank`.`account`", "lock_mode X",
			"*** (2) TRANSACTION:", second, "*** WE ROLL BACK TRANSACTION (2)", "\nTRANSACTIONS\n", ", ACTIVE ", "undo log entries 2"} {
			_, after, found := strings.Cut(rest, part)
			if !found {
				t.Fatalf("%q is missing from the rest of the output:\n%s", part, rest)
			}
			rest = after
		}
	}
	if answers[0] == "" || answers[0] != answers[1] {
		t.Errorf("MySQL: %s\npanda: %s", answers[0], answers[1])
	}
}
