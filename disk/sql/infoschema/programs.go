package infoschema

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

func either[T any](condition bool, yes, no T) T {
	if condition {
		return yes
	}
	return no
}

// parameterCells is typeCells for a routine. In the data dictionary, each of its types with a precision has a scale.
func (w *filler) parameterCells(c *disk.Column) []any {
	const precision, scale = 3, 4
	cells := w.typeCells(c)
	if cells[precision] != nil && cells[scale] == nil && w.personality.HasDictionaryCatalog() {
		cells[scale] = 0
	}
	return cells
}

func fillRoutines(w *filler) error {
	for _, r := range w.server.Routines() {
		if w.schema != "" && !strings.EqualFold(w.schema, r.Schema) || w.name != "" && !strings.EqualFold(w.name, r.Name) {
			continue
		}
		returns := []any{"", null, null, null, null, null, null, null}
		if r.Returns != nil {
			returns = w.parameterCells(r.Returns)
		}
		data := r.Data
		if data == "" {
			data = "CONTAINS SQL"
		}
		language := null
		if w.isDictionary() {
			language = "SQL"
		}
		var body any = r.Body
		if r.BodyHidden {
			body = null
		}
		cells := append([]any{r.Name, catalogName, r.Schema, r.Name, r.Kind}, returns...)
		err := w.addRow(append(cells, "SQL", body, null, language, "SQL", either(r.Deterministic, "YES", "NO"), data, null,
			either(r.Security == "INVOKER", "INVOKER", "DEFINER"), r.Created, r.Modified, r.Mode, r.Comment, r.Definer, r.Client, r.Connection, r.Database, datetimePrecision(r.Returns))...)
		if err != nil {
			return err
		}
	}
	return nil
}

// fillParameters lists the parameters of routines, preceded by a function's return value.
func fillParameters(w *filler) error {
	for _, r := range w.server.Routines() {
		if w.schema != "" && !strings.EqualFold(w.schema, r.Schema) || w.name != "" && !strings.EqualFold(w.name, r.Name) {
			continue
		}
		add := func(position int, mode, name any, c *disk.Column) error {
			cells := append([]any{catalogName, r.Schema, r.Name, position, mode, name}, w.parameterCells(c)...)
			return w.addRow(append(cells, r.Kind, datetimePrecision(c))...)
		}
		if r.Returns != nil {
			if err := add(0, null, null, r.Returns); err != nil {
				return err
			}
		}
		for i, p := range r.Parameters {
			if err := add(i+1, p.Mode, p.Name, p.Column); err != nil {
				return err
			}
		}
	}
	return nil
}

func fillTriggers(w *filler) error {
	return w.eachTable(func(s *planner.Source) error {
		if s.View != nil || s.Schema == Schema {
			return nil
		}
		all, err := w.server.Triggers(s)
		slices.SortStableFunc(all, func(a, b Trigger) int { // in storage order: INSERT, UPDATE, DELETE; then BEFORE, AFTER
			return cmp.Or(cmp.Compare(strings.Index("IUD", a.Event[:1]), strings.Index("IUD", b.Event[:1])), -cmp.Compare(a.Timing, b.Timing))
		})
		order := map[string]int{}
		for i := 0; i < len(all) && err == nil; i++ {
			t := &all[i]
			if w.isDictionary() {
				order[t.Timing+t.Event]++
			}
			err = w.addRow(catalogName, s.Schema, t.Name, t.Event, catalogName, s.Schema, s.Name, order[t.Timing+t.Event], null, t.Body, "ROW", t.Timing, null, null, "OLD", "NEW", null,
				t.Mode, t.Definer, t.Client, t.Connection, t.Database)
		}
		return err
	})
}

func fillEvents(w *filler) error {
	orNull := func(t time.Time) any {
		if t.IsZero() {
			return nil
		}
		return t
	}
	for _, e := range w.server.Events() {
		if w.schema != "" && !strings.EqualFold(w.schema, e.Schema) || w.name != "" && !strings.EqualFold(w.name, e.Name) {
			continue
		}
		if e.Status == "SLAVESIDE_DISABLED" && w.isDictionary() {
			e.Status = "REPLICA_SIDE_DISABLED"
		}
		kind, every, unit := "ONE TIME", null, null
		if e.Every != "" {
			kind, every, unit = "RECURRING", e.Every, e.Unit
		}
		err := w.addRow(catalogName, e.Schema, e.Name, e.Definer, e.Zone, "SQL", e.Body, kind, orNull(e.At), every, unit, e.Mode, orNull(e.Starts), orNull(e.Ends),
			e.Status, either(e.Preserve, "PRESERVE", "NOT PRESERVE"), e.Created, e.Modified, orNull(e.Executed), e.Comment, e.Origin, e.Client, e.Connection, e.Database)
		if err != nil {
			return err
		}
	}
	return nil
}

func fillProfiling(w *filler) error {
	for _, p := range w.server.Profiles() {
		for i, s := range p.Stages {
			if err := w.addRow(p.ID, i+2, s.State, s.Duration); err != nil {
				return err
			}
		}
	}
	return nil
}

// addGrants fills one of the four privilege tables, which differ only in the columns that name the object.
func (w *filler) addGrants(kind string) error {
	for _, g := range w.server.Grants(kind) {
		if w.schema != "" && !strings.EqualFold(w.schema, g.On[0]) || w.name != "" && !strings.EqualFold(w.name, g.On[1]) {
			continue
		}
		cells := []any{g.Grantee, catalogName}
		for _, name := range g.On {
			cells = append(cells, name)
		}
		if err := w.addRow(append(cells, g.Privilege, either(g.Grantable, "YES", "NO"))...); err != nil {
			return err
		}
	}
	return nil
}
