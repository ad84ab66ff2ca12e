package mysqlhistory

import (
	"flag"
	"fmt"
	"regexp"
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

// A schedule is one interleaving of the steps of all sessions. A step is skipped if its session is waiting.
type schedule []step

// TestSchedules plays random schedules on MySQL and panda in lockstep, and compares results, waits and final tables.
func TestSchedules(t *testing.T) {
	t.Parallel()
	seed := testenv.PinnedSeed(t, 38303875)
	for i, logged := range []bool{false, true} {
		t.Run(map[bool]string{false: "plain", true: "logged"}[logged], func(t *testing.T) {
			t.Parallel()
			var options []string
			if logged {
				options = withBinaryLog
			}
			c := &comparison{stages: startPair(t, options...), verdicts: map[verdict]int{}}
			for n := 0; n < testenv.Scale(2, 300) && c.failures < failuresMax; n++ {
				if *onlySchema < 0 || *onlySchema == n {
					c.playSchema(t, newGenerator(seed, uint64(2*n+i)), n, logged)
				}
			}
			t.Logf("%d steps, %d with a wait; plays: %v", c.steps, c.waits, c.verdicts)
		})
	}
}

// A comparison plays schedules on a pair of servers.
type comparison struct {
	stages   pair
	schema   *schema
	settings string // of each session

	opensTablesEarly bool // see openTables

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
	// In a session that has never set @loading, a trigger of MySQL 8.4 can see the value that another session had.
	c.schema, c.settings = g.schema, "use d; set @loading = null, binlog_format = "+format
	c.stages.both(func(_ int, s *stage) {
		s.disconnect()
		s.must(g.create())
		s.connect(c.settings)
	})
	for range schedulesPerSchema {
		if failure := c.playSchedule(g.newSchedule(), true); failure != "" {
			c.failures++
			t.Errorf("schema %d: %s", number, failure)
			return // the other schedules would find the same fault in this schema's programs
		}
	}
}

// playSchedule plays all steps, with new tables after each harmless difference, and describes the first failure. If
// `reorder` is set and panda has waited differently in a play, that play's statements are also compared in their order
// of completion.
func (c *comparison) playSchedule(steps schedule, reorder bool) (failure string) {
	for len(steps) > 0 && failure == "" {
		v, played := c.judge(steps)
		if v.fails() && c.onlyMySQLVaries(steps, played) {
			v = mysqlVaries
		}
		c.steps, c.waits = c.steps+played.compared, c.waits+played.count(0, waits)
		if c.verdicts[v]++; v.fails() || *strict != "" && strings.Contains(string(v), *strict) {
			return fmt.Sprintf("%s\n%s", v, c.script(c.shrink(steps, played, v)))
		}
		if reorder && v != same && played.count(1, waits)+played.count(1, deadlock) > 0 {
			failure = c.playSchedule(played.completionOrder(), false)
		}
		steps = played.rest
	}
	return failure
}

// onlyMySQLVaries replays a failed play, and reports whether it now passes although panda's answers are unchanged.
// MySQL's locks depend on when it purges deleted rows, and the ids of 8.4 on when it opens tables. An intermittent
// failure still counts if panda's answers vary too.
func (c *comparison) onlyMySQLVaries(steps schedule, failed *play) bool {
	c.opensTablesEarly = true
	defer func() { c.opensTablesEarly = false }()
	for range replays - 1 {
		v, again := c.judge(steps)
		if n := failed.compared; !v.fails() && again.compared >= n && slices.Equal(again.outcomes[1][:n], failed.outcomes[1][:n]) &&
			(!slices.Equal(again.outcomes[0][:n], failed.outcomes[0][:n]) || slices.Equal(again.tables[1], failed.tables[1])) {
			return true
		}
	}
	return false
}

// The pattern `overwrites` matches the statements that may overwrite a row with its current values, and captures their
// table.
var overwrites = regexp.MustCompile(`^(?:update|replace into|insert into) v?(t\d)`)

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
		if target := overwrites.FindStringSubmatch(s.text); target != nil && g.oneIn(3) { // another client makes the same change, and reads it
			other := (s.session + 1) % sessions
			steps = append(steps, step{s.session, "commit"}, step{other, s.text}, step{other, "select * from " + target[1] + " use index () order by 1, 2, 3, 4, 5"})
		}
	}
	return steps
}

// shrink removes every step that the verdict does not depend on, and returns the last play that had this verdict.
func (c *comparison) shrink(steps schedule, played *play, want verdict) *play {
	for size := len(steps) / 2; size > 0; size /= 2 {
		for end := len(steps); end >= size; end -= size {
			shorter := slices.Delete(slices.Clone(steps), end-size, end)
			if v, p := c.judge(shorter); v == want && !(v.fails() && c.onlyMySQLVaries(shorter, p)) {
				steps, played = shorter, p
			}
		}
	}
	return played
}

// script prints a play with its outcomes, after the definitions that it can reach.
func (c *comparison) script(played *play) string {
	var body strings.Builder
	last := len(played.steps)
	for last > 0 && played.steps[last-1].text == "commit" {
		last--
	}
	for i, s := range played.steps {
		want, have := played.outcomes[0][i], played.outcomes[1][i]
		if i >= last && want == have && strings.Count(want.String(), ";") == 0 { // a final commit without consequences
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

// definitionsFor returns the definitions that a text refers to, directly or through a foreign key.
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
