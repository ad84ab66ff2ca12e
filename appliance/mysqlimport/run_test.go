package mysqlimport

import (
	"context"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// A pair is a source server and an empty panda.
type pair struct {
	t              *testing.T
	source, target *mysqld.Server
	config         Config
}

func masterOptions(t *testing.T) []string {
	return []string{"--skip-grant-tables=0", "--skip-networking=0", "--bind-address=127.0.0.1",
		"--port=" + ports.Free(t), "--log-bin=bin", "--server-id=1", "--innodb-flush-log-at-trx-commit=2"}
}

// newPair uses a real MySQL 5.5.9 with testdata/shop.sql as the source.
func newPair(t *testing.T, sourceOptions ...string) *pair {
	p := pairWith(t, mysqld.Start(t, mysqld.NewDir(t), append(sourceOptions, masterOptions(t)...)...))
	script, err := os.ReadFile("testdata/shop.sql")
	if err != nil {
		t.Fatal(err)
	}
	for _, statement := range strings.Split(strings.TrimSpace(string(script)), ";\n") {
		p.source.Must("%s", statement)
	}
	return p
}

func pairWith(t *testing.T, source *mysqld.Server) *pair {
	p := &pair{t: t, source: source, target: mysqld.StartPanda(t, t.TempDir(), "--max-allowed-packet=1M", "--innodb-flush-log-at-trx-commit=2")}
	p.config = Config{
		Source: Endpoint{Network: "unix", Address: p.source.Socket(), User: "root"}, Target: Endpoint{Network: "unix", Address: p.target.Socket(), User: "root"},
		Connections: 3, Once: true, Note: func(text string) { t.Log(text) },
	}
	return p
}

// transfer moves money on the source until the returned function is called.
func (p *pair) transfer() (stop func()) {
	c, err := p.source.As("root")
	if err != nil {
		p.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		defer c.Close()
		for i := 0; ctx.Err() == nil; i++ {
			if err := c.Each(fmt.Sprintf("BEGIN; UPDATE shop.bank SET balance = balance - 1 WHERE id = %d; INSERT INTO shop.a_child VALUES (%d, NULL); "+
				"DO SLEEP(0.005); COMMIT", i%3+1, i+2), nil); err != nil {
				p.t.Error(err)
				return
			}
		}
	})
	stop = func() { cancel(); running.Wait() }
	p.t.Cleanup(stop)
	return stop
}

func (p *pair) same(queries ...string) {
	p.t.Helper()
	for _, q := range queries {
		if want, got := p.source.Query(q), p.target.Query(q); !reflect.DeepEqual(want, got) {
			p.t.Errorf("%s:\nsource %.2000q\ntarget %.2000q", q, want, got)
		}
	}
}

func (p *pair) wantOnTarget(query, want string) {
	p.t.Helper()
	if got := fmt.Sprintf("%s", p.target.Query(query)); got != want {
		p.t.Errorf("%s: got %s, want %s", query, got, want)
	}
}

func (p *pair) wantDifferences(want ...string) {
	p.t.Helper()
	c, err := Verify(context.Background(), p.config, new(Progress))
	if err != nil || c.Tables == 0 || !slices.Equal(c.Differences, want) {
		p.t.Errorf("Verify: %+v, %v; want %q", c, err, want)
	}
}

// start runs an import until the returned function cancels it.
func (p *pair) start(c Config, until Phase) (cancel func() (Result, error)) {
	ctx, stop := context.WithCancel(context.Background())
	var progress Progress
	var result Result
	var err error
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		result, err = Run(ctx, c, &progress)
	}()
	testenv.Await(p.t, "the import", func() bool {
		select {
		case <-ended:
			p.t.Fatalf("the import ended: %v", err)
		default:
		}
		return progress.Phase() == until
	})
	return func() (Result, error) {
		stop()
		<-ended
		return result, err
	}
}

const userDatabases = "SELECT SCHEMA_NAME FROM information_schema.SCHEMATA WHERE SCHEMA_NAME NOT IN ('mysql', 'information_schema', 'performance_schema', 'test')"

func TestImport(t *testing.T) {
	p := newPair(t)

	t.Log("objects that panda cannot store are named in the error, and nothing changes")
	p.source.Must("CREATE TABLE shop.old (s CHAR(1) COLLATE latin2_czech_cs PRIMARY KEY)")
	p.source.Must("CREATE TABLE shop.mood (e ENUM(0xF09F90BC) CHARSET utf8mb4); INSERT INTO shop.mood VALUES (1)")
	_, err := Run(t.Context(), p.config, new(Progress))
	if e, ok := errors.AsType[*RefusedError](err); !ok || len(e.Refusals) != 2 || e.Refusals[0].Object != "table shop.mood" || e.Refusals[1].Object != "table shop.old" {
		t.Fatalf("got %v", err)
	}
	p.wantOnTarget(userDatabases, "[]")
	p.config.Skip = []string{"shop.old", "shop.mood"}

	t.Log("existing data is kept")
	p.target.Must("CREATE DATABASE shop; CREATE TABLE shop.mine (n INT)")
	if _, err := Run(t.Context(), p.config, new(Progress)); err == nil || !strings.Contains(err.Error(), "already has data in the databases shop;") {
		t.Fatalf("got %v", err)
	}
	p.wantOnTarget("SHOW TABLES FROM shop", "[[mine]]")

	t.Log("an interrupted copy is removed")
	slow := p.config
	slow.Overwrite, slow.RowsPerSecond = true, 1
	if _, err := p.start(slow, Copying)(); !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v", err)
	}
	p.wantOnTarget(userDatabases, "[]")

	t.Log("the copy replaces the leftovers of a killed import, and is a consistent snapshot")
	c, err := dial(t.Context(), "target", &p.config.Target)
	if err != nil {
		t.Fatal(err)
	}
	defer c.close()
	p.target.Must("CREATE DATABASE shop; CREATE TABLE shop.bank (half INT)")
	if err := (&state{source: p.source.Socket(), phase: phaseCopying, databases: []string{"shop"}}).write(c); err != nil {
		t.Fatal(err)
	}
	stop := p.transfer()
	result, err := Run(t.Context(), p.config, new(Progress))
	stop()
	if err != nil || result.Tables != 14 || result.Programs != 10 || result.Position.File == "" {
		t.Fatalf("got %+v, %v", result, err)
	}
	p.wantOnTarget("SELECT SUM(balance) + (SELECT COUNT(*) FROM shop.a_child) FROM shop.bank", "[[301]]")
	p.wantOnTarget(userDatabases+" ORDER BY 1", "[[odd `näme] [shop]]")
	p.wantOnTarget("SELECT @@global.max_allowed_packet", "[[1048576]]")
	for _, s := range []*mysqld.Server{p.source, p.target} {
		s.Must("USE mysql; SET time_zone = '+00:00'; DELETE FROM shop.a_child WHERE id > 1; UPDATE shop.bank SET balance = 100")
	}
	for _, name := range strings.Fields("numbers times strings a_child notes part1 whole heap sheet ranges") {
		p.same("SHOW CREATE TABLE shop."+name, "SELECT * FROM shop."+name)
	}
	p.source.Must("INSERT INTO shop.presets VALUES ()")
	p.target.Must("INSERT INTO shop.presets VALUES ()")
	p.same("SELECT f * 1e0, HEX(m), HEX(j), HEX(b) FROM shop.presets", "CHECKSUM TABLE shop.presets, shop.years")
	p.wantOnTarget("SELECT HEX(shop.grade(1))", "[[C383C2A9]]") // é in UTF-8, sent as latin1; MySQL garbles this return type
	p.same("CHECKSUM TABLE shop.numbers", "SELECT HEX(l), HEX(m), HEX(w), HEX(j), MD5(bl), e + 0, s + 0 FROM shop.strings",
		"SHOW CREATE DATABASE shop", "SHOW CREATE VIEW shop.z_inner", "SELECT * FROM shop.a_outer",
		"SHOW CREATE TRIGGER shop.doubles", "SHOW CREATE FUNCTION shop.twice", "SHOW CREATE EVENT shop.nightly", "SHOW CREATE EVENT shop.off",
		"SELECT name, param_list, IF(name = 'grade', '', returns), comment, body, definer, sql_mode, character_set_client, collation_connection, db_collation FROM mysql.proc ORDER BY name",
		"SELECT name, definer, status, starts, time_zone, sql_mode FROM mysql.event ORDER BY name", "SHOW GRANTS FOR clerk@localhost")

	t.Log("Verify names each difference")
	p.wantDifferences()
	p.target.Must("UPDATE shop.numbers SET f = 1.2345679e0 + 1e-7 WHERE id = 1; DELETE FROM shop.times LIMIT 1; DROP TABLE shop.heap; CREATE TABLE shop.extra (n INT)")
	p.target.Must("CREATE TABLE shop.mood (e ENUM('?') CHARSET utf8mb4); INSERT INTO shop.mood VALUES (1)")
	p.config.Skip = []string{"shop.old"}
	p.wantDifferences("table shop.extra: only on the target", "table shop.heap: missing on the target", "table shop.mood: 1 rows on both sides, with different values",
		"table shop.numbers: 4 rows on both sides, with different values", "table shop.times: 4 rows on the source, 3 on the target")

	p.checkFollowing()
}

func (p *pair) checkFollowing() {
	t := p.t
	p.source.Must("DROP TABLE shop.old, shop.mood; GRANT ALL ON *.* TO mover@'127.0.0.1' IDENTIFIED BY 'it''s secret'")
	p.config.Source = Endpoint{Network: "tcp", Address: "127.0.0.1:" + string(p.source.Query("SELECT @@port")[0][0]), User: "mover", Password: "it's secret"}
	p.config.Once, p.config.Skip = false, nil
	first := p.config
	first.Overwrite = true
	const eventStatus = "SELECT status FROM mysql.event WHERE name = 'nightly'"

	t.Log("the target follows a busy source, and compares equal to it meanwhile")
	stop := p.transfer()
	switchOver := p.start(first, Following)
	p.wantOnTarget(eventStatus, "[[SLAVESIDE_DISABLED]]")
	p.wantDifferences()
	if r, err := switchOver(); !errors.Is(err, ErrSourceBusy) && !r.Switched { // a starved writer may pause for long enough
		t.Fatalf("got %v", err)
	} else if r.Switched {
		p.config.Overwrite = true
	}

	t.Log("a second run continues, and switches over")
	switchOver = p.start(p.config, Following)
	stop()
	// MySQL 5.7 logs every new account in this form.
	p.source.Must("CREATE USER late@localhost IDENTIFIED WITH mysql_native_password AS '%s'", lockedHash)
	if r, err := switchOver(); err != nil || !r.Switched {
		t.Fatalf("got %+v, %v", r, err)
	}
	p.same("SELECT * FROM shop.bank", "SELECT COUNT(*) FROM shop.a_child", "SHOW CREATE EVENT shop.nightly", "SHOW CREATE EVENT shop.off")
	if _, err := p.target.As("late"); !IsAccessDenied(err) {
		t.Errorf("a login without the password: %v", err)
	}
	p.wantOnTarget("SHOW STATUS LIKE 'Slave_running'", "[[Slave_running OFF]]")
	p.wantOnTarget(userDatabases+" ORDER BY 1", "[[odd `näme] [shop]]")
}

// Clients may already use a complete copy, although its import has not finished.
func TestOverwriteKeepsOtherCompleteCopies(t *testing.T) {
	p := pairWith(t, mysqld.Start(t, mysqld.NewDir(t), masterOptions(t)...))
	p.source.Must("CREATE DATABASE blog; CREATE DATABASE shop; CREATE USER app@localhost")
	c, err := dial(t.Context(), "target", &p.config.Target)
	if err != nil {
		t.Fatal(err)
	}
	defer c.close()
	p.config.Overwrite, p.config.Skip = true, []string{"shop", "app@localhost"}
	p.target.Must("CREATE USER app@localhost")
	for _, earlier := range []struct{ source, phase, want, accounts string }{
		{"elsewhere", phaseCopied, "[[blog] [gone] [shop]]", "[[1]]"},
		{p.source.Socket(), phaseCopied, "[[blog] [shop]]", "[[1]]"},
		{"elsewhere", phaseCopying, "[[blog]]", "[[0]]"},
	} {
		p.target.Must("CREATE DATABASE IF NOT EXISTS shop; CREATE DATABASE IF NOT EXISTS gone")
		if err := (&state{source: earlier.source, phase: earlier.phase, databases: []string{"gone", "shop"}, accounts: []accountName{{"app", "localhost"}}}).write(c); err != nil {
			t.Fatal(err)
		}
		if _, err := Run(t.Context(), p.config, new(Progress)); err != nil {
			t.Fatal(err)
		}
		p.wantOnTarget(userDatabases+" ORDER BY 1", earlier.want)
		p.wantOnTarget("SELECT COUNT(*) FROM mysql.user WHERE user = 'app'", earlier.accounts)
	}
}

// A MyISAM table that is marked as open has rows that a power failure would lose.
func TestCompleteCopyIsDurable(t *testing.T) {
	p := pairWith(t, mysqld.Start(t, mysqld.NewDir(t), masterOptions(t)...))
	p.source.Must("CREATE DATABASE d; CREATE TABLE d.m (n INT) ENGINE=MyISAM; INSERT INTO d.m VALUES (1)")
	if _, err := Run(t.Context(), p.config, new(Progress)); err != nil {
		t.Fatal(err)
	}
	const openCountAt = 25
	header, err := os.ReadFile(string(p.target.Query("SELECT @@datadir")[0][0]) + "/d/m.MYI")
	if err != nil || header[openCountAt] != 0 {
		t.Errorf("the table has not been synced (%v)", err)
	}
}
