package mysqlimport

import (
	"slices"
	"strings"
	"testing"
)

func TestTranslate(t *testing.T) {
	const head = "CREATE TABLE `t` (\n  `a CHECK (` int COMMENT 'it''s \\' STATS_PERSISTENT=1'"
	for _, c := range []struct {
		create, want string
		columns      []column
		reasons      []string
	}{
		{create: "\n) /*!50100 TABLESPACE `innodb_system` */ ENGINE=InnoDB STATS_PERSISTENT=0", want: "\n) ENGINE=InnoDB"},
		{create: ",\n  `b` timestamp NOT NULL\n)", want: ",\n  `b` timestamp NOT NULL DEFAULT '0000-00-00 00:00:00'\n)"},
		{create: ",\n  CONSTRAINT `c` CHECK (`a` > 0)\n)", reasons: []string{"it has a constraint that would not be enforced: CHECK (`a` > 0)"}},
		{create: ",\n  `b` blob /*M!100301 COMPRESSED*/\n)", reasons: []string{"it uses a feature of a later version: /*M!100301 COMPRESSED*/"}},
		{
			columns: []column{{name: "j", sqlType: "json"}, {name: "u", sqlType: "uuid"}, {name: "d", sqlType: "datetime(6)"}, {name: "g", sqlType: "int(11)", extra: "virtual generated"}},
			reasons: []string{"column u has the type UUID", "column g is generated"},
		},
	} {
		table := &table{create: head + c.create, columns: c.columns}
		if got := table.translate(); !slices.Equal(got, c.reasons) || got == nil && table.create != head+c.want {
			t.Errorf("%q: got %q, %q", c.create, table.create, got)
		}
	}
}

func TestTranslateAccount(t *testing.T) {
	hash := "*" + strings.Repeat("A", 40)
	for _, c := range []struct {
		row     record
		want    string
		refused bool
	}{
		{record{"authentication_string": hash, "plugin": "mysql_native_password"}, hash, false},
		{record{"authentication_string": hash, "account_locked": "Y"}, lockedHash, false},
		{record{"password": "invalid", "plugin": "mysql_native_password"}, lockedHash, false},
		{record{"plugin": "auth_socket"}, lockedHash, true},
		{record{"user": strings.Repeat("é", 16)}, "", false},
		{record{"user": strings.Repeat("a", 17)}, "", true},
		{record{"user": "PUBLIC", "is_role": "Y", "select_priv": "N"}, "", false},
		{record{"user": "PUBLIC", "is_role": "Y", "select_priv": "Y"}, "", true},
	} {
		a := &account{accountName: accountName{user: c.row["user"]}, rows: map[string][]record{"user": {c.row}}}
		if new(server{conn: &conn{}}).translateAccount(a); c.row["password"] != c.want || (a.refusal != "") != c.refused {
			t.Errorf("got %v, %q; want %s", c.row, a.refusal, c.want)
		}
	}
}

func TestParseEndpoint(t *testing.T) {
	for text, want := range map[string]Endpoint{
		"mysql://db1": {"tcp", "db1:3306", "root", "", "", false, ""},
		"mariadb://u:p%2F@[::1]:7/shop?ssl-ca=ca.pem": {"tcp", "[::1]:7", "u", "p/", "shop", true, "ca.pem"},
		"mysql+unix://u@/run/mysql.sock":              {"unix", "/run/mysql.sock", "u", "", "", false, ""},
		"mysql://u:1/secret@db1":                      {},
		"mysql://u:a#secret@db1":                      {},
		"mysql://db1?ssl-mode=maybe":                  {},
		"mysql://":                                    {},
	} {
		if got, err := ParseEndpoint(text); got != want || (err != nil) != (want == Endpoint{}) {
			t.Errorf("%s: got %+v, %v", text, got, err)
		}
	}
}
