package mysqlimport

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func (p *pair) wantNoSwitch(switchOver func() (Result, error), reasons ...string) {
	p.t.Helper()
	r, err := switchOver()
	for _, reason := range reasons {
		if r.Switched || err == nil || !strings.Contains(err.Error(), reason) {
			p.t.Fatalf("got %+v, %v; want %q", r, err, reason)
		}
	}
	// A run restarts the slave, and a slave that has nothing to fetch may still be connecting when the run ends.
	testenv.Await(p.t, "the target to follow", func() bool { return string(p.target.Query("SHOW STATUS LIKE 'Slave_running'")[0][1]) == "ON" })
}

func TestDifferentRowsPreventTheSwitch(t *testing.T) {
	p := pairWith(t, mysqld.Start(t, mysqld.NewDir(t), masterOptions(t)...))
	p.source.Must("CREATE DATABASE shop; CREATE TABLE shop.tokens (t CHAR(36)); CREATE TABLE shop.lost (n INT); SET GLOBAL binlog_format = 'ROW'")
	p.config.Once, p.config.Pause = false, time.Millisecond
	switchOver := p.start(p.config, Following)
	p.source.Must("INSERT INTO shop.tokens VALUES (UUID()); SET GLOBAL binlog_format = 'STATEMENT'")
	p.target.Must("DROP TABLE shop.lost")
	p.wantNoSwitch(switchOver, "table shop.tokens: 1 rows on both sides", "table shop.lost: missing on the target")

	t.Log("the source is unlocked, and the next run remembers the earlier format")
	p.source.Must("INSERT INTO shop.tokens VALUES (''); SET GLOBAL binlog_format = 'ROW'")
	p.wantNoSwitch(p.start(p.config, Following), "binlog_format=STATEMENT", "table shop.tokens: 2 rows on both sides")

	p.config.NoVerify = true
	if r, err := p.start(p.config, Following)(); err != nil || !r.Switched {
		t.Fatalf("got %+v, %v", r, err)
	}
	p.wantOnTarget("SHOW SLAVE STATUS", "[]") // otherwise START SLAVE would apply the source's log again from its start
}

func TestMinimalRowImagesAreCompared(t *testing.T) {
	testenv.LongOnly(t)
	p := pairWith(t, mysqld.StartMariaDB(t, t.TempDir(), append(masterOptions(t), "--skip-grant-tables", "--binlog-format=ROW", "--binlog-row-image=MINIMAL")...))
	p.source.Must("CREATE DATABASE shop; CREATE TABLE shop.t (id INT PRIMARY KEY, a INT, b INT DEFAULT 7); INSERT INTO shop.t VALUES (1, 1, 1)")
	p.config.Once, p.config.Source.Database = false, "shop"
	switchOver := p.start(p.config, Following)
	p.source.Must("REPLACE INTO shop.t (id, a) VALUES (1, 2)")
	p.wantNoSwitch(switchOver, "binlog_row_image=MINIMAL", "table shop.t: ")
}

func TestFilterAddedWhileFollowing(t *testing.T) {
	testenv.LongOnly(t)
	p := pairWith(t, mysqld.Start(t, mysqld.NewDir(t), append(masterOptions(t), "--binlog-format=ROW")...))
	p.config.Once = false
	catchUp := func() {
		at := p.source.Query("SHOW MASTER STATUS")[0]
		p.target.Must("DO MASTER_POS_WAIT('%s', %s, 60)", at[0], at[1])
	}
	switchOver := p.start(p.config, Following)
	p.source.Must("CREATE DATABASE shop; CREATE TABLE shop.t (n INT)")
	catchUp()
	p.restartTarget("--replicate-wild-ignore-table=shop.t%")
	p.source.Must("INSERT INTO shop.t VALUES (1)")
	if r, _ := switchOver(); r.Switched {
		t.Fatal("the import switched over without its connection")
	}
	if _, err := Run(t.Context(), p.config, new(Progress)); err == nil || !strings.Contains(err.Error(), "drop the changes of shop.t") {
		t.Fatalf("got %v", err)
	}
	catchUp()
	p.restartTarget()
	p.wantNoSwitch(p.start(p.config, Following), "the target's filter", "1 rows on the source, 0 on the target")
}

func TestOtherServerWithoutGTIDs(t *testing.T) {
	testenv.LongOnly(t)
	p := rowPair(t)
	p.source.Must("CREATE DATABASE shop; CREATE TABLE shop.t (n INT)")
	switchOver := p.start(p.config, Following)
	p.source.Must("SET GLOBAL server_id = 9; SET sql_log_bin = 0; INSERT shop.t VALUES (1)") // as if a slave had taken the source's place
	p.wantNoSwitch(switchOver, "server_id has changed from 1 to 9", "1 rows on the source, 0 on the target")
}

// The promoted replica's log has a name that sorts before that of the former master, in which the target is still busy.
func TestFailoverWhileTheTargetLags(t *testing.T) {
	testenv.LongOnly(t)
	gtids := []string{"--gtid-mode=ON", "--enforce-gtid-consistency=ON"}
	options := append(masterOptions(t), gtids...)
	p := pairWith(t, mysqld.StartMySQL84(t, t.TempDir(), options...))
	p.retarget(append(gtids, "--log-bin=bin", "--replicate-wild-ignore-table=other.%")...)
	promoted := mysqld.StartMySQL84(t, t.TempDir(), append(gtids, "--log-bin=a", "--server-id=3")...)
	promoted.Must("CHANGE REPLICATION SOURCE TO SOURCE_HOST='127.0.0.1', SOURCE_PORT=%s, SOURCE_USER='mover', SOURCE_AUTO_POSITION=1", p.source.Query("SELECT @@port")[0][0])
	p.source.Must("CREATE USER mover; GRANT ALL ON *.* TO mover; CREATE DATABASE shop; CREATE TABLE shop.t (n INT)")
	p.config.Source = Endpoint{Network: "tcp", Address: "127.0.0.1:" + string(p.source.Query("SELECT @@port")[0][0]), User: "mover"}
	switchOver := p.start(p.config, Following)
	awaitSource := func(s *mysqld.Server) {
		s.Must("DO WAIT_FOR_EXECUTED_GTID_SET('%s', 60)", p.source.Query("SELECT @@gtid_executed")[0][0])
	}
	p.source.Must("CREATE DATABASE other; CREATE TABLE other.t (n INT); INSERT other.t VALUES (1)") // filtered, but not missing
	awaitSource(p.target)
	p.target.Must("LOCK TABLES shop.t READ")
	p.source.Must("INSERT shop.t VALUES (1); INSERT shop.t VALUES (2)")
	promoted.Must("START REPLICA")
	awaitSource(promoted)
	replica, err := connect(t.Context(), "source", &Endpoint{Network: "unix", Address: promoted.Socket(), User: "root"})
	if err != nil {
		t.Fatal(err)
	}
	defer replica.close()
	testenv.Await(t, "an idle replica to count as current", func() bool { return replica.checkCurrent() == nil })
	target, err := connect(t.Context(), "target", &p.config.Target)
	if err != nil {
		t.Fatal(err)
	}
	defer target.close()
	former := p.source.Query("SHOW BINARY LOG STATUS")[0]
	waited := make(chan error, 1)
	go func() {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
		defer cancel()
		_, err := target.awaitPosition(ctx, parsePosition(string(former[0]), string(former[1])))
		waited <- err
	}()
	promoted.Must("STOP REPLICA; RESET REPLICA ALL")
	promoted.Stop()
	p.source.Stop()
	p.source = mysqld.StartMySQL84(t, promoted.Dir, append(options, "--log-bin=a", "--server-id=3")...)
	p.source.Must("INSERT shop.t VALUES (3)")

	source, err := connect(t.Context(), "source", &p.config.Source)
	if err != nil {
		t.Fatal(err)
	}
	defer source.close()
	if err := <-waited; !errors.Is(err, errSourceReplaced) {
		t.Errorf("the wait for a position of the former master: %v", err)
	}
	at, _ := source.masterPosition()
	testenv.Await(t, "the new master's changes", func() bool { status, _ := target.slaveStatus(); return status.received() == at })
	im := &importer{target: target}
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := im.catchUp(canceled, source); !errors.Is(err, context.Canceled) {
		t.Errorf("the import does not wait for the target: %v", err)
	}
	if err := im.checkGTIDsApplied(source); err == nil || !strings.Contains(err.Error(), "lacks the source's transactions") {
		t.Errorf("got %v", err)
	}
	p.target.Must("UNLOCK TABLES")
	if r, err := switchOver(); err != nil || !r.Switched {
		t.Fatalf("got %+v, %v", r, err)
	}
	p.wantOnTarget("SELECT n FROM shop.t", "[[1] [2] [3]]")
}

func TestStalledTargetReleasesTheWriters(t *testing.T) {
	testenv.LongOnly(t)
	p := rowPair(t)
	p.source.Must("CREATE DATABASE shop; CREATE TABLE shop.t (n INT)")
	switchOver := p.start(p.config, Following)
	p.target.Must("LOCK TABLES shop.t READ")
	p.source.Must("INSERT shop.t VALUES (1)")
	source, err := connect(t.Context(), "source", &p.config.Source)
	target, failed := connect(t.Context(), "target", &p.config.Target)
	if err != nil || failed != nil {
		t.Fatal(err, failed)
	}
	defer source.close()
	defer target.close()
	im := &importer{target: target}
	if err := im.switchLocked(t.Context(), nil, source, time.Millisecond); err == nil || !strings.Contains(err.Error(), noSwitchOver) {
		t.Fatalf("got %v", err)
	}
	p.source.Must("SET lock_wait_timeout = 60; INSERT shop.t VALUES (2)")
	p.target.Must("UNLOCK TABLES")
	if r, err := switchOver(); err != nil || !r.Switched {
		t.Fatalf("got %+v, %v", r, err)
	}
	p.wantOnTarget("SELECT n FROM shop.t", "[[1] [2]]")
}
