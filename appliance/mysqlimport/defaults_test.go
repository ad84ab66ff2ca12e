package mysqlimport

import "testing"

func FuzzEditDefaults(f *testing.F) {
	f.Add("it's", "x DEFAULT 'y'\n")
	f.Add("\\", "/* ` # ")
	f.Fuzz(func(t *testing.T, preset, text string) {
		definition := func(literal string) string {
			return "CREATE TABLE " + quoteName(text) + " (\n  " + quoteName(text) + " char(9) COMMENT " + quoteString(text) + ",\n" +
				"  `b` char(9) DEFAULT " + literal + " COMMENT " + quoteString(text) + "\n) DEFAULT CHARSET=utf8"
		}
		source := &table{create: definition(quoteString("?" + preset)), columns: []column{{name: "a"}, {name: "b"}}}
		if got := source.editDefaults(func(c column, _ string) string { return c.name }); got != definition("b") {
			t.Errorf("%q became %q", source.create, got)
		}
	})
}
