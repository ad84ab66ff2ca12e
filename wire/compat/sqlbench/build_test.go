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

// TestBuilds reports the processor time of loading a table, of adding indexes, and of creating and dropping many tables.
// Both servers have a file for each table, and otherwise their default settings.
func TestBuilds(t *testing.T) {
	testenv.BenchOnly(t)
	file, r := filepath.Join(t.TempDir(), "rows"), rand.New(rand.NewPCG(1, 1))
	var lines strings.Builder
	var rows, inserts, creates []string
	for id := range buildRows {
		k, c := r.IntN(buildRows), strings.Repeat(fmt.Sprintf("%019d-", r.Int64()), 9)
		fmt.Fprintf(&lines, "%d\t%d\t%s\n", id, k, c)
		rows = append(rows, fmt.Sprintf("(%d,%d,'%s')", id, k, c))
	}
	if err := os.WriteFile(file, []byte(lines.String()), 0o644); err != nil {
		t.Fatal(err)
	}
	for some := range slices.Chunk(rows, 5000) { // a megabyte each, as in a dump
		inserts = append(inserts, "INSERT INTO d.restored VALUES "+strings.Join(some, ","))
	}
	for i := range createdTables {
		creates = append(creates, fmt.Sprintf("CREATE TABLE d.t%d (id INT PRIMARY KEY, name VARCHAR(20), KEY (name))", i))
	}
	const columns = " (id INT PRIMARY KEY, k INT, c CHAR(180), KEY (k))"
	steps := []struct {
		name       string
		statements []string
		goal       float64
	}{
		{"LOAD DATA", []string{"CREATE DATABASE d", "CREATE TABLE d.loaded" + columns, "LOAD DATA INFILE '" + file + "' INTO TABLE d.loaded"}, 0.8},
		{"ADD INDEX, integer", []string{"ALTER TABLE d.loaded DROP KEY k", "ALTER TABLE d.loaded ADD KEY (k)"}, 0.8},
		{"ADD INDEX, text", []string{"ALTER TABLE d.loaded ADD KEY (c)", "ALTER TABLE d.loaded DROP KEY c"}, 0.8},
		{"ADD COLUMN", []string{"ALTER TABLE d.loaded ADD n INT"}, 0.8},
		{"multi-row INSERT", append([]string{"CREATE TABLE d.restored" + columns}, inserts...), 0.8},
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
