package mysqlapps

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// A shrinker makes a finding's script smaller while its last statement shows the same difference.
type shrinker struct {
	*finding
	budget int // the statements that trials may still run
}

func (f *finding) lastOutcome(p *path, script []*statement, verbose bool) *outcome {
	return &p.run(script, len(script)-1, verbose)[0]
}

func (s *shrinker) fails(script []*statement, cost int) bool {
	if s.budget -= cost; s.budget < 0 {
		return false
	}
	for _, st := range script {
		st.rendered = ""
	}
	last, want := script[len(script)-1], s.lastOutcome(s.reference, script, false)
	got := s.lastOutcome(s.suspect, script, false)
	if compare(last, got, want) != s.difference || got.code != s.got.code || want.code != s.want.code || !s.keepsState(got, want) {
		return false
	}
	for i, text := range s.suspect.applied[:max(len(s.suspect.applied)-1, 0)] { // a smaller definition must have the same meaning on both servers
		if strings.HasPrefix(text, "CREATE") && (s.suspect.replies[i].code == 0) != (s.reference.replies[i].code == 0) {
			return false
		}
	}
	if s.witness == nil {
		return true
	}
	testimony := s.lastOutcome(s.witness, script, false)
	if compare(last, got, testimony) == "" || testimony.code != s.testimony.code {
		return false
	}
	return s.arbiter == nil || compare(last, want, testimony) == "" || compare(last, got, s.lastOutcome(s.arbiter, script, false)) != ""
}

// keepsState reports whether each query of the state that differs also differs in the finding, with the same result codes.
// Otherwise the shrinker could trade the finding for an unrelated one, for example by removing UNLOCK TABLES.
func (s *shrinker) keepsState(got, want *outcome) bool {
	differ := func(a, b reply) bool { return a.code != b.code || a.digest != b.digest }
	for i := range min(len(got.state), len(s.got.state)) {
		a, b, firstA, firstB := got.state[i], want.state[i], s.got.state[i], s.want.state[i]
		if s.difference == differentState && differ(a, b) && (!differ(firstA, firstB) || a.code != firstA.code || b.code != firstB.code) {
			return false
		}
	}
	return true
}

// trialCost returns the cost of running a script in a new database, counted in ordinary statements.
func trialCost(script []*statement) int {
	const databaseCost, statementBytes = 20, 1000
	cost := databaseCost
	for _, s := range script {
		cost += 1 + len(s.String())/statementBytes
	}
	return cost
}

// copyScript returns statements that the shrinker may change. Other findings share the given ones.
func copyScript(script []*statement) (copied []*statement) {
	copies := map[*node]*node{}
	for _, original := range script {
		s := *original
		s.node = s.copy(copies, false)
		copied = append(copied, &s)
	}
	return copied
}

// shrink runs at most `budget` statements. It reports whether the finding could be reproduced.
func (f *finding) shrink(budget int) bool {
	s := &shrinker{f, budget}
	if f.restated != nil && s.fails(f.restated, 0) {
		f.script = f.restated
	} else if !s.fails(f.script, 0) {
		if f.witness = nil; !s.fails(f.script, 0) {
			return false
		}
	}
	f.script = copyScript(f.script)
	if f.script[len(f.script)-1].readOnly {
		s.simplify(len(f.script) - 1)
	}
	for range 2 {
		s.removeStatements()
		for i := len(f.script) - 1; i >= 0; i-- {
			s.simplify(i)
		}
	}
	for _, st := range f.script {
		st.rendered = ""
	}
	f.got, f.want = f.lastOutcome(f.suspect, f.script, true), f.lastOutcome(f.reference, f.script, true)
	if f.witness != nil {
		f.testimony = f.lastOutcome(f.witness, f.script, true)
	}
	return true
}

var objectName = regexp.MustCompile(`\b[tvfp][0-9]+\b`)

// related returns the statements that may affect the objects used by the last statement, and all statements that name
// no object.
func related(script []*statement) []*statement {
	used := objectName.FindAllString(script[len(script)-1].String(), -1)
	keep := make([]bool, len(script))
	for i, s := range slices.Backward(script) {
		names := objectName.FindAllString(s.String(), -1)
		if keep[i] = names == nil || slices.Contains(used, names[0]); keep[i] && strings.HasPrefix(s.String(), "CREATE") {
			used = append(used, names...)
		}
	}
	var kept []*statement
	for i, s := range script {
		if names := objectName.FindString(s.String()); keep[i] || slices.Contains(used, names) {
			kept = append(kept, s)
		}
	}
	return kept
}

func (s *shrinker) removeStatements() {
	if shorter := related(s.script); s.fails(shorter, trialCost(shorter)) {
		s.script = shorter
	}
	isSetting := func(st *statement) bool {
		return st != s.last() && st.String() != createAway && !objectName.MatchString(st.String())
	}
	if shorter := slices.DeleteFunc(slices.Clone(s.script), isSetting); s.fails(shorter, trialCost(shorter)) {
		s.script = shorter
	}
	for size := len(s.script) / 2; size > 0; size /= 2 {
		for end := len(s.script) - 1; end > 0; end -= size {
			if shorter := slices.Delete(slices.Clone(s.script), max(0, end-size), end); s.fails(shorter, trialCost(shorter)) {
				s.script = shorter
			}
		}
	}
}

// simplify removes the optional parts of a statement, and replaces its expressions by their operands.
func (s *shrinker) simplify(step int) {
	cost := trialCost(s.script)
	if step == len(s.script)-1 && s.script[step].readOnly {
		cost = 1
	}
	tried := map[any]bool{}
	s.script[step].walk(func(n *node) bool {
		if s.budget < 0 {
			return false
		}
		s.shortenList(n, cost)
		var group []*node
		if n.optional {
			group = []*node{n}
		} else if n.tag != nil && !tried[n.tag] {
			group, tried[n.tag] = s.tagged(n.tag), true
		}
		if group != nil {
			if setRemoved(group, true); s.fails(s.script, cost) {
				return false
			}
			setRemoved(group, false)
		}
		for replaced := true; replaced; {
			original := *n
			replaced = slices.ContainsFunc(replacements(n), func(simpler *node) bool {
				*n = *simpler
				return s.fails(s.script, cost)
			})
			if !replaced {
				*n = original
			}
		}
		return true
	})
}

// shortenList removes whole stretches of a long list, such as the rows of an INSERT.
func (s *shrinker) shortenList(n *node, cost int) {
	for size := len(n.children) / 2; size > 2 && n.separator != ""; size /= 2 {
		items := slices.DeleteFunc(slices.Clone(n.children), func(item *node) bool { return item.removed || !item.optional })
		for stretch := range slices.Chunk(items, size) {
			setRemoved(stretch, true)
			setRemoved(stretch, s.fails(s.script, cost))
		}
	}
}

func setRemoved(nodes []*node, removed bool) {
	for _, n := range nodes {
		n.removed = removed
	}
}

func (s *shrinker) tagged(tag any) (all []*node) {
	for _, st := range s.script {
		st.walk(func(n *node) bool {
			if n.tag == tag {
				all = append(all, n)
			}
			return true
		})
	}
	return all
}

// replacements returns simpler expressions that may stand for an expression.
func replacements(n *node) (all []*node) {
	if n.class == none || n.children == nil || n.sealed && n.children[0].text != "(" {
		return nil
	}
	all = append(all, &node{text: classes[n.class].common[0], class: n.class})
	if n.class == integer {
		all[0].text = "(0 + 1)" // a number in ORDER BY would be a position
	}
	n.walk(func(operand *node) bool {
		if operand != n && operand.class == n.class {
			all = append(all, operand)
			return false
		}
		return !operand.sealed
	})
	return all
}

// rowsShownMax bounds the lines that are printed of one result.
const rowsShownMax = 5

// String returns a script for the mysql client, with both outcomes in comments.
func (f *finding) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "-- %s differs from %s: %s\n", f.suspect, f.reference, f.difference)
	if len(f.script) > 1 && slices.ContainsFunc(f.script, func(s *statement) bool {
		return strings.Contains(s.String(), "@") || strings.Contains(s.String(), "NOW(") || strings.Contains(s.String(), "CUR")
	}) {
		fmt.Fprintf(&b, "%s;\n", sessionStart)
	}
	l := locator{home: f.suspect.home}
	for _, s := range f.script {
		if text := l.follow(s.String()); strings.Contains(text, "; ") {
			fmt.Fprintf(&b, "DELIMITER //\n%s//\nDELIMITER ;\n", text)
		} else {
			fmt.Fprintf(&b, "%s;\n", text)
		}
	}
	last := f.script[len(f.script)-1]
	if f.suspect.method == prepared {
		var text strings.Builder
		last.write(&text, new([]string))
		fmt.Fprintf(&b, "-- prepared as: %s\n", &text)
	}
	paths, outcomes := []*path{f.suspect, f.reference}, []*outcome{f.got, f.want}
	if f.witness != nil {
		paths, outcomes = append(paths, f.witness), append(outcomes, f.testimony)
	}
	if f.witness != nil && f.arbiter != nil && len(f.script) > 1 {
		paths, outcomes = append(paths, f.arbiter), append(outcomes, f.lastOutcome(f.arbiter, f.script, true))
	}
	show := func(part func(*outcome) reply) {
		for i, o := range outcomes {
			other := outcomes[0]
			if i == 0 {
				other = outcomes[1]
			}
			fmt.Fprintf(&b, "--   %s: %s\n", paths[i], strings.ReplaceAll(part(o).describe(part(other)), "\n", "\n-- "))
		}
	}
	show(func(o *outcome) reply { return o.reply })
	for i, query := range stateQueries(last) {
		if f.got.state[i].digest != f.want.state[i].digest {
			fmt.Fprintf(&b, "%s;\n", l.translate(query))
			show(func(o *outcome) reply { return o.state[i] })
		}
	}
	return b.String()
}

// describe formats a reply as one line. For a long result, it shows only the rows that the other result lacks.
func (r reply) describe(other reply) string {
	switch {
	case r.text == nil:
		return fmt.Sprintf("%d rows, %d affected, insert id %d", r.rows, r.affected, r.insertID)
	case len(r.text) <= rowsShownMax:
		return strings.Join(r.text, "  ")
	}
	own := r.without(other)
	return fmt.Sprint(r.rows, " rows, among them  ", strings.Join(own[:min(len(own), rowsShownMax)], "  "))
}

// without returns the lines of a result that the other result lacks, or contains fewer times.
func (r reply) without(other reply) []string {
	lines := slices.Clone(r.text)
	for _, line := range other.text {
		if i := slices.Index(lines, line); i >= 0 {
			lines = slices.Delete(lines, i, i+1)
		}
	}
	return lines
}
