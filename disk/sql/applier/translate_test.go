package applier

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/personality"
)

func TestTranslateForOlderMaster(t *testing.T) {
	check := func(text, want string) {
		t.Helper()
		a := &Applier{options: Options{RowOptions: RowOptions{Foreign: true}}}
		a.query.Personality, a.query.Text = personality.MySQL84, []byte(text)
		_, err := a.translate()
		if got := strings.Join(strings.Fields(string(a.query.Text)), " "); err != nil || got != strings.ReplaceAll(want, "+", " COLLATE utf8mb4_general_ci") {
			t.Errorf("%s\nbecomes %s, %v", text, got, err)
		}
	}
	check("CREATE TABLE t (CHECK (1), CHECK (2), a INT CHECK (a IN (1, 2)), b INT, CONSTRAINT c CHECK (b))", "CREATE TABLE t ( a INT , b INT )")
	check("ALTER TABLE t ADD CONSTRAINT CHECK (a), COMMENT 'CHECK (', ADD CHECK (b), LOCK=NONE", "ALTER TABLE t COMMENT 'CHECK (' , LOCK=DEFAULT")
	check("SET PASSWORD FOR 'u'@'h'='*1'", "ALTER USER 'u'@'h' IDENTIFIED WITH mysql_native_password AS '*1'")
	check("CREATE TABLE t (a INT) CHARSET='utf8mb4'ENGINE=InnoDB", "CREATE TABLE t (a INT) CHARSET='utf8mb4'+ ENGINE=InnoDB")
	check("CREATE TABLE t (a INT CHECK (a IN (SELECT id FROM u))) CHARSET=utf8mb4", "CREATE TABLE t (a INT ) CHARSET=utf8mb4+")
	check("CREATE USER u IDENTIFIED BY PASSWORD '*1'", "CREATE USER u IDENTIFIED WITH mysql_native_password AS '*1'")
	for _, want := range []string{
		"CREATE DATABASE d /*!40100 DEFAULT CHARACTER SET utf8mb4+ */",
		"CREATE TABLE t (a TEXT CHARSET 'utf8mb4'+ NULL, b CHAR(1) CHARSET utf8mb4 NOT NULL COLLATE utf8mb4_bin, c TEXT CHARSET utf8mb4 BINARY) CHARSET=utf8mb4+",
		"CREATE TABLE t (a TEXT AS (CAST(b AS CHAR CHARSET utf8mb4))) CHARSET utf8mb4, COLLATE utf8mb4_bin",
		"CREATE TABLE t SELECT * FROM JSON_TABLE('[]', '$[*]' COLUMNS (s VARCHAR(9) CHARSET utf8mb4+ PATH '$')) j",
		"ALTER TABLE t CONVERT TO CHARACTER SET utf8mb4+, CHANGE algorithm instant INT",
	} {
		check(strings.ReplaceAll(want, "+", ""), want)
	}
}

func TestTranslateUnderPersonality55(t *testing.T) {
	for _, marked := range []string{
		"CREATE DATABASE d /*!40100 DEFAULT CHARACTER SET UTF8MB4+ */",
		"CREATE TABLE t (a TEXT CHARSET utf8mb4+, b TEXT CHARSET utf8mb4 COLLATE utf8mb4_bin, CHECK (a)) /*!80016 ENCRYPTION='N' */ CHARSET=utf8mb4+",
		"ALTER TABLE t CONVERT TO CHARACTER SET utf8mb4+, LOCK=NONE",
		"UPDATE t SET charset = 'utf8mb4'",
		"ALTER TABLE modify DEFAULT COLLATE utf8mb4_bin, CHARSET utf8mb4",
		"ALTER TABLE t ADD a INT, /*!50600 COLLATE utf8mb4_bin, */ CHARSET utf8mb4",
		"CREATE TABLE t (/*!50700 b BINARY(16), */ a TEXT CHARSET utf8mb4+) CHARSET utf8mb4+",
		"CREATE TABLE t (/*!50700 b TEXT COLLATE latin1_bin, */ a TEXT) CHARSET utf8mb4+",
		"CREATE TABLE t (a TEXT CHARSET utf8mb4+, b TEXT CHARSET utf8mb4 /*!50600 BINARY */) CHARSET utf8mb4+",
		"CREATE TABLE t (/*!50700 b VARBINARY(9), */ a TEXT) CHARSET utf8mb4+ /*!80001 COLLATE utf8mb4_0900_ai_ci */ /* binary */",
		"CREATE TABLE t (/*!50700 b TEXT COLLATE latin1_bin, */ a TEXT CHARSET utf8mb4+)",
		"CREATE TABLE t (a TEXT COMMENT '/*!50600 CHARSET utf8mb4 */') /*!50600 DEFAULT CHARSET=utf8mb4+ */",
		"CREATE TABLE t (a TEXT) /*!50600 DEFAULT CHARSET=utf8mb4+*/ /*!50600 STATS_PERSISTENT=1 */",
		"ALTER TABLE t ADD a INT, /*!50700 ADD b TEXT COLLATE latin1_bin, */ CHARSET utf8mb4+",
		"CREATE TABLE modify (a TEXT) DEFAULT COLLATE utf8mb4_bin, CHARSET utf8mb4",
		"CREATE TABLE select.t (a TEXT) CHARSET=utf8mb4+",
		"ALTER TABLE t COLLATE utf8mb4_bin, CHARSET utf8mb4",
		"ALTER TABLE t ADD a TEXT COLLATE utf8mb4_bin, CHARSET utf8mb4+",
		"CREATE TABLE t (a TEXT CHARSET utf8mb4+) ENGINE=InnoDB COLLATE utf8mb4_bin, DEFAULT CHARSET=utf8mb4",
		"CREATE TABLE t (a TEXT) /*!50600 COLLATE utf8mb4_bin */ CHARSET utf8mb4",
		"CREATE TABLE d.select (charset TEXT, CHECK (charset = 'utf8mb4')) CHARSET utf8mb4+",
		"CREATE TABLE t CHARSET utf8mb4+ SELECT BINARY a, b COLLATE utf8mb4_bin FROM u WHERE charset = 'utf8mb4'",
	} {
		for masterDefault, added := range map[uint16]string{0: "", 45: "", 255: " COLLATE utf8mb4_unicode_520_ci"} {
			a := &Applier{options: Options{RowOptions: RowOptions{Foreign: true}}}
			a.query.Personality, a.query.Newer, a.query.UTF8MB4Collation = personality.MySQL55, true, masterDefault
			a.query.Text = []byte(strings.ReplaceAll(marked, "+", added))
			want, _ := a.query.ExecutedText(a.query.dialect)
			a.query.Text = []byte(strings.ReplaceAll(marked, "+", ""))
			runs, err := a.translate()
			if got, _ := a.query.ExecutedText(a.query.dialect); !runs || string(got) != string(want) {
				t.Errorf("%s\nwith the default %d becomes %s, %v", marked, masterDefault, a.query.Text, err)
			}
		}
	}
}
