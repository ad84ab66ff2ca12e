package sql

import (
	"slices"

	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

const (
	routineDepthMax      = 512 // nested routine calls
	subStatementDepthMax = 64  // nested functions and triggers
)

// A callStack describes the stored programs that a session is running.
type callStack struct {
	routines          []*programs.Routine                // procedures and functions, the innermost last
	subStatementDepth int                                // number of active functions and triggers
	locals            *programs.Locals                   // variables of the innermost program; nil outside programs
	warn              func(level string, e *errno.Error) // Session.warn, which a calling statement may have replaced in evalSession
	inStrictWrite     bool                               // a calling statement treats warnings as errors
	droppedSchema     string                             // the database that the session dropped last; it may be a caller's current database
	savedOptions      []savedOption                      // see saveOption
	definer           frm.Account                        // the account whose privileges apply; zero means the client's account
}

// inSubStatement reports whether a stored function or a trigger is running.
func (c *callStack) inSubStatement() bool { return c.subStatementDepth > 0 }

func (c *callStack) enterSubStatement() error {
	if c.subStatementDepth == subStatementDepthMax {
		return errno.New(errno.SpRecursionLimit, subStatementDepthMax, "")
	}
	if err := checkStack(c.subStatementDepth); err != nil {
		return err
	}
	c.subStatementDepth++
	return nil
}

// pushRoutine records that a routine is running. A function may not recurse, and a procedure may recurse only as deep
// as max_sp_recursion_depth allows.
func (c *callStack) pushRoutine(r *programs.Routine, recursionMax int) error {
	times := 0
	for _, other := range c.routines {
		if other == r {
			times++
		}
	}
	switch {
	case r.Function && times > 0:
		return errno.New(errno.SpNoRecursion)
	case !r.Function && times > recursionMax, len(c.routines) == routineDepthMax:
		return errno.New(errno.SpRecursionLimit, recursionMax, r.Name)
	}
	if err := checkStack(len(c.routines)); err != nil {
		return err
	}
	c.routines = append(c.routines, r)
	return nil
}

func (c *callStack) popRoutine() { c.routines = c.routines[:len(c.routines)-1] }

// subStatementOptions are the session variables that are restored when the function or trigger that changed them ends.
var subStatementOptions = []string{"foreign_key_checks", "unique_checks", "sql_safe_updates", "sql_notes", "sql_auto_is_null", "sql_warnings",
	"sql_buffer_result", "sql_quote_show_create", "sql_big_selects", "sql_log_off"}

// A savedOption is the earlier value of one of the subStatementOptions.
type savedOption struct {
	name, value string
}

// saveOption is called before a session variable is set.
func (c *callStack) saveOption(v *variables.Session, name string) {
	if c.inSubStatement() && slices.Contains(subStatementOptions, name) {
		c.savedOptions = append(c.savedOptions, savedOption{name, v.Text(name)})
	}
}

// restoreOptions restores the saved options, except for the first `keep`.
func (c *callStack) restoreOptions(v *variables.Session, keep int) {
	for _, saved := range slices.Backward(c.savedOptions[keep:]) {
		value := stringValue(saved.value)
		v.Set(saved.name, ast.ScopeSession, &value)
	}
	c.savedOptions = c.savedOptions[:keep]
}
