package sqlbench

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const buildRows, createdTables = 300_000, 2000

const buildColumns = " (id INT PRIMARY KEY, k INT, c CHAR(180), KEY (k))"

// generateRows returns the same rows as a file for LOAD DATA, and as the statements of a dump.
func generateRows() (file string, inserts []string) {
	r := rand.New(rand.NewPCG(1, 1))
	var lines strings.Builder
	var rows []string
	for id := range buildRows {
		k, c := r.IntN(buildRows), strings.Repeat(fmt.Sprintf("%019d-", r.Int64()), 9)
		fmt.Fprintf(&lines, "%d\t%d\t%s\n", id, k, c)
		rows = append(rows, fmt.Sprintf("(%d,%d,'%s')", id, k, c))
	}
	for some := range slices.Chunk(rows, 5000) { // a megabyte each
		inserts = append(inserts, "INSERT INTO d.restored VALUES "+strings.Join(some, ","))
	}
	return lines.String(), inserts
}

// TestDump compares the processor time of loading a dump, for each row, with that of all originals.
func TestDump(t *testing.T) {
	testenv.BenchOnly(t)
	_, inserts := generateRows()
	withAndWithoutLog(t, func(t *testing.T, all contestants) {
		all.compare(t, "dump", *rounds, buildRows, func(s *mysqld.Server, round int) {
			s.Must("CREATE DATABASE d")
			s.Must("CREATE TABLE d.restored" + buildColumns)
			for _, statement := range inserts {
				s.Must("%s", statement)
			}
			s.Must("DROP DATABASE d")
		}).wantCost(0.7)
	})
}

// TestBuilds reports the processor time of loading a table, of adding indexes, and of creating and dropping many tables.
// Both servers have a file for each table, and otherwise their default settings.
func TestBuilds(t *testing.T) {
	testenv.BenchOnly(t)
	lines, inserts := generateRows()
	file := filepath.Join(t.TempDir(), "rows")
	if err := os.WriteFile(file, []byte(lines), 0o644); err != nil {
		t.Fatal(err)
	}
	var creates []string
	for i := range createdTables {
		creates = append(creates, fmt.Sprintf("CREATE TABLE d.t%d (id INT PRIMARY KEY, name VARCHAR(20), KEY (name))", i))
	}
	steps := []struct {
		name       string
		statements []string
		goal       float64
	}{
		{"LOAD DATA", []string{"CREATE DATABASE d", "CREATE TABLE d.loaded" + buildColumns, "LOAD DATA INFILE '" + file + "' INTO TABLE d.loaded"}, 0.8},
		{"ADD INDEX, integer", []string{"ALTER TABLE d.loaded DROP KEY k", "ALTER TABLE d.loaded ADD KEY (k)"}, 0.8},
		{"ADD INDEX, text", []string{"ALTER TABLE d.loaded ADD KEY (c)", "ALTER TABLE d.loaded DROP KEY c"}, 0.8},
		{"ADD COLUMN", []string{"ALTER TABLE d.loaded ADD n INT"}, 0.8},
		{"multi-row INSERT", append([]string{"CREATE TABLE d.restored" + buildColumns}, inserts...), 0.7},
		{"CREATE TABLE", creates, 1},
		{"DROP DATABASE", []string{"DROP DATABASE d"}, 1},
	}
	settings := []string{"--innodb-buffer-pool-size=128M", "--innodb-file-per-table"}
	ours, theirs := mysqld.StartPanda(t, t.TempDir(), settings...), mysqld.Start(t, mysqld.NewDir(t), settings...)
	ratios := make([][]float64, len(steps))
	for range *rounds {
		for i, step := range steps {
			measure := func(s *mysqld.Server) float64 {
				return mysqld.Spent(t, s.Pid(), func() {
					for _, statement := range step.statements {
						s.Must("%s", statement)
					}
				}).Seconds()
			}
			a, b := measure(ours), measure(theirs)
			t.Logf("%-20s %.2f s, MySQL %.2f s", step.name, a, b)
			ratios[i] = append(ratios[i], a/b)
		}
	}
	for i, step := range steps {
		t.Logf("%-20s %.2f (%.2f-%.2f), wanted %.1f", step.name, median(ratios[i]), slices.Min(ratios[i]), slices.Max(ratios[i]), step.goal)
	}
}
