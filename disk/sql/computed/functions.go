package computed

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
)

// A Dependence says what a function's result depends on, besides its arguments.
type Dependence uint8

const (
	OnArguments Dependence = iota
	OnClock                // the statement's start time
	OnSession              // the connection, or chance: another server gets another result
	OnServer               // locks, files or earlier statements
)

var dependences = func() map[string]Dependence {
	all := map[string]Dependence{}
	for on, names := range map[Dependence]string{
		OnClock:   `curdate current_date current_time current_timestamp curtime localtime localtimestamp now utc_date utc_time utc_timestamp`,
		OnSession: `connection_id current_user database rand random_bytes schema session_user sysdate system_user user uuid uuid_short`,
		OnServer: `benchmark current_role des_decrypt des_encrypt encrypt found_rows get_lock is_free_lock is_used_lock last_insert_id load_file
			master_pos_wait password release_all_locks release_lock row_count sleep source_pos_wait version wait_for_executed_gtid_set`,
	} {
		for name := range strings.FieldsSeq(names) {
			all[name] = on
		}
	}
	return all
}()

// DependenceOf classifies a call of a built-in function.
func DependenceOf(c *ast.Call) Dependence {
	if c.Name == "unix_timestamp" && len(c.Args) == 0 {
		return OnClock
	}
	return dependences[c.Name]
}

// IsRepeatable reports whether a server that replays a logged statement computes the same value.
func IsRepeatable(e ast.Expr) bool {
	return !ast.Find(e, func(c *ast.Call) bool { return DependenceOf(c) > OnClock })
}

var functionsOfSettings = []string{"date_format", "dayname", "from_unixtime", "monthname", "unix_timestamp"}

// UsesSettings reports whether a session variable may change an expression's value in a query.
func UsesSettings(e ast.Expr) bool {
	return ast.Find(e, func(b *ast.Binary) bool { return b.Op == ast.OpDivide }) ||
		ast.Find(e, func(c *ast.Call) bool {
			return slices.Contains(functionsOfSettings, c.Name) || c.Name == "extract" && c.Unit == ast.UnitWeek
		})
}
