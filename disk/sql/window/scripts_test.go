package window_test

import (
	"testing"

	"github.com/pandabeardb/panda/wire/compat/sqlscript"
)

// TestScripts checks testdata/scripts against the answers recorded from MySQL.
func TestScripts(t *testing.T) { sqlscript.Run(t) }
