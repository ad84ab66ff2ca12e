package variables

import (
	"testing"

	"github.com/pandabeardb/panda/disk/sql/ast"
)

func TestEveryKindFindsItsCounter(t *testing.T) {
	for _, kind := range ast.AllProperties {
		if kindCounters[kind.Number].ok != (kind.Counter != "") {
			t.Errorf("%s: there is no Com_%s", kind.Name, kind.Counter)
		}
	}
}
