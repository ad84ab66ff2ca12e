package variables

import (
	"math"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Change is an assignment that Check has accepted. Apply performs it.
type Change struct {
	index        index
	value        setting
	keyCache     string // empty: the default one
	microseconds uint32 // of timestamp
	isGlobal     bool
	toDefault    bool
}

// Name returns the variable's name. For an alias, it returns the target's name.
func (c *Change) Name() string { return sysVars[aliasTargets[c.index]].name }

// WrittenName is like Name, but does not resolve an alias.
func (c *Change) WrittenName() string { return sysVars[c.index].name }

// Number returns the new value of an integer variable, the position of an enumerated one, or 0 or 1 for a boolean.
func (c *Change) Number() uint64 { return c.value.number }

// Text returns the new value of a string variable.
func (c *Change) Text() string { return c.value.text }

// IsOfNamedKeyCache reports whether the change concerns a key cache other than the default one.
func (c *Change) IsOfNamedKeyCache() bool { return c.keyCache != "" }

// Set executes SET name = v. It is Check followed by Apply.
func (s *Session) Set(name string, scope ast.Scope, v *values.Value) (warnings []*errno.Error, err error) {
	c, warnings, err := s.Check("", name, scope, v)
	if err == nil {
		s.Apply(&c)
	}
	return warnings, err
}

// Check validates SET keyCache.name = v, and changes nothing. keyCache is usually empty, and a nil v means DEFAULT.
// Warnings report an adjusted value, or a deprecated name or value. The caller has checked the privilege to set global
// values.
func (s *Session) Check(keyCache, name string, scope ast.Scope, v *values.Value) (c Change, warnings []*errno.Error, err error) {
	if c.index, err = s.global.lookup(name); err != nil {
		return c, nil, err
	}
	r := s.global.scoped(c.index)
	if c.keyCache, err = r.resolveKeyCache(keyCache); err != nil {
		return c, nil, err
	}
	if r.name == "timestamp" && v != nil && (v.Kind == values.DecimalKind || v.Kind == values.Double && s.global.personality.RoundsFractions()) && scope != ast.ScopeGlobal { // as mysqlbinlog writes it
		micros := uint64(math.Round(min(max(v.Double(), 0), math.MaxUint32) * 1e6))
		c.value.number, c.microseconds = micros/1e6, uint32(micros%1e6)
		return c, nil, nil
	}
	if IsFixedUnder(s.global.personality, r.name) {
		return c, nil, errno.New(errno.IncorrectGlobalLocalVar, r.name, "read only")
	}
	if c.isGlobal, err = r.resolveScope(scope, false); err == nil {
		err = r.checkSettable(c.isGlobal, scope)
	}
	if err == nil && r.name == "event_scheduler" && s.global.Text(r.name) == "DISABLED" {
		err = errno.New(errno.OptionPreventsStatement, "--event-scheduler=DISABLED or --skip-grant-tables")
	}
	if err != nil {
		return c, nil, err
	}
	c.toDefault = v == nil
	switch c.value, warnings, err = s.check(c.index, c.isGlobal, v); {
	case err != nil:
		return c, warnings, err
	case !c.isGlobal && r.flags&sessionReadOnly != 0:
		return c, nil, errno.New(errno.VariableIsReadonly, "SESSION", r.name, "GLOBAL")
	case c.keyCache != "":
		return c, warnings, s.global.keyCaches.checkRoom(&c)
	case c.dropsKeyCache():
		return c, warnings, errno.New(errno.WarnCantDropDefaultKeycache)
	}
	if err := s.global.checkOptimizerSwitch(c.index, c.value); err != nil {
		return c, nil, err
	}
	if warning := s.global.unsupportedWarning(r, c.value); warning != nil && r.flags&newer != 0 {
		return c, nil, warning
	} else if warning != nil {
		warnings = append(warnings, warning)
	}
	if instead, old := deprecatedNames[r.name]; old {
		warnings = append(warnings, deprecationWarning(r.name, instead))
	}
	return c, warnings, nil
}

// Apply performs a change. For a session variable, DEFAULT is the current global value, which the same statement may
// have set.
func (s *Session) Apply(c *Change) {
	switch {
	case c.keyCache != "":
		s.global.keyCaches.set(c)
	case c.isGlobal:
		s.global.set(c.index, c.value)
	default:
		if c.toDefault {
			c.value, _, _ = s.check(c.index, false, nil)
		}
		if s.put(c.index, c.value); c.microseconds != 0 {
			s.Microseconds = c.microseconds
		}
	}
}
