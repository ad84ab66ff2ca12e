package point

import (
	"bytes"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/txn"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Key finds the row whose primary key equals some parameters. It belongs to one session.
type Key struct {
	parts   []keyPart
	limit   int // the parameter of LIMIT; -1: none
	session *eval.Session
	table   disk.OpenTable
	reader  datadir.KeyReader
	encoded [][]byte
}

// A keyPart is a column of the primary key, and the parameter that it equals.
type keyPart struct {
	column    *disk.Column
	parameter int
	memory    [8]byte
}

// newKey returns the Key of a condition, or nil. It reads the given columns; nil means all.
func newKey(source *planner.Source, where ast.Expr, limit *ast.Limit, columns []bool, session *eval.Session) *Key {
	k := &Key{limit: -1, session: session, table: source.Rows}
	ok := k.bindKey(source.Table, where) && k.bindLimit(limit)
	if ok {
		k.reader, ok = datadir.NewKeyReader(source.Rows, columns, session.ConnectionID)
	}
	if !ok {
		return nil
	}
	k.encoded = make([][]byte, len(k.parts))
	return k
}

// CompileWrite returns the Key for a planned UPDATE or DELETE of one table, or nil if the statement is not a point write.
func CompileWrite(tree ast.Statement, plan *planner.ModifyPlan, source *planner.Source, session *eval.Session) *Key {
	if !readsPrimaryKey(plan.Select, source) {
		return nil
	}
	switch q := tree.(type) {
	case *ast.Update:
		if isPlainName(q.From) && q.With == nil && plan.UpdatesDuringScan() {
			return newKey(source, q.Where, q.Limit, nil, session)
		}
	case *ast.Delete:
		if !q.MultiTable && isPlainName(q.From) && q.With == nil && q.Order == nil {
			return newKey(source, q.Where, q.Limit, nil, session)
		}
	}
	return nil
}

func isPlainName(from ast.TableRef) bool {
	table, ok := from.(*ast.TableName)
	return ok && table.Hints == nil && table.Partitions == nil
}

// readsPrimaryKey reports whether a plan uses the primary key of a base table. Another key would mean other locks.
func readsPrimaryKey(s *planner.Select, source *planner.Source) bool {
	t := s.Tables[0]
	return t.Source == source && source.View == nil && source.Table != nil && t.Access.UniqueLookup && t.Access.Index == source.Table.Index("PRIMARY")
}

// bindKey reports whether a condition equates each primary key column with one parameter, and contains nothing else.
func (k *Key) bindKey(table *disk.Table, where ast.Expr) bool {
	at := table.Index("PRIMARY")
	if at < 0 {
		return false
	}
	key := table.Indexes[at].Parts
	k.parts = make([]keyPart, len(key))
	open := []ast.Expr{where}
	for len(open) > 0 {
		b, ok := open[len(open)-1].(*ast.Binary)
		if open = open[:len(open)-1]; ok && b.Op == ast.OpAnd {
			open = append(open, b.X, b.Y)
			continue
		}
		if !ok || b.Op != ast.OpEqual {
			return false
		}
		name, named := b.X.(*ast.Column)
		parameter, given := b.Y.(*ast.Parameter)
		n := slices.IndexFunc(key, func(p disk.KeyPart) bool { return named && p.Column == table.Column(name.Name) })
		if !given || n < 0 || key[n].Prefix || k.parts[n].column != nil {
			return false
		}
		k.parts[n] = keyPart{column: &table.Columns[key[n].Column], parameter: parameter.Index}
	}
	return !slices.ContainsFunc(k.parts, func(p keyPart) bool { return p.column == nil || !isInteger(p.column) && !extendsASCII(p.column) })
}

func isInteger(c *disk.Column) bool { return c.Type.IsInteger() && c.Type != disk.TypeYear }

// extendsASCII reports whether a column's stored strings can be compared with an ASCII parameter without conversion.
func extendsASCII(c *disk.Column) bool {
	info, _ := collation.Lookup(c.Collation)
	return (c.Type == disk.TypeVarChar || c.Type == disk.TypeString) && info != nil &&
		(info.Charset == "latin1" || info.Charset == "ascii" || info.Charset == "binary" || strings.HasPrefix(info.Charset, "utf8"))
}

// bindLimit reports whether LIMIT, if there is one, can allow the row to be returned.
func (k *Key) bindLimit(l *ast.Limit) bool {
	if l == nil {
		return true
	}
	switch count := l.Count.(type) {
	case *ast.Parameter:
		k.limit = count.Index
	case *ast.Literal:
		return l.Offset == nil && strings.Trim(string(count.Text), "0") != ""
	}
	return l.Offset == nil && k.limit >= 0
}

// Lock locks the row exclusively and returns it. The row is valid until the next call. If it is nil, the caller must
// search the table in the normal way.
func (k *Key) Lock(t *txn.Txn, parameters []values.Value) (*disk.Row, error) {
	defer clear(k.encoded)
	if !k.encode(parameters) {
		return nil, nil
	}
	return t.LockRow(k.table, k.reader, k.encoded)
}

// encode fills k.encoded, and reports whether the parameters allow the short path. The caller must clear k.encoded, which
// may point into the statement's packet.
func (k *Key) encode(parameters []values.Value) bool {
	if k.limit >= 0 && (parameters[k.limit].Kind != values.Int || parameters[k.limit].Int() <= 0) {
		return false
	}
	for i := range k.parts {
		if k.encoded[i] = k.parts[i].encode(&parameters[k.parts[i].parameter], k.session); k.encoded[i] == nil {
			return false
		}
	}
	return true
}

// encode returns the stored form of a parameter, or nil if that would need a conversion.
func (p *keyPart) encode(v *values.Value, session *eval.Session) []byte {
	if !isInteger(p.column) {
		if info, _ := collation.Lookup(session.Collation); !v.IsASCII() || v.IsBinary() || info.CharMin != 1 || info.ID == collation.Binary || info.Charset == "swe7" {
			return nil
		}
		if p.column.Type == disk.TypeString && collation.IsNoPad(p.column.Collation) &&
			(bytes.HasSuffix(v.Bytes(), []byte{' '}) || session.Mode&eval.ModePadCharToFullLength != 0) {
			return nil // the index would ignore the space
		}
		return v.Bytes()
	}
	bits, ok := values.ParseCanonicalInteger(v)
	if v.Kind == values.Int || v.Kind == values.Uint {
		bits, ok = v.Uint64(), true
	}
	n, width, signed := int64(bits), p.column.ValueBytes(), !p.column.Unsigned()
	unused := 64 - 8*width
	if !ok || n < 0 && (v.Kind != values.Int || !signed) || signed && n<<unused>>unused != n || !signed && bits<<unused>>unused != bits {
		return nil
	}
	return disk.FormIndex.AppendInt(p.memory[:0], n, width, signed)
}
