package mysqlimport

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestSourceThatIsASlave(t *testing.T) {
	testenv.LongOnly(t)
	p := rowPair(t, "--log-slave-updates")
	master := mysqld.Start(t, mysqld.NewDir(t), append(masterOptions(t), "--server-id=5", "--binlog-format=ROW")...)
	write := func(statements string) (catchUp func()) {
		master.Must("%s", statements)
		at := master.Query("SHOW MASTER STATUS")[0]
		return func() { p.source.Must("START SLAVE; DO MASTER_POS_WAIT('%s', %s, 60)", at[0], at[1]) }
	}
	p.source.Must("CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = %s, MASTER_USER = 'root'", master.Query("SELECT @@port")[0][0])
	write("CREATE DATABASE shop; CREATE TABLE shop.t (n INT); CREATE EVENT shop.nightly ON SCHEDULE EVERY 1 DAY DO DELETE FROM shop.t")()

	p.config.Pause = time.Millisecond
	p.refuse("--pause cannot stop the writes")
	p.config.Pause = 0

	for _, thread := range []string{"SQL_THREAD", "IO_THREAD"} {
		switchOver := p.start(p.config, Following)
		p.source.Must("STOP SLAVE %s", thread)
		catchUp := write("INSERT shop.t VALUES (1)")
		p.wantNoSwitch(switchOver, "is stopped or disconnected")
		catchUp()
	}

	switchOver := p.start(p.config, Following)
	p.source.Must("LOCK TABLES shop.t READ")
	catchUp := write("INSERT shop.t VALUES (1)")
	testenv.Await(t, "the backlog", func() bool {
		return len(p.source.Query("SELECT 1 FROM information_schema.PROCESSLIST WHERE USER = 'system user' AND STATE LIKE '%lock'")) > 0
	})
	p.wantNoSwitch(switchOver, "has applied its changes only up to")
	p.source.Must("UNLOCK TABLES")
	catchUp()

	if r, err := p.start(p.config, Following)(); err != nil || !r.Switched || !slices.Equal(r.DisabledEvents, []string{"shop.nightly"}) {
		t.Fatalf("got %+v, %v", r, err)
	}
	p.wantOnTarget("SELECT COUNT(*) FROM shop.t", "[[3]]")

	t.Log("in a master-master pair, --pause fails only if the other master takes writes")
	at := p.source.Query("SHOW MASTER STATUS")[0]
	master.Must("CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = %s, MASTER_USER = 'root', MASTER_LOG_FILE = '%s', MASTER_LOG_POS = %s; START SLAVE",
		p.source.Query("SELECT @@port")[0][0], at[0], at[1])
	testenv.Await(t, "the pair", func() bool {
		return slices.ContainsFunc(p.source.Query("SHOW SLAVE HOSTS"), func(row [][]byte) bool { return string(row[0]) == "5" })
	})
	p.config.Overwrite, p.config.Pause = true, time.Millisecond
	wantSwitch := func() {
		t.Helper()
		if r, err := p.start(p.config, Following)(); err != nil || !r.Switched {
			t.Fatalf("got %+v, %v", r, err)
		}
	}
	wantSwitch()
	p.source.Must("STOP SLAVE SQL_THREAD")
	var notes string
	noting := p.config
	noting.Note = func(text string) { notes += text }
	if switchOver = p.start(noting, Following); !strings.Contains(notes, "the switch-over will be refused") {
		t.Errorf("no warning before the copy: %q", notes)
	}
	catchUp = write("INSERT shop.t VALUES (1)")
	p.wantNoSwitch(switchOver, "is stopped or disconnected")
	catchUp()

	t.Log("a promoted slave may still have its master's settings")
	master.Must("STOP SLAVE")
	p.source.Must("STOP SLAVE")
	wantSwitch()
	p.config.Pause = 0
	wantSwitch()
	p.source.Must("SET GLOBAL read_only = ON")
	if _, err := Run(t.Context(), p.config, new(Progress)); err == nil || !strings.Contains(err.Error(), "read-only slave") {
		t.Errorf("a slave that is only stopped: %v", err)
	}
}

func TestSourceStopsReplicatingDuringTheSwitchOver(t *testing.T) {
	testenv.LongOnly(t)
	p := rowPair(t, "--log-slave-updates", "--read-only")
	master := mysqld.Start(t, mysqld.NewDir(t), append(masterOptions(t), "--server-id=5", "--binlog-format=ROW")...)
	p.source.Must("CREATE DATABASE shop; CREATE TABLE shop.t (n INT)")
	p.source.Must("CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = %s, MASTER_USER = 'root'; START SLAVE", master.Query("SELECT @@port")[0][0])
	switchOver := p.start(p.config, Following)
	lock := p.lockOnTarget("shop.t")
	p.sendToTarget("INSERT shop.t VALUES (1)")
	switchOver, _ = p.beginSwitch(switchOver)
	p.source.Must("STOP SLAVE")
	lock.Close()
	p.wantNoSwitch(switchOver, "stopped, read-only slave")
}

func TestSourceThatBecomesASlave(t *testing.T) {
	testenv.LongOnly(t)
	p := rowPair(t)
	master := mysqld.Start(t, mysqld.NewDir(t), append(masterOptions(t), "--server-id=5", "--binlog-format=ROW")...)
	for _, s := range []*mysqld.Server{p.source, master} {
		s.Must("CREATE DATABASE shop; CREATE TABLE shop.t (n INT)")
	}
	demote := func() {
		at := master.Query("SHOW MASTER STATUS")[0]
		p.source.Must("CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = %s, MASTER_USER = 'root', MASTER_LOG_FILE = '%s', MASTER_LOG_POS = %s; START SLAVE",
			master.Query("SELECT @@port")[0][0], at[0], at[1])
		master.Must("INSERT shop.t VALUES (1)")
		at = master.Query("SHOW MASTER STATUS")[0]
		p.source.Must("DO MASTER_POS_WAIT('%s', %s, 60)", at[0], at[1])
	}
	switchOver := p.start(p.config, Following)
	demote()
	p.wantNoSwitch(switchOver, "without log-slave-updates", "table shop.t: 1 rows on the source, 0 on the target")

	t.Log("a run that is refused records the doubt for the next one")
	p.source.Must("STOP SLAVE; RESET SLAVE")
	p.target.Must("UPDATE panda_import.state SET value = '' WHERE name = 'doubt'")
	demote()
	p.refuse("without log-slave-updates")
	p.source.Must("STOP SLAVE; RESET SLAVE")
	p.wantNoSwitch(p.start(p.config, Following), "table shop.t: 2 rows on the source, 0 on the target")
}

func TestGaleraNodeWithoutLogSlaveUpdates(t *testing.T) {
	source := &server{variables: map[string]string{"wsrep_on": "ON", "wsrep_provider": "libgalera_smm.so", "log_slave_updates": "OFF"}}
	if doubt, err := new(importer).brokenChain(source); doubt == "" || err != nil {
		t.Errorf("got %q, %v", doubt, err)
	}
}

func TestCopyOutlivesTheControlConnection(t *testing.T) {
	testenv.LongOnly(t)
	p := rowPair(t)
	p.source.Must("CREATE DATABASE shop; CREATE TABLE shop.t (n INT) ENGINE=InnoDB; INSERT shop.t VALUES (1), (2), (3)")
	p.config.Overwrite, p.config.RowsPerSecond = true, 2
	for _, once := range []bool{true, false} {
		p.config.Once = once
		var progress Progress
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		earlier := p.source.Query("SELECT MAX(ID) FROM information_schema.PROCESSLIST")[0][0]
		go func() {
			_, err := Run(ctx, p.config, &progress)
			ended <- err
		}()
		testenv.Await(t, "the copy", func() bool { return progress.Phase() != Checking || len(ended) > 0 })
		p.source.Must("KILL %s", p.source.Query("SELECT MIN(ID) FROM information_schema.PROCESSLIST WHERE ID > " + string(earlier))[0][0]) // the import's first connection
		testenv.Await(t, "the end of the copy", func() bool { return progress.Phase() == Following || len(ended) > 0 })
		stop()
		if err := <-ended; err != nil {
			t.Errorf("with Once %v: %v", once, err)
		}
	}
}
