package recorder_test

import (
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

// information_schema opens tables without metadata locks. Whatever it sees in the middle of DDL must not stay in a cache.
func TestCatalogReadersDoNotChangeTheResultOfDDL(t *testing.T) {
	const (
		trigger = "; CREATE TRIGGER audit AFTER INSERT ON a FOR EACH ROW SET @fired = @fired + 1; INSERT a VALUES (1, 1)"
		table   = "CREATE TABLE a (id INT PRIMARY KEY AUTO_INCREMENT, n INT, KEY (n)) "
		innoDB  = table + "ENGINE=InnoDB" + trigger
		myISAM  = table + "ENGINE=MyISAM" + trigger
		memory  = table + "ENGINE=MEMORY" + trigger
		parts   = table + "PARTITION BY HASH (id) PARTITIONS 2" + trigger
	)
	for name, c := range map[string]struct{ setup, statement string }{
		"rename InnoDB":     {innoDB, "RENAME TABLE a TO b"},
		"rename MyISAM":     {myISAM, "ALTER TABLE a RENAME b"},
		"rename MEMORY":     {memory, "RENAME TABLE a TO b"},
		"rename partitions": {parts, "RENAME TABLE a TO b"},
		"swap":              {memory + "; CREATE TABLE b LIKE a", swap},
		"copy and rename":   {memory, "ALTER TABLE a MODIFY n BIGINT, RENAME b"},
		"change the engine": {innoDB, "ALTER TABLE a ENGINE=MEMORY"},
		"add partitions":    {parts, "ALTER TABLE a ADD PARTITION PARTITIONS 1"},
		"disable keys":      {myISAM, "ALTER TABLE a DISABLE KEYS"},
		"truncate":          {myISAM, "TRUNCATE a"},
		"drop and create":   {memory, "DROP TABLE a; " + table + "ENGINE=MEMORY AUTO_INCREMENT=7"},
		"create":            {innoDB, "CREATE TABLE b (id INT PRIMARY KEY AUTO_INCREMENT, n INT, FOREIGN KEY (n) REFERENCES a (id)) AUTO_INCREMENT=7"},
		"create partitions": {"DO 0", table + "AUTO_INCREMENT=7 PARTITION BY HASH (id) PARTITIONS 2"},
		"replace a trigger": {innoDB, "DROP TRIGGER audit; CREATE TRIGGER other BEFORE INSERT ON a FOR EACH ROW SET NEW.n = 9"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got, want := stateAfterDDL(t, c.setup, c.statement, true), stateAfterDDL(t, c.setup, c.statement, false); got != want {
				t.Errorf("with readers:\n%s\nwithout:\n%s", got, want)
			}
		})
	}
}

// stateAfterDDL runs DDL, and describes how the tables a and b behave afterwards.
func stateAfterDDL(t *testing.T, setup, statement string, withReaders bool) (state string) {
	folder := diotest.New()
	s := start(t, folder)
	defer s.close()
	c := connect(t, s.Server, "test")
	defer c.Close()
	must(t, c, setup)
	var readers sync.WaitGroup
	var running sync.RWMutex // locked to stop the readers
	var isReading atomic.Bool
	folder.Before(func(e diotest.Event) error {
		if !withReaders || slices.Contains([]string{"read", "write", "size", "list", "close"}, e.Call) || !running.TryRLock() {
			return nil
		}
		defer running.RUnlock()
		if !isReading.CompareAndSwap(false, true) {
			return nil
		}
		defer isReading.Store(false)
		done := make(chan struct{})
		readers.Go(func() {
			defer close(done)
			if reader, err := tryConnect(s.Server, "test"); err == nil {
				run(reader, "SHOW TRIGGERS; SHOW TABLE STATUS")
				reader.Close()
			}
		})
		select {
		case <-done:
		case <-time.After(10 * time.Millisecond): // the reader waits for the DDL
		}
		return nil
	})
	must(t, c, statement)
	running.Lock()
	readers.Wait()
	must(t, c, "SET @fired = 0")
	for _, name := range []string{"a", "b"} {
		for _, query := range []string{"INSERT " + name + " (n) VALUES (5)", "SELECT @fired", "SELECT * FROM " + name + " ORDER BY id", "SHOW CREATE TABLE " + name,
			"SELECT index_name, comment FROM information_schema.statistics WHERE table_name = '" + name + "'"} {
			state += sqltest.Run(c, query)
		}
	}
	return state
}
