package mysqlimport

import (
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
	restart := func(options ...string) {
		p.target.Stop()
		p.target = mysqld.StartPanda(t, p.target.Dir, append(options, "--server-id=2")...)
		p.config.Target.Address = p.target.Socket()
	}
	switchOver := p.start(p.config, Following)
	p.source.Must("CREATE DATABASE shop; CREATE TABLE shop.t (n INT)")
	catchUp()
	restart("--replicate-wild-ignore-table=shop.t%")
	p.source.Must("INSERT INTO shop.t VALUES (1)")
	if r, _ := switchOver(); r.Switched {
		t.Fatal("the import switched over without its connection")
	}
	if _, err := Run(t.Context(), p.config, new(Progress)); err == nil || !strings.Contains(err.Error(), "drop the changes of shop.t") {
		t.Fatalf("got %v", err)
	}
	catchUp()
	restart()
	p.wantNoSwitch(p.start(p.config, Following), "the target's filter", "1 rows on the source, 0 on the target")
}
