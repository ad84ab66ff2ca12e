package sql_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql"
)

// withAccounts returns a server that checks privileges, and a session of root.
func withAccounts(t *testing.T, p personality.Personality) (*sql.Server, *sql.Session) {
	t.Helper()
	server := openHouseOf(t, t.TempDir(), p).server
	if err := server.OpenAccounts(true); err != nil {
		t.Fatal(err)
	}
	root, err := connected(server, "root", server.NextID())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { root.Close() })
	return server, root
}

// TestPartialReloads compares the accounts after generated statements with those after FLUSH PRIVILEGES.
func TestPartialReloads(t *testing.T) {
	statements := []string{"CREATE USER u?", "CREATE USER u?", "DROP USER u?", "RENAME USER u? TO u?", "GRANT RELOAD ON *.* TO u?",
		"GRANT SELECT ON d?.* TO u?", "REVOKE SELECT ON d?.* FROM u?", "GRANT INSERT ON d.t TO u?", "GRANT UPDATE (c?) ON d.t TO u?",
		"REVOKE UPDATE (c?) ON d.t FROM u?", "GRANT EXECUTE ON PROCEDURE d.p TO u?", "GRANT PROXY ON u? TO u?", "GRANT u? TO u?",
		"GRANT ROLE_ADMIN ON *.* TO u?", "SET DEFAULT ROLE ALL TO u?", "REVOKE ALL, GRANT OPTION FROM u?",
		"UPDATE mysql.user SET File_priv = 'Y' WHERE User = 'u?'", "INSERT INTO mysql.db (Host, Db, User, Drop_priv) VALUES ('%', 'e?', 'u?', 'Y')",
		"DELETE FROM mysql.columns_priv WHERE User = 'u?'", "DELETE FROM mysql.db", "TRUNCATE mysql.db", "TRUNCATE mysql.tables_priv",
		"OPTIMIZE TABLE mysql.db", "FLUSH TABLES", "ALTER TABLE mysql.db ENGINE=InnoDB", "ALTER TABLE mysql.db ENGINE=MyISAM",
		"RENAME TABLE mysql.db TO d.x, d.db TO mysql.db, d.x TO d.db"}
	for p := range personality.Personality(personality.Count) {
		_, root := withAccounts(t, p)
		for _, text := range []string{"CREATE DATABASE d", "CREATE TABLE d.t (c0 INT, c1 INT, c2 INT)", "CREATE PROCEDURE d.p() DO 1", "CREATE TABLE d.db LIKE mysql.db"} {
			if have := answered(root, text); have != "ok" {
				t.Fatal(text, have)
			}
		}
		state := func() (words []string) {
			for i := range 3 {
				words = append(words, strings.Split(answered(root, fmt.Sprint("SHOW GRANTS FOR u", i))+"; "+answered(root, fmt.Sprint("SHOW CREATE USER u", i)), "; ")...)
			}
			return slices.Sorted(slices.Values(words))
		}
		random := rand.New(rand.NewPCG(1, uint64(p)))
		for range 60 {
			var ran []string
			for range 4 {
				text := strings.Map(func(c rune) rune {
					if c == '?' {
						return '0' + random.Int32N(3)
					}
					return c
				}, statements[random.IntN(len(statements))])
				ran = append(ran, text+": "+answered(root, text))
			}
			answered(root, "DROP USER nobody") // it applies the direct changes
			have := state()
			answered(root, "FLUSH PRIVILEGES")
			if want := state(); !slices.Equal(have, want) {
				t.Fatalf("%v, after %q\nhave %q\nwant %q", p, ran, have, want)
			}
		}
	}
}

func TestAccountStatementsReadOnlyChangedTables(t *testing.T) {
	_, root := withAccounts(t, personality.MySQL55)
	rowsRead := func() (n int) {
		fmt.Sscanf(answered(root, "SHOW GLOBAL STATUS LIKE 'Handler_read_rnd_next'"), "ok Handler_read_rnd_next|%d", &n)
		return n
	}
	const grants = 2000
	rows := make([]string, grants)
	for i := range rows {
		rows[i] = fmt.Sprintf("('%%', 'd%d', 'u', 'Y')", i)
	}
	answered(root, "INSERT INTO mysql.db (Host, Db, User, Select_priv) VALUES "+strings.Join(rows, ","))
	for _, step := range []struct {
		text  string
		scans int
	}{{"CREATE USER a", 1}, {"CREATE USER b", 0}, {"GRANT SELECT ON d.* TO b", 1}, {"FLUSH PRIVILEGES", 1}} {
		before := rowsRead()
		if have := answered(root, step.text); have != "ok" || (rowsRead()-before)/grants != step.scans {
			t.Errorf("%s: %s, %d rows read", step.text, have, rowsRead()-before)
		}
	}
}

func TestLoginsFollowsTheAccounts(t *testing.T) {
	server, root := withAccounts(t, personality.MySQL55)
	for _, step := range []struct {
		text, guarded string
		open          bool
	}{{"DO 1", "", true}, {"CREATE USER u", "root", false}, {"DO 1", "", true}, {"DO 1", "root", false}, {"GRANT SELECT ON `m%`.* TO u", "root", true}} {
		answered(root, step.text)
		if _, open := server.Logins(step.guarded); open != step.open {
			t.Errorf("%+v", step)
		}
	}
}
