package mysqld

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

func TestLogTablesTakeAnyBytes(t *testing.T) {
	s := start(t, "--general-log", "--slow-query-log", "--long-query-time=0", "--log-output=TABLE")
	for charset, want := range map[string]string{
		"utf8mb4": `\xFF\xF0\x9F\x98\x80`, "binary": `\xFF\xF0\x9F\x98\x80`, "gbk": `\xFF`,
	} {
		text := "\xff"
		if charset != "gbk" {
			text += "\U0001F600"
		}
		s.ask("root", "SET NAMES "+charset)
		s.ask("root", "SELECT LENGTH('"+text+"') AS in_"+charset)
		for _, column := range []string{"argument FROM mysql.general_log", "sql_text FROM mysql.slow_log"} {
			if got := s.ask("root#reader", "SELECT "+column); !strings.Contains(got, "SELECT LENGTH('"+want+"') AS in_"+charset) {
				t.Errorf("%s, %s: %q", charset, column, got)
			}
		}
	}
}

func TestLogTablesOutlastAReadLock(t *testing.T) {
	s := start(t, "--general-log", "--log-output=TABLE")
	s.ask("root", "FLUSH TABLES WITH READ LOCK")
	s.expect("app", "SELECT 'during'", "during")
	s.ask("root", "UNLOCK TABLES")
	testenv.Await(t, "the entry", func() bool {
		return strings.Contains(s.ask("root", "SELECT argument FROM mysql.general_log"), "SELECT 'during' UNLOCK TABLES")
	})
}

func TestLogTablesOutlastAShutdown(t *testing.T) {
	args := []string{"--no-defaults", "--datadir=" + newDirectory(t), "--general-log", "--log-output=TABLE"}
	s := startWith(t, args...)
	s.ask("root#reader", "DO 0")
	s.ask("root", "FLUSH TABLES WITH READ LOCK")
	s.ask("root", "DO 'first'")
	testenv.Await(t, "the waiting INSERT", func() bool {
		return strings.Contains(s.ask("root#reader", "SHOW PROCESSLIST"), "INSERT INTO mysql.general_log")
	})
	if err := s.server.Close(); err != nil { // with the lock's holder still connected
		t.Fatal(err)
	}
	s.server = nil
	startWith(t, args...).expect("root", "SELECT COUNT(*) FROM mysql.general_log WHERE argument = 'DO ''first'''", "1")
}

func TestRefusedLoginsAreLogged(t *testing.T) {
	s := start(t, "--general-log", "--log-output=TABLE")
	s.expect("nobody", "DO 1", "E1045")
	testenv.Await(t, "the entry", func() bool {
		return strings.Contains(s.ask("root", "SELECT command_type, argument FROM mysql.general_log"), "Connect Access denied for user 'nobody'@'localhost' (using password: NO)")
	})
}
