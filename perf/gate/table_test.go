package gate

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
)

// The columns of the table.
const (
	instructions = iota
	ownInstructions
	allocations
	locked
	systemCalls
	sharedWords
	columns
)

var columnNames = [columns]string{"instructions", "own", "allocations", "locked", "syscalls", "shared"}

const (
	// instructionSlack is a fixed allowance for hash collisions, which persist for the life of a process. It matters in
	// the shortest rows.
	instructionSlack   = 20
	instructionPercent = 3
	otherGoPercent     = 10
)

type counts [columns]int

func (c counts) least(other counts) counts {
	for i := range c {
		c[i] = min(c[i], other[i])
	}
	return c
}

// excess describes the figures of c that exceed the limits derived from the committed counts.
func (c counts) excess(committed counts, sameGo bool) (over []string) {
	for column, limit := range committed {
		switch isInstructions := column == instructions || column == ownInstructions; {
		case !sameGo && column == instructions:
			continue
		case !sameGo && isInstructions:
			limit += limit*otherGoPercent/100 + instructionSlack
		case !sameGo:
			limit += (limit*otherGoPercent + 99) / 100
		case isInstructions:
			limit += limit*instructionPercent/100 + instructionSlack
		}
		if c[column] > limit {
			over = append(over, fmt.Sprintf("%s %d, committed %d", columnNames[column], c[column], committed[column]))
		}
	}
	return over
}

// table is testdata/counts.txt.
type table struct {
	toolchain string
	rows      map[string]counts
}

func (t *table) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "# The work of one request, or of one pipeline or batch. `make counts` rewrites this file; doc.go explains it.\ntoolchain %s\n\n", t.toolchain)
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "# row\t%s\n", strings.Join(columnNames[:], "\t"))
	for _, name := range slices.Sorted(maps.Keys(t.rows)) {
		fmt.Fprint(w, name)
		for _, n := range t.rows[name] {
			fmt.Fprint(w, "\t", n)
		}
		fmt.Fprintln(w)
	}
	w.Flush()
	return b.String()
}

func parseTable(text string) (*table, error) {
	t := &table{rows: map[string]counts{}}
	for line := range strings.Lines(text) {
		name, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		var c counts
		switch name {
		case "", "#":
		case "toolchain":
			t.toolchain = rest
		default:
			if _, err := fmt.Sscan(rest, &c[0], &c[1], &c[2], &c[3], &c[4], &c[5]); err != nil {
				return nil, fmt.Errorf("row %s: %w", name, err)
			}
			t.rows[name] = c
		}
	}
	return t, nil
}

func TestLimits(t *testing.T) {
	committed := counts{2000, 1000, 0, 4, 2, 0}
	for _, c := range []struct {
		measured counts
		sameGo   bool
		over     int
	}{
		{counts{2080, 1050, 0, 4, 2, 0}, true, 0},
		{counts{100, 100, 0, 0, 0, 0}, true, 0},
		{counts{2081, 1051, 1, 5, 3, 1}, true, 6},
		{counts{9000, 1120, 0, 5, 3, 0}, false, 0},
		{counts{2000, 1121, 1, 6, 4, 1}, false, 5},
	} {
		if over := c.measured.excess(committed, c.sameGo); len(over) != c.over {
			t.Errorf("%v, same Go %v: %q", c.measured, c.sameGo, over)
		}
	}
	written := &table{"go1.0 v1", map[string]counts{"a/b": committed}}
	if read, err := parseTable(written.String()); err != nil || read.toolchain != written.toolchain || !maps.Equal(read.rows, written.rows) {
		t.Errorf("read %v, %v", read, err)
	}
}
