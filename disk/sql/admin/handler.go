package admin

import (
	"errors"
	"math"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Handler is a table opened by HANDLER, with its current position.
type Handler struct {
	source *planner.Source
	index  int       // the index that orders rows; -1 for table order
	last   *disk.Row // the last row read, which may have been deleted since; nil if there is none
	end    int       // 1 once a READ has run off the end of the index; -1 once it has run off the start
}

const unpositioned = -2 // Handler.index when the handler has no position

// OpenHandler implements HANDLER … OPEN.
func OpenHandler(s Session, schema, name string) (*Handler, error) {
	source, err := findBaseTable(s, schema, name)
	if err != nil {
		return nil, err
	}
	return &Handler{source: source, index: unpositioned}, nil
}

func findBaseTable(s Session, schema, name string) (*planner.Source, error) {
	source, err := s.Find(schema, name)
	if err == nil && source.View != nil {
		return nil, errno.New(errno.WrongObject, source.Schema, source.Name, "BASE TABLE")
	}
	return source, err
}

// ResetPosition discards the handler's position, as FLUSH TABLES does. The next READ NEXT returns the first row.
func (h *Handler) ResetPosition() { h.index, h.last, h.end = unpositioned, nil, 0 }

// IsOnTable reports whether the handler was opened on the given table.
func (h *Handler) IsOnTable(schema, name string) bool {
	return h.source.Schema == schema && h.source.Name == name
}

// A handlerRead is one execution of HANDLER … READ.
type handlerRead struct {
	*Handler
	session Session
	q       *ast.Handler
	planner *planner.Planner
	frame   *eval.Context
	key     disk.Row // holds the key of a READ with a comparison
}

// Read implements HANDLER … READ. It sends the columns and the rows.
func (h *Handler) Read(s Session, q *ast.Handler, parameters []values.Value, out results.Output) error {
	source, err := findBaseTable(s, h.source.Schema, h.source.Name)
	if err != nil {
		return err
	}
	if source != h.source { // FLUSH TABLES has closed the table, or it has been replaced
		h.source = source
		h.ResetPosition()
	}
	star := &ast.Select{Items: []ast.SelectItem{{Expr: &ast.Star{}}}, From: &ast.TableName{Schema: h.source.Schema, Name: h.source.Name, Alias: q.Table.Name},
		Where: q.Where, Limit: q.Limit}
	p := s.Planner(parameters)
	plan, err := p.PlanQuery(&ast.Query{Selects: []*ast.Select{star}, All: []bool{false}})
	if err != nil {
		return err
	}
	r := &handlerRead{Handler: h, session: s, q: q, planner: p, frame: s.Frame(p, parameters)}
	if err := r.prepare(); err != nil {
		return err
	}
	if err := out.Columns(results.ColumnsOf(plan)); err != nil {
		return err
	}
	return r.sendRows(plan.Selects[0], out)
}

// evalLimit returns how many rows to send, and how many to skip first.
func (r *handlerRead) evalLimit(l *planner.Limit) (left, skip int64) {
	if l == nil {
		return 1, 0
	}
	v := l.Count.Eval(r.frame)
	left = int64(min(v.Uint(), math.MaxInt64))
	if l.Offset != nil {
		v = l.Offset.Eval(r.frame)
		skip = int64(min(v.Uint(), math.MaxInt64))
	}
	return left, skip
}

// errEnough ends a scan early.
var errEnough = errors.New("no more rows are needed")

// direction returns 1 if the READ moves forwards through the index, and -1 if it goes backwards.
func (r *handlerRead) direction() int {
	if q := r.q; q.Move == "prev" || q.Move == "last" || q.Move == "" && (q.Op == ast.OpLess || q.Op == ast.OpLessOrEqual) {
		return -1
	}
	return 1
}

// prepare chooses the index and evaluates the key. Only NEXT and PREV of the same index keep the position.
func (r *handlerRead) prepare() error {
	h, q := r.Handler, r.q
	index := -1
	if q.Index != "" {
		if index = h.source.Table.Index(q.Index); index < 0 {
			return errno.New(errno.KeyDoesNotExists, q.Index, h.source.Name)
		}
	}
	if index != h.index || q.Move != "next" && q.Move != "prev" {
		h.ResetPosition()
		h.index = index
	}
	if index < 0 {
		return nil
	}
	return r.evalKey(h.source.Table.Indexes[index].Parts)
}

// evalKey evaluates the key of the READ, and converts it to the types of the index's columns.
func (r *handlerRead) evalKey(parts []disk.KeyPart) error {
	q, columns := r.q, r.source.Table.Columns
	if len(q.Key) > len(parts) {
		return errno.New(errno.TooManyKeyParts, len(parts))
	}
	r.key = disk.Row{Form: disk.FormRow, Values: make([][]byte, len(columns))}
	for i, part := range parts[:len(q.Key)] {
		compiled, err := expressions.Compile(q.Key[i], r.planner.EmptyScope())
		if err != nil {
			return err
		}
		if _, _, subqueries := r.planner.Sizes(); subqueries > len(r.frame.SubqueryRows) {
			return errno.New(errno.WrongArguments, "HANDLER ... READ")
		}
		if v, c := compiled.Eval(r.frame), &columns[part.Column]; !v.IsNull() {
			stored, _, err := values.Store([]byte{}, &v, compiled.Type(), c, r.key.Form, r.frame.Session.StoreOptions())
			if err != nil {
				return err
			}
			r.key.Values[part.Column] = values.PadBinary(c, stored)
		}
	}
	return r.frame.Err
}

// sendRows sends the table's current rows that follow the handler's position.
func (r *handlerRead) sendRows(sel *planner.Select, out results.Output) error {
	h, f, step := r.Handler, r.frame, r.direction()
	left, skip := r.evalLimit(sel.Limit)
	if left <= 0 || h.end == step {
		return f.Err
	}
	result := make([]values.Value, len(sel.Items))
	walk := newIndexWalk(r.session, h.source, h.index, step, f.Session.Zone)
	err := walk.after(h.last, func(row *disk.Row) error {
		order := 0
		if len(r.q.Key) > 0 {
			order = walk.compareParts(h.source.Table.Indexes[h.index].Parts[:len(r.q.Key)], row, &r.key) * step
		}
		if order < 0 || order == 0 && r.q.Move == "" && (r.q.Op == ast.OpLess || r.q.Op == ast.OpGreater) {
			h.last = row
			return nil
		}
		h.last, h.end, f.Rows[sel.Tables[0].Number] = row, 0, row
		if order > 0 && r.q.Op == ast.OpEqual {
			return errEnough
		}
		if !sel.Matches(f) {
			return f.Err
		}
		if skip--; skip >= 0 {
			return nil
		}
		for i := range result {
			result[i] = sel.Items[i].Expr.Eval(f)
		}
		if err := out.Row(result); err != nil {
			return err
		}
		if left--; left == 0 {
			return errEnough
		}
		return nil
	})
	if err == nil && h.last != nil { // in an empty table, the handler has no position
		h.last, h.end = nil, step
	} else if err != nil && err != errEnough {
		return err
	}
	return f.Err
}
