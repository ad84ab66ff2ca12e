package command

import (
	"slices"
	"strconv"
	"testing"
)

// TestEveryCommandHasProse checks that prose.txt has exactly the sentences that the recorded structure needs.
func TestEveryCommandHasProse(t *testing.T) {
	if have := len(proseByName()); have != len(allFacts) {
		t.Errorf("prose.txt describes %d commands, want %d", have, len(allFacts))
	}
	for _, f := range allFacts {
		p := proseByName()[f.Name]
		doc, _ := docOf(f.Name)
		for name, want := range map[string]string{"summary": p.summary, "complexity": p.complexity, "replaced_by": p.replacedBy} {
			v, recorded := field(doc, name)
			if written := want != "" && want != "-"; recorded != written || recorded && string(v.Text) != want {
				t.Errorf("%s: %s is %q in the reply (present: %t) and %q in prose.txt", f.Name, name, v.Text, recorded, want)
			}
		}
		var notes [][2]string
		history, _ := field(doc, "history")
		for _, v := range history.Values {
			notes = append(notes, [2]string{string(v.Values[0].Text), string(v.Values[1].Text)})
		}
		if !slices.Equal(notes, p.history) {
			t.Errorf("%s: the history is %q in the reply and %q in prose.txt", f.Name, notes, p.history)
		}
		for index := range p.keyNotes {
			if i, err := strconv.Atoi(index); err != nil || i >= len(f.Keys) {
				t.Errorf("%s has no key specification %s", f.Name, index)
			}
		}
	}
}
