package support

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// A Class names the list that an option is on.
type Class uint8

const (
	Unlisted Class = iota
	Working
	NoEffect
	Unsupported
)

// A Group is a set of options that share a note.
type Group struct {
	Note string // for working options, their topic; for other options, the reason
	// Names lists the options, separated by white space. An unsupported option may be written name=a|b. The values a
	// and b then describe what panda does anyway, so setting the option to one of them is not reported.
	Names   string
	Refused bool // the server refuses to start instead of logging a warning
}

// Lists are the three lists of one server.
type Lists struct{ Working, NoEffect, Unsupported []Group }

// An Entry is one option on a list.
type Entry struct {
	Name    string
	Class   Class
	Note    string
	Refused bool
	Values  []string // values of an unsupported option that are not reported
}

// Reported says whether setting the option to a value must be reported.
func (e Entry) Reported(value string) bool {
	return e.Class == Unsupported && !slices.ContainsFunc(e.Values, func(v string) bool { return strings.EqualFold(v, value) })
}

func (g Group) entries(class Class) (all []Entry) {
	for field := range strings.FieldsSeq(g.Names) {
		name, values, some := strings.Cut(field, "=")
		e := Entry{Name: name, Class: class, Note: g.Note, Refused: g.Refused}
		if some {
			e.Values = strings.Split(values, "|")
		}
		all = append(all, e)
	}
	return all
}

// Entries returns the options of all three lists.
func (l Lists) Entries() (all []Entry) {
	for i, groups := range [][]Group{l.Working, l.NoEffect, l.Unsupported} {
		for _, g := range groups {
			all = append(all, g.entries(Working+Class(i))...)
		}
	}
	return all
}

// Index returns the entries by name.
func (l Lists) Index() map[string]Entry {
	index := map[string]Entry{}
	for _, e := range l.Entries() {
		index[e.Name] = e
	}
	return index
}

// Join returns the concatenation of two sets of lists.
func (l Lists) Join(more Lists) Lists {
	return Lists{slices.Concat(l.Working, more.Working), slices.Concat(l.NoEffect, more.NoEffect), slices.Concat(l.Unsupported, more.Unsupported)}
}

// Check verifies that the lists hold each of the names once, and nothing else.
func (l Lists) Check(names []string) (err error) {
	times := map[string]int{}
	for _, e := range l.Entries() {
		times[e.Name]++
		if !slices.Contains(names, e.Name) {
			err = errors.Join(err, fmt.Errorf("%s is listed, but is not an option", e.Name))
		}
	}
	for _, name := range names {
		if times[name] != 1 {
			err = errors.Join(err, fmt.Errorf("%s is listed %d times", name, times[name]))
		}
	}
	return err
}

// AppendMarkdown appends one table for each list.
func (l Lists) AppendMarkdown(b []byte) []byte {
	b = appendTable(b, "### Working\n\n| topic | names |\n", l.Working)
	b = appendTable(b, "\n### No visible effect\n\n| why | names |\n", l.NoEffect)
	return appendTable(b, "\n### Not supported\n\n| why | names |\n", l.Unsupported)
}

func appendTable(b []byte, head string, groups []Group) []byte {
	b = append(b, head+"|---|---|\n"...)
	for _, g := range groups {
		var names []string
		for _, e := range g.entries(Unlisted) {
			name := "`" + e.Name + "`"
			if e.Values != nil {
				name += " (except " + strings.Join(e.Values, ", ") + ")"
			}
			names = append(names, name)
		}
		note := g.Note
		if g.Refused {
			note += "; **with this option, the server does not start**"
		}
		b = fmt.Appendf(b, "| %s | %s |\n", note, strings.Join(names, ", "))
	}
	return b
}
