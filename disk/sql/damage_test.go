package sql

import (
	"strings"
	"testing"
)

func TestWhichPanicsEndTheProcess(t *testing.T) {
	for stack, want := range map[string]bool{ // the innermost function first
		"sql/functions.pad sql/execution.Run": false,
		"sql/grammar.(*parser).expr":          false,
		"innodb/page.(*Layout).Parse innodb.(*cursor).Next innodb.(*scan).Next sql.(*Session).run": false,
		"myisam.(*changingCursor).Next datadir.(*marked).Next":                                     false,
		"frm.ReadTable datadir.(*Dir).Definition":                                                  false,
		"buffer.(*File).get innodb.(*scan).Next":                                                   true,
		"sql/mdl.(*Manager).grant sql/mdl.(*Manager).Acquire":                                      true,
		"innodb/mvcc.(*Trx).Lock innodb.(*scan).Next":                                              true,
		"innodb.(*writer).apply innodb.(*Transaction).Commit sql/txn.(*composite).commit":          true,
		"sql/txn.(*composite).commit sql/txn.(*Txn).RunStatement":                                  true,
		"sql/functions.pad sql/txn.(*Txn).RunStatement":                                            false,
		"innodb.(*scan).Next innodb.(*Transaction).Delete":                                         true,
		"myisam.(*store).insert datadir.(*transaction).Insert":                                     true,
	} {
		functions := strings.Fields(stack)
		for i, name := range functions {
			functions[i] = "github.com/pandabeardb/panda/disk/" + name
		}
		if got := damagesStorage(functions); got != want {
			t.Errorf("%s: %v", stack, got)
		}
	}
}
