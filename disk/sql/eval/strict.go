package eval

import (
	"cmp"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// Strictly runs the callback. In strict mode, its first warning about a value becomes its error.
func (s *Session) Strictly(do func() error) error {
	if s.Mode&(ModeStrictAllTables|ModeStrictTransTables) == 0 {
		return do()
	}
	var refused *errno.Error
	warn := s.Warn
	defer func() { s.Warn = warn }()
	s.Warn = func(level string, e *errno.Error) {
		if errno.FailsInStrictMode(level, e, s.Personality.RejectsInvalidValues()) {
			refused = cmp.Or(refused, e)
		} else if warn != nil {
			warn(level, e)
		}
	}
	if err := do(); err != nil || refused == nil {
		return err
	}
	return refused
}

// Strict returns an expression that is evaluated under Session.Strictly.
func Strict(e Expression) Expression { return &strict{e} }

type strict struct{ Expression }

func (s *strict) Operands() []Expression   { return []Expression{s.Expression} }
func (s *strict) Print(b *strings.Builder) { Print(b, s.Expression) }

func (s *strict) Eval(ctx *Context) (v values.Value) {
	err := ctx.Session.Strictly(func() error {
		v = s.Expression.Eval(ctx)
		return nil
	})
	if err != nil {
		ctx.Fail(err)
	}
	return v
}

var _ Wrapper = (*strict)(nil)
