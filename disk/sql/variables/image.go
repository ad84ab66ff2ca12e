package variables

import (
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/internal/varbin"
)

// In a cluster, a session's variables follow it from server to server, and all servers share the values of SET GLOBAL.

// inImage reports whether AppendImage covers a variable.
func inImage(i index) bool {
	return sysVars[i].flags&(hasSession|readOnly) == hasSession && aliasTargets[i] == i && getters[i] == nil
}

// Version changes whenever AppendImage might give another result.
func (s *Session) Version() uint64 { return s.version }

// AppendImage appends the session's values that differ from the compiled defaults, whether the session set them or
// inherited them from the global values. It omits the values that AppendStatementFields appends.
func (s *Session) AppendImage(dst []byte) []byte {
	dst = varbin.AppendUints(varbin.AppendFlags(dst, s.BigSelects), uint64(s.schemaCollation))
	for i := range index(len(sysVars)) {
		if !inImage(i) {
			continue
		}
		if value := s.get(i); value != defaultSettings[i] {
			dst = Assignment{name: sysVars[i].name, value: value}.AppendEncoded(dst)
		}
	}
	return dst
}

// ImportImage gives the session the values that AppendImage encoded. It ignores variables that this release lacks.
func (s *Session) ImportImage(r *varbin.Reader) {
	var bigSelects bool
	r.Flags(&bigSelects)
	s.schemaCollation = uint16(r.Uint())
	want := slices.Clone(defaultSettings)
	for r.More() {
		a := DecodeAssignment(r)
		if i, known := indexes[a.name]; known {
			if want[i] = a.value; !s.global.canHold(i, a.value) {
				r.Fail()
			}
		}
	}
	if r.Err() != nil {
		return
	}
	for i := range index(len(sysVars)) {
		if inImage(i) && s.get(i) != want[i] {
			s.put(i, replacing(i, want[i]))
		}
	}
	s.BigSelects = bigSelects
}

// canHold reports whether this server has the member of an enumeration, or the time zone, that a decoded value names.
func (g *Global) canHold(i index, value setting) (ok bool) {
	switch k := g.kindOf(i).(type) {
	case enumKind:
		return value.number < uint64(len(k))
	case timeZoneKind:
		_, _, ok = values.ParseTimeZone(value.text)
		return ok
	}
	return true
}

// AppendStatementFields appends the variables that statements change without SET.
func (s *Session) AppendStatementFields(dst []byte) []byte {
	dst = varbin.AppendUints(dst, s.LastInsertID, s.InsertID, s.Timestamp, s.ThreadID, s.Seeds[0], s.Seeds[1], s.ErrorCount, s.WarningCount)
	return varbin.AppendFlags(dst, s.OneShot)
}

// ImportStatementFields reads what AppendStatementFields wrote.
func (s *Session) ImportStatementFields(r *varbin.Reader) {
	for _, field := range [...]*uint64{&s.LastInsertID, &s.InsertID, &s.Timestamp, &s.ThreadID, &s.Seeds[0], &s.Seeds[1], &s.ErrorCount, &s.WarningCount} {
		*field = r.Uint()
	}
	r.Flags(&s.OneShot)
}

// The function `replacing` returns a setting that, passed to mergeSetting, yields the given value regardless of the old
// one.
func replacing(i index, value setting) setting {
	if _, merges := sysVars[i].kind.(flagSetKind); merges {
		value.number |= ^value.number << offFlagsShift
	} else if _, merges := sysVars[i].kind.(readOnlyKind); merges && value.number != 0 {
		value.text = cmp.Or(value.text, "OFF")
	}
	return value
}

// An Assignment is a variable with a value that has been checked. Assignments can be compared.
type Assignment struct {
	name  string
	value setting
}

// Name returns the variable's name, which is never an alias.
func (a Assignment) Name() string { return a.name }

// AppendEncoded appends the assignment for DecodeAssignment.
func (a Assignment) AppendEncoded(dst []byte) []byte {
	return varbin.AppendBytes(varbin.AppendUints(varbin.AppendBytes(dst, a.name), a.value.number), a.value.text)
}

// DecodeAssignment reads an assignment.
func DecodeAssignment(r *varbin.Reader) (a Assignment) {
	r.Text(&a.name)
	a.value.number = r.Uint()
	r.Text(&a.value.text)
	return a
}

// Assignment returns the global value of a variable that exists.
func (g *Global) Assignment(name string) Assignment {
	i, _ := lookupIndex(name)
	return Assignment{sysVars[aliasTargets[i]].name, g.get(i)}
}

// Assign sets a global value, unless the variable has it already. It returns false if this server lacks the variable or
// the value, such as a time zone.
func (g *Global) Assign(a Assignment) bool {
	i, known := indexes[a.name]
	if known && g.get(i) == a.value {
		return true
	}
	if known = known && g.canHold(i, a.value); known {
		g.set(i, replacing(i, a.value))
	}
	return known
}

// AssignDefault does what SET GLOBAL name = DEFAULT does.
func (g *Global) AssignDefault(name string) {
	g.Assign(Assignment{name, g.defaults[indexes[name]]})
}
