package programs

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A cursor is a query declared in a block, with its index among the cursors of the frame.
type cursor struct {
	number int
	query  *ast.Query
}

func (c *cursor) close(r *frame) {
	if c.number < len(r.cursors) && r.cursors[c.number] != nil {
		r.cursors[c.number].Close()
		r.cursors[c.number] = nil
	}
}

// A cursorStep is OPEN, FETCH or CLOSE.
type cursorStep struct {
	cursor  cursor
	scope   *scope // of the declaration, whose variables the query sees
	open    bool
	targets []assignTarget // of FETCH
}

func (c *compiler) compileCursorStatement(s ast.Statement) (step, error) {
	made := &cursorStep{}
	var name string
	var into []string
	switch s := s.(type) {
	case *ast.OpenCursor:
		name, made.open = s.Name, true
	case *ast.CloseCursor:
		name = s.Name
	case *ast.Fetch:
		name, into = s.Name, s.Into
	}
	made.cursor.number = c.scope.findCursor(name)
	if made.cursor.number < 0 {
		return nil, errno.New(errno.SpCursorMismatch, name)
	}
	declared := c.declared[made.cursor.number]
	made.cursor.query, made.scope = declared.query, declared.scope
	for _, variable := range into {
		p, err := c.resolveTarget(&ast.Column{Name: variable})
		if err != nil {
			return nil, err
		}
		made.targets = append(made.targets, p)
	}
	return made, nil
}

func (s *cursorStep) exec(r *frame) flow {
	for len(r.cursors) <= s.cursor.number {
		r.cursors = append(r.cursors, nil)
	}
	rows := r.cursors[s.cursor.number]
	switch {
	case s.open && rows != nil:
		return r.finishStep(errno.New(errno.SpCursorAlreadyOpen))
	case s.open:
		r.advanceClock()
		rows, err := r.host.OpenCursor(s.cursor.query, r.locals(s.scope))
		if err == nil {
			rows.RoundDecimals()
			r.cursors[s.cursor.number] = rows
		}
		return r.finishStep(err)
	case rows == nil:
		return r.finishStep(errno.New(errno.SpCursorNotOpen))
	case s.targets == nil:
		s.cursor.close(r)
		return flowNext
	case len(s.targets) != len(rows.Types()):
		return r.finishStep(errno.New(errno.SpWrongNoOfFetchArgs))
	}
	found, err := assignRow(r, rows, s.targets)
	if err == nil && !found {
		err = errno.New(errno.SpFetchNoData)
	}
	return r.finishStep(err)
}
