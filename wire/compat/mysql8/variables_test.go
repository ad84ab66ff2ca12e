package mysql8

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// otherwiseSettable lists the variables that SET can change on only one of the servers.
var otherwiseSettable = strings.Fields(`innodb_buffer_pool_size innodb_doublewrite innodb_log_buffer_size innodb_redo_log_capacity
	relay_log_recovery ssl_ca ssl_capath ssl_cert ssl_cipher ssl_key tls_version`)

func variableNames(s *mysqld.Server, scope string) map[string]bool {
	names := map[string]bool{}
	for _, row := range s.Query("SHOW " + scope + " VARIABLES WHERE variable_name NOT LIKE 'panda%'") {
		names[string(row[0])] = true
	}
	return names
}

// Both servers list the same variables, and read and set them in the same scopes.
func TestVariablesHaveTheSameScopes(t *testing.T) {
	p := newPair(t)
	all := variableNames(p.mysql, "SESSION")
	for _, scope := range []string{"GLOBAL", "SESSION"} {
		want, got := variableNames(p.mysql, scope), variableNames(p.panda, scope)
		maps.Copy(all, got)
		for _, name := range slices.Sorted(maps.Keys(all)) {
			if got[name] != want[name] {
				t.Errorf("SHOW %s VARIABLES has %s: panda %t, MySQL %t", scope, name, got[name], want[name])
			}
			p.exec("DO @@" + scope + "." + name)

			set := "SET " + scope + " " + name + " = 0.5e0, GLOBAL max_connections = 'invalid'" // it fails, and changes nothing
			refusesScope := func(s *mysqld.Server) bool {
				return slices.Contains([]string{"error 1228", "error 1229", "error 1238", "error 1621"}, p.answer(s, set, false))
			}
			listed := scope == "GLOBAL" && slices.Contains(otherwiseSettable, name)
			if differs := refusesScope(p.panda) != refusesScope(p.mysql); differs != listed {
				t.Errorf("%s: panda %s, MySQL %s", set, p.answer(p.panda, set, false), p.answer(p.mysql, set, false))
			}
		}
	}
}
