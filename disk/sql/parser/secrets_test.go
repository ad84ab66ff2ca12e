package parser

import "testing"

func TestPasswordsOfServersAreHidden(t *testing.T) {
	for text, want := range map[string]string{
		"CREATE SERVER s FOREIGN DATA WRAPPER mysql OPTIONS (USER 'u', PASSWORD 'x')": "CREATE SERVER s FOREIGN DATA WRAPPER mysql OPTIONS (USER 'u', PASSWORD <secret>)",
		"alter server s options (password 'x'); select password, 1 = 'y'":             "alter server s options (password <secret>); select password, 1 = 'y'",
		`PREPARE p FROM "ALTER SERVER s OPTIONS (PASSWORD 'x')"`:                      "PREPARE p FROM <secret>",
		"SELECT server, password FROM t WHERE a = 'y'":                                "SELECT server, password FROM t WHERE a = 'y'",
	} {
		if got := HidePasswords(text, &Options{Charset: 33}); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
