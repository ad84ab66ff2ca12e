package planner_test

import (
	"testing"

	"github.com/pandabeardb/panda/wire/compat/sqlscript"
)

// TestScripts checks testdata/scripts against the answers recorded from MySQL 5.5.9.
func TestScripts(t *testing.T) { sqlscript.Run(t) }

// TestScriptsOnPartitions expects the same answers from partitioned tables.
func TestScriptsOnPartitions(t *testing.T) { sqlscript.RunPartitioned(t, differentOnPartitions) }

// differentOnPartitions lists the statements whose result differs on partitioned tables. It maps a part of each
// statement's text to the reason.
var differentOnPartitions = map[string]string{
	"SELECT * FROM stock": "a failed UPDATE of a MyISAM table keeps its changes to the rows that it read first, and partitions change that order",
}
