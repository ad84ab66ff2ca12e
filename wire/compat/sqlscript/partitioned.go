package sqlscript

import (
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

var createsTable = regexp.MustCompile(`^CREATE TABLE (\w+) ?\((\w+) (?:TINY|SMALL|BIG)?INT`)

// RunPartitioned is like Run, but partitions tables by ranges of their first column, if that column is an integer and
// the table's keys allow it. It does not compare plans or metadata. It also skips the comparison for statements that
// contain a key of the map `different`.
func RunPartitioned(t *testing.T, different map[string]string) {
	if *Rewrite {
		return
	}
	files, _ := filepath.Glob("testdata/scripts/*.txt")
	socket, partitioned := StartServer(t), 0
	adapt := func(c *mysqld.Conn, s *step, answer string) bool {
		if m := createsTable.FindStringSubmatch(s.statement); m != nil && !strings.HasPrefix(answer, "error") && !strings.Contains(s.statement, "PARTITION") {
			const bounds = "(PARTITION low VALUES LESS THAN (2), PARTITION middle VALUES LESS THAN (4), PARTITION high VALUES LESS THAN MAXVALUE)"
			if c.Each(fmt.Sprintf("ALTER TABLE %s PARTITION BY RANGE (%s) %s", m[1], m[2], bounds), nil) == nil {
				partitioned++
			}
		}
		return s.prefix != "plan" && s.prefix != "columns" && !strings.HasPrefix(s.statement, "SHOW CREATE TABLE") &&
			!slices.ContainsFunc(slices.Collect(maps.Keys(different)), func(part string) bool { return strings.Contains(s.statement, part) })
	}
	for _, file := range slices.DeleteFunc(files, isFor84) {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) { runAdapted(t, socket, file, adapt) })
	}
	if partitioned == 0 {
		t.Error("no table was partitioned")
	}
}
