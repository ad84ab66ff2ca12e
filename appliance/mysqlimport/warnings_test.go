package mysqlimport

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestWarningsOfAnOldSourceInto84(t *testing.T) {
	testenv.LongOnly(t)
	p := pairWith(t, mysqld.Start(t, mysqld.NewDir(t), append(masterOptions(t), "--binlog-format=ROW")...))
	p.retarget("--log-bin=bin", "--skip-grant-tables=0")
	p.source.Must("CREATE DATABASE shop; CREATE USER ''@elsewhere, bare, guarded IDENTIFIED BY 'secret'")
	var notes []string
	p.config.Note = func(text string) { notes = append(notes, text) }
	result, err := p.start(p.config, Following)()
	if err != nil || !result.Switched || result.TargetPosition.File != "" {
		t.Fatalf("got %+v, %v", result, err)
	}
	before, drop, _ := strings.Cut(strings.Join(notes, "\n"), "DROP USER ")
	if !strings.Contains(before, "switching back by replication is not possible") {
		t.Errorf("got the notes %q", notes)
	}
	drop, _, _ = strings.Cut(drop, ";")
	p.target.Must("DROP USER %s", drop)
	p.wantOnTarget("SELECT user, host FROM mysql.user WHERE user NOT LIKE 'mysql.%' ORDER BY 1", "[[guarded %] [root localhost]]")
}

func TestNotesOfWhatMySQL8DoesNotPassOn(t *testing.T) {
	testenv.LongOnly(t)
	p := pairWith(t, mysqld.StartMySQL84(t, t.TempDir(), masterOptions(t)...))
	p.retarget()
	p.source.Must("CREATE DATABASE plain; CREATE DATABASE `READ ONLY = 1`; CREATE DATABASE frozen; ALTER DATABASE frozen READ ONLY = 1; CREATE DATABASE secret ENCRYPTION 'Y'")
	settings := []string{"block_encryption_mode='aes-256-cbc'", "check_proxy_users='ON'", "default_table_encryption='ON'", "lc_time_names='de_DE'",
		"password_history='5'", "password_require_current='ON'", "password_reuse_interval='30'"}
	for _, s := range settings {
		p.source.Must("SET GLOBAL %s", strings.NewReplacer("'5'", "5", "'30'", "30").Replace(s))
	}
	var notes string
	p.config.Once, p.config.Note = true, func(text string) { notes += text + "\n" }
	if _, err := Run(t.Context(), p.config, new(Progress)); err != nil {
		t.Fatal(err)
	}
	for _, want := range append(settings, "not copied: frozen (READ ONLY), secret (DEFAULT ENCRYPTION)\n") {
		if !strings.Contains(notes, want) {
			t.Errorf("the notes lack %q:\n%s", want, notes)
		}
	}
}

func TestLagOfAConnectingSlave(t *testing.T) {
	for _, c := range []struct {
		io, sql, failure, behind string
		want                     int64
	}{
		{"Yes", "Yes", "", "3", 3},
		{"Connecting", "Yes", "", "", LagConnecting},
		{"Connecting", "Yes", "connection refused", "", LagStopped},
		{"No", "Yes", "", "", LagStopped},
		{"Yes", "No", "", "", LagStopped},
	} {
		s := slaveStatus{"slave_io_running": c.io, "slave_sql_running": c.sql, "last_io_error": c.failure, "seconds_behind_master": c.behind}
		if got := s.lagSeconds(); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}
