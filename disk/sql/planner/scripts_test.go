package planner_test

import (
	"testing"

	"github.com/pandabeardb/panda/wire/compat/sqlscript"
)

// TestScripts checks testdata/scripts against the answers recorded from MySQL 5.5.9.
func TestScripts(t *testing.T) { sqlscript.Run(t) }

// TestScriptsOnPartitions expects the same answers from partitioned tables.
func TestScriptsOnPartitions(t *testing.T) { sqlscript.RunPartitioned(t, differentOnPartitions) }

// differentOnPartitions has the statements that get another answer there, by a part of their text, with the reason.
var differentOnPartitions = map[string]string{
	"SELECT * FROM stock": "a failed UPDATE of a MyISAM table has changed the rows that it read first",
}
