package mysqlhistory

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

var (
	strict     = flag.String("strict", "", "TestSchedules also fails for the harmless verdicts that contain this text")
	onlySchema = flag.Int("schema", -1, "TestSchedules plays only the schedules of the schema with this number")
)

const (
	schedulesPerSchema = 12
	stepsPerSchedule   = 24
	failuresMax        = 8 // each takes a while to shrink
)

// A schedule is the steps of all sessions in one order. The step of a session that waits is left out.
type schedule []step

// TestSchedules plays random schedules on MySQL and panda in lockstep, and compares results, waits and final tables.
func TestSchedules(t *testing.T) {
	t.Parallel()
	seed := testenv.Seed(t)
	for i, logged := range []bool{false, true} {
		t.Run(map[bool]string{false: "plain", true: "logged"}[logged], func(t *testing.T) {
			var options []string
			if logged {
				options = withBinaryLog
			}
			c := &comparison{stages: startPair(t, options...), verdicts: map[verdict]int{}}
			for n := 0; n < testenv.Scale(7, 300) && c.failures < failuresMax; n++ {
				if *onlySchema < 0 || *onlySchema == n {
					c.playSchema(t, newGenerator(seed, uint64(2*n+i)), n, logged)
				}
			}
			t.Logf("%d steps, %d with a wait; schedules: %v", c.steps, c.waits, c.verdicts)
		})
	}
}

// A comparison plays schedules on a pair of servers.
type comparison struct {
	stages   pair
	schema   *schema
	settings string // of each session

	verdicts               map[verdict]int
	steps, waits, failures int
}

func (c *comparison) playSchema(t *testing.T, g *generator, number int, logged bool) {
	format := "row"
	if logged && g.oneIn(2) {
		format = "mixed"
	}
	g.compared, g.mixesEngines, g.selectsCall = true, g.oneIn(4), format == "row"
	g.newSchema()
	c.schema, c.settings = g.schema, "use d; set binlog_format = "+format
	c.stages.both(func(_ int, s *stage) {
		s.disconnect()
		s.must(g.create())
		s.connect(c.settings)
	})
	for range schedulesPerSchema {
		steps := g.newSchedule()
		v, played := c.judge(steps)
		c.steps, c.waits = c.steps+len(played.steps), c.waits+played.waitCount()
		if c.verdicts[v]++; (v.fails() || *strict != "" && strings.Contains(string(v), *strict)) && c.reproduces(steps, v) {
			c.failures++
			t.Errorf("schema %d: %s\n%s", number, v, c.script(c.shrink(steps, v)))
			return // the other schedules would find the same in its programs
		}
	}
}

func (g *generator) newSchedule() (steps schedule) {
	sessions := 2 + g.IntN(2)
	for i := range sessions {
		steps = append(steps, step{i, setLevel + pick(g, append(levels, levels[1], levels[2], levels[2])...)})
		if begin := pick(g, "begin", "begin", "start transaction with consistent snapshot", "set autocommit = 0", ""); begin != "" {
			steps = append(steps, step{i, begin})
		}
	}
	focus := slices.Clone(g.tables)
	g.Shuffle(len(focus), func(i, j int) { focus[i], focus[j] = focus[j], focus[i] })
	focus = focus[:1+g.IntN(len(focus))]
	for range stepsPerSchedule {
		s := step{g.IntN(sessions), g.statement(focus)}
		if g.oneIn(4) {
			s.text = g.control()
		}
		steps = append(steps, s)
	}
	return steps
}

func (c *comparison) reproduces(steps schedule, want verdict) bool {
	for range replays - 1 {
		if v, _ := c.judge(steps); v != want {
			return false
		}
	}
	return true
}

// shrink removes all steps without which the verdict stays the same.
func (c *comparison) shrink(steps schedule, want verdict) schedule {
	for size := len(steps) / 2; size > 0; size /= 2 {
		for end := len(steps); end >= size; end -= size {
			shorter := slices.Delete(slices.Clone(steps), end-size, end)
			if v, _ := c.judge(shorter); v == want && c.reproduces(shorter, want) {
				steps = shorter
			}
		}
	}
	return steps
}

// script prints a schedule with its outcomes, after the definitions that it can reach.
func (c *comparison) script(steps schedule) string {
	_, played := c.judge(steps)
	var body strings.Builder
	for i, s := range played.steps {
		want, have := played.outcomes[0][i], played.outcomes[1][i]
		if i >= len(steps) && want == have && strings.Count(want.String(), ";") == 0 { // a final commit without consequences
			continue
		}
		if fmt.Fprintf(&body, "%v\n", s); want == have {
			fmt.Fprintf(&body, "   -- %v\n", want)
		} else {
			fmt.Fprintf(&body, "   -- MySQL: %v\n   -- panda: %v\n", want, have)
		}
	}
	used := c.schema.definitionsFor(body.String())
	for i, want := range played.tables[0] {
		if have := played.tables[1][i]; have != want {
			fmt.Fprintf(&body, "-- MySQL: t%d %s\n-- panda: t%[1]d %[3]s\n", i, want, have)
		}
	}
	return fmt.Sprintf("%s;\n%s;\n-- each session: %s\n%s", strings.Join(used, ";\n"), c.schema.loadOf(used), c.settings, &body)
}

func (o outcome) String() string {
	var parts []string
	for i, result := range o {
		if result != "" {
			parts = append(parts, fmt.Sprintf("%c %s", 'A'+i, result))
		}
	}
	return strings.Join(parts, "; ")
}

// definitionsFor returns the definitions that a text leads to, directly or through a foreign key.
func (s *schema) definitionsFor(text string) []string {
	isUsed := func(definition string) bool {
		words := strings.FieldsFunc(definition, func(r rune) bool { return r == ' ' || r == '(' || r == '_' })
		return strings.Contains(text, words[2]) || words[1] == "table" && strings.Contains(definition, "foreign key")
	}
	for range s.definitions {
		for _, d := range s.definitions {
			if isUsed(d) && !strings.Contains(text, d) {
				text += d
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(s.definitions), func(d string) bool { return !isUsed(d) })
}
