package mysqlimport

import (
	"context"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// Each refused import would have reported a switch-over, with other data than the source's.
func TestFollowingIsCompleteOrRefused(t *testing.T) {
	testenv.LongOnly(t)
	t.Setenv("TZ", "XYZ-3:17")
	p := newPair(t, "--binlog-ignore-db=unlogged", "--log-slave-updates")
	t.Setenv("TZ", "UTC")
	p.target = mysqld.StartPanda(t, t.TempDir(), "--server-id=7", "--panda-reported-version=5.7.44", "--replicate-ignore-table=shop.heap")
	p.config.Target.Address, p.config.Once, p.config.Overwrite = p.target.Socket(), false, true

	p.source.Must("SET GLOBAL group_concat_max_len = 5000")
	p.refuse("system_time_zone='XYZ' group_concat_max_len='5000'")
	p.source.Must("SET GLOBAL binlog_format = ROW")

	port := ports.Free(t)
	mysqld.Start(t, mysqld.NewDir(t), "--skip-networking=0", "--bind-address=127.0.0.1", "--port="+port, "--log-bin=bin", "--server-id=7")
	p.source.Must("CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = %s, MASTER_USER = 'root'; START SLAVE; DO MASTER_POS_WAIT('bin.000001', 100)", port)
	p.refuse("the server_id of the source's master")
	p.target.Must("SET GLOBAL server_id = 8")

	p.source.Must("CREATE DATABASE unlogged; CREATE TABLE unlogged.t (n INT)")
	p.refuse("does not log the changes of database unlogged")
	p.config.Skip = []string{"unlogged"}

	p.refuse("would drop the changes of shop.heap")
	p.config.Skip = append(p.config.Skip, "shop.heap", "own")

	for _, s := range []*mysqld.Server{p.source, p.target} {
		s.Must("CREATE DATABASE own; CREATE TABLE own.t (n INT)")
	}
	p.refuse("replicate-wild-ignore-table=own.%")
	p.target.Must("DROP DATABASE own")

	p.config.Overwrite = false
	switchOver := p.start(p.config, Following)
	p.target.Must("STOP SLAVE")
	p.source.Must("RESET MASTER; DELETE FROM shop.bank")
	if r, err := switchOver(); err == nil || !strings.Contains(err.Error(), "was reset") {
		t.Fatalf("got %+v, %v", r, err)
	}
}

// refuse runs an import that must fail before it follows.
func (p *pair) refuse(want string) {
	p.t.Helper()
	ctx, cancel := context.WithCancel(p.t.Context())
	defer cancel()
	var progress Progress
	ended := make(chan error, 1)
	go func() { _, err := Run(ctx, p.config, &progress); ended <- err }()
	testenv.Await(p.t, "the import", func() bool { return len(ended) > 0 || progress.Phase() == Following })
	cancel()
	if err := <-ended; err == nil || !strings.Contains(err.Error(), want) || progress.Phase() >= Following {
		p.t.Fatalf("got %v in phase %d, want %q", err, progress.Phase(), want)
	}
}

func (p *pair) restartTarget(options ...string) {
	p.target.Stop()
	p.target = mysqld.StartPanda(p.t, p.target.Dir, append(options, "--server-id=2")...)
	p.config.Target.Address = p.target.Socket()
}

// rowPair uses a MySQL 5.5.9 that logs rows as the source, for an import that follows.
func rowPair(t *testing.T, options ...string) *pair {
	p := pairWith(t, mysqld.Start(t, mysqld.NewDir(t), append(append(masterOptions(t), "--binlog-format=ROW"), options...)...))
	p.config.Once = false
	return p
}

func TestTargetOptionsThatLoseChanges(t *testing.T) {
	testenv.LongOnly(t)
	p := rowPair(t)
	p.source.Must("CREATE DATABASE shop; CREATE TABLE shop.t (id INT PRIMARY KEY, n INT); INSERT shop.t VALUES (1, 1)")
	for _, option := range []string{"replicate-do-db=shop", "replicate-ignore-db=blog", "replicate-rewrite-db=shop->blog"} {
		p.restartTarget("--" + option)
		name, _, _ := strings.Cut(option, "=")
		p.refuse("the target's " + name)
	}
	p.config.Overwrite = true
	for option, name := range map[string]string{"--slave-skip-errors=all": "skip_errors", "--slave-exec-mode=IDEMPOTENT": "exec_mode"} {
		p.restartTarget(option)
		switchOver := p.start(p.config, Following)
		p.target.Must("DELETE FROM shop.t")
		p.source.Must("UPDATE shop.t SET n = n + 1")
		p.wantNoSwitch(switchOver, name, "1 rows on the source, 0 on the target")
	}
}

func TestSourceThatFiltersDDL(t *testing.T) {
	testenv.LongOnly(t)
	p := rowPair(t, "--binlog-ignore-db=mysql")
	p.source.Must("CREATE DATABASE shop; CREATE TABLE shop.t SELECT 1 AS n")
	switchOver := p.start(p.config, Following)
	p.source.Must("USE mysql; TRUNCATE shop.t")
	p.wantNoSwitch(switchOver, "binlog-ignore-db", "0 rows on the source, 1 on the target")
}

func TestResumingNeedsTheSameSkips(t *testing.T) {
	testenv.LongOnly(t)
	p := rowPair(t)
	p.source.Must("CREATE DATABASE shop; CREATE DATABASE blog; CREATE TABLE blog.t (n INT)")
	interrupt := func() {
		end := p.start(p.config, Following)
		p.target.Must("STOP SLAVE")
		p.source.Must("CREATE TABLE IF NOT EXISTS shop.t (n INT); INSERT shop.t VALUES (1)")
		if r, _ := end(); r.Switched {
			t.Fatal("a stopped slave has switched over")
		}
	}
	p.config.Skip = []string{"blog"}
	interrupt()
	p.config.Skip = nil
	p.refuse("lacks blog; pass --skip blog")
	p.config.Skip = []string{"blog"}
	interrupt()

	t.Log("the state of release 1.0.0-rc1 does not say what was left out")
	p.target.Must("DELETE FROM %s.state WHERE name IN ('skipped', 'source id')", stateDatabase)
	p.config.Skip = nil
	p.wantNoSwitch(p.start(p.config, Following), "table blog.t: missing on the target")
}
