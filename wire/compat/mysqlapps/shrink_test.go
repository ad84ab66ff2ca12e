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

// shrinkBudget bounds the time that one finding takes to some seconds.
const shrinkBudget = 8000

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
	return compare(last, s.lastOutcome(s.suspect, script, false), want) == s.difference &&
		(s.witness == nil || compare(last, s.lastOutcome(s.witness, script, false), want) == "")
}

// trialCost is what a new database costs, counted in statements.
const trialCost = 20

// shrink reports whether the finding could be reproduced.
func (f *finding) shrink() bool {
	copies := map[*node]*node{} // other findings share the statements
	for i, original := range f.script {
		s := *original
		s.node = s.copy(copies, false)
		f.script[i] = &s
	}
	s := &shrinker{f, shrinkBudget}
	if !s.fails(f.script, 0) {
		return false
	}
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
	return true
}

var objectName = regexp.MustCompile(`\b[tvfp][0-9]+\b`)

// related returns the statements that may concern the objects which the last one uses, and all that name none.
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
	if shorter := related(s.script); s.fails(shorter, trialCost+len(shorter)) {
		s.script = shorter
	}
	for size := len(s.script) / 2; size > 0; size /= 2 {
		for end := len(s.script) - 1; end > 0; end -= size {
			if shorter := slices.Delete(slices.Clone(s.script), max(0, end-size), end); s.fails(shorter, trialCost+len(shorter)) {
				s.script = shorter
			}
		}
	}
}

// simplify removes the optional parts of a statement, and replaces its expressions by their operands.
func (s *shrinker) simplify(step int) {
	cost := trialCost + len(s.script)
	if step == len(s.script)-1 && s.script[step].readOnly {
		cost = 1
	}
	tried := map[any]bool{}
	s.script[step].walk(func(n *node) bool {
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
const rowsShownMax = 12

// String returns a script for the mysql client, with both outcomes in comments.
func (f *finding) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "-- %s differs from %s: %s\n", f.suspect, f.reference, f.difference)
	if len(f.script) > 1 && slices.ContainsFunc(f.script, func(s *statement) bool {
		return strings.Contains(s.String(), "@") || strings.Contains(s.String(), "NOW(") || strings.Contains(s.String(), "CUR")
	}) {
		fmt.Fprintf(&b, "%s;\n", sessionStart)
	}
	for _, s := range f.script {
		if text := s.String(); strings.Contains(text, "; ") {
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
	got, want := f.got, f.want
	show := func(got, want reply) {
		for i, r := range []reply{got, want} {
			lines := r.text
			if len(lines) > rowsShownMax/3 {
				other := []reply{want, got}[i].text
				lines = slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return slices.Contains(other, line) })
				lines = append([]string{fmt.Sprint(len(r.text)-1, " rows, among them")}, lines[:min(len(lines), rowsShownMax/2)]...)
			} else if lines == nil {
				lines = []string{fmt.Sprintf("%d affected, insert id %d", r.affected, r.insertID)}
			}
			fmt.Fprintf(&b, "--   %s: %s\n", []*path{f.suspect, f.reference}[i], strings.ReplaceAll(strings.Join(lines, "  "), "\n", "\n-- "))
		}
	}
	if f.difference != differentState {
		show(got.reply, want.reply)
	}
	for i, query := range stateQueries(last) {
		if got.state[i].digest != want.state[i].digest {
			fmt.Fprintf(&b, "%s;\n", query)
			show(got.state[i], want.state[i])
		}
	}
	return b.String()
}
