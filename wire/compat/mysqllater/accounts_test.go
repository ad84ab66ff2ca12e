package mysqllater

import (
	"database/sql"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// TestPasswordsHoldInTheUserTableOfLaterVersions checks that passwords still apply when mysql.user has the columns from
// a dump of MySQL 5.7 or 8.
func TestPasswordsHoldInTheUserTableOfLaterVersions(t *testing.T) {
	panda := mysqld.StartPanda(t, t.TempDir(), "--innodb-flush-log-at-trx-commit=0")
	panda.Must(`CREATE USER app@localhost IDENTIFIED BY 'old', locked@localhost;
UPDATE mysql.user SET authentication_string = Password, plugin = 'mysql_native_password';
ALTER TABLE mysql.user DROP Password, ADD account_locked ENUM('N', 'Y') NOT NULL DEFAULT 'N';
UPDATE mysql.user SET account_locked = 'Y' WHERE user = 'locked'; FLUSH PRIVILEGES`)
	for login, allowed := range map[string]bool{"root": true, "app:old": true, "app:wrong": false, "app": false, "locked": false} {
		db, err := sql.Open("mysql", login+"@unix("+panda.Socket()+")/")
		if err != nil {
			t.Fatal(err)
		}
		if err := db.Ping(); (err == nil) != allowed {
			t.Errorf("login as %s: error %v, want allowed = %t", login, err, allowed)
		}
		db.Close()
	}
}
