package variables

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
)

// CommandCounter returns the Com_ counter of a statement; ok is false if it has none.
func CommandCounter(statement ast.Statement) (c Counter, ok bool) {
	found := kindCounters[ast.PropertiesOf(statement).Number]
	if show, is := statement.(*ast.Show); is {
		found = showCounters[show.What]
	}
	return found.counter, found.ok
}

type optionalCounter struct {
	counter Counter
	ok      bool
}

// kindCounters has the counter of each kind of statement, by its number.
var kindCounters = func() (all []optionalCounter) {
	for _, kind := range ast.AllProperties {
		all = append(all, commandCounterNamed(kind.Counter))
	}
	return all
}()

// showCounters has the counters of SHOW statements, most of which are named like Com_show_table_status.
var showCounters = func() map[ast.ShowKind]optionalCounter {
	irregular := map[ast.ShowKind]string{
		ast.ShowColumns: "fields", ast.ShowCharset: "charsets", ast.ShowCollation: "collations", ast.ShowEngines: "storage_engines",
		ast.ShowMasterLogs: "binlogs", ast.ShowCreateDatabase: "create_db", ast.ShowCreateProcedure: "create_proc",
		ast.ShowCreateFunction: "create_func", ast.ShowCreateView: "create_table",
	}
	all := map[ast.ShowKind]optionalCounter{}
	for what := ast.ShowKind(1); what.String() != ""; what++ {
		all[what] = commandCounterNamed("show_" + cmp.Or(irregular[what], strings.ReplaceAll(what.String(), " ", "_")))
	}
	return all
}()

func commandCounterNamed(name string) optionalCounter {
	at := slices.Index(counterNames[:], "Com_"+name)
	return optionalCounter{Counter(at), at >= 0}
}
