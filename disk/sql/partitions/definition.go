package partitions

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/deparse"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser"
)

// A Definition is the PARTITION BY clause of a table.
type Definition struct {
	*ast.Partitioning
	function, subfunction string // the partitioning expressions as written
	engine                string
	isDictionary          bool              // the clause is stored as MySQL 8.4 shows it
	sessionDependent      bool              // the existing table already has session-dependent expressions, so ALTER TABLE accepts them
	hadUniquePrefix       bool              // likewise for a unique key on a prefix of a partitioning column
	reorganized           *reorganizedRange // set by REORGANIZE PARTITION
}

// A reorganizedRange records the upper bound of RANGE partitions that REORGANIZE has replaced.
type reorganizedRange struct {
	end  []ast.Expr
	at   int  // the last new partition
	last bool // no partition follows it
}

// parserOptions are the same in every personality, so that a stored clause never changes its meaning.
var parserOptions = &parser.Options{Charset: collation.ByName("utf8_general_ci")}

// New returns the Definition for a parsed clause.
func New(by *ast.Partitioning, engine string) *Definition {
	d := &Definition{Partitioning: by, engine: engine, function: functionText(by)}
	if by.Sub != nil {
		d.subfunction = functionText(by.Sub)
	}
	return d
}

// functionText returns a partitioning expression as written, except that column names are rewritten so that they do not
// depend on ANSI_QUOTES or on the table's name.
func functionText(by *ast.Partitioning) string {
	text := by.Text
	ast.Walk(by.Expr, func(e ast.Expr) bool {
		if c, ok := e.(*ast.Column); ok {
			text = strings.ReplaceAll(text, `"`+strings.ReplaceAll(c.Name, `"`, `""`)+`"`, frm.QuoteIdentifier(c.Name))
		}
		return true
	})
	return parser.StripQualifiers(text, parserOptions)
}

// emptyBound matches the invalid SQL that earlier releases stored for an empty string.
var emptyBound = regexp.MustCompile(`_\w+ 0x([,)])`)

// FromTable parses the partitioning stored in a table definition.
func FromTable(t *disk.Table) (*Definition, error) {
	text := emptyBound.ReplaceAllString(strings.TrimSpace(string(t.Partitions)), "''$1")
	by, err := parser.ParsePartitioning([]byte(text), parserOptions)
	if err != nil {
		return nil, err
	}
	ast.Inspect(by, func(node any) bool { // ALTER TABLE evaluates the stored bounds together with new bounds in the client's character set
		if l, ok := node.(*ast.Literal); ok && l.Kind == ast.LiteralString && l.Charset == "" {
			l.Charset = "utf8"
		}
		if c, ok := node.(*ast.Column); ok { // earlier releases stored qualifiers, which may contain an old name of the table
			c.Schema, c.Table = "", ""
		}
		return true
	})
	forgetPlacement(by.Partitions)
	d := New(by, disk.EngineName(t.PartitionsEngine))
	d.sessionDependent, d.hadUniquePrefix = d.dependsOnSession(t), slices.ContainsFunc(t.Indexes, func(x disk.Index) bool { return d.isUniquePrefix(t, &x) })
	return d, nil
}

// forgetPlacement removes the options that only a definition of MySQL can have. A new definition omits them.
func forgetPlacement(parts []ast.Partition) {
	for i := range parts {
		parts[i].Options.Text, parts[i].Options.Given = nil, nil
		forgetPlacement(parts[i].Sub)
	}
}

// parenthesized returns the contents of the parentheses that open at the given position, and the position after them.
func parenthesized(text string, at int) (string, int) {
	depth, quote := 0, byte(0)
	for i := at; i < len(text); i++ {
		switch b := text[i]; {
		case quote != 0:
			if b == quote {
				quote = 0
			}
		case b == '\'' || b == '"' || b == '`':
			quote = b
		case b == '(':
			depth++
		case b == ')':
			if depth--; depth == 0 {
				return strings.TrimRight(text[at+1:i], " \t\r\n"), i + 1
			}
		}
	}
	return "", len(text)
}

// count returns the number of partitions, not counting subpartitions.
func (d *Definition) count() int { return max(len(d.Partitions), d.Count, 1) }

// subpartitionCount returns the number of subpartitions per partition, or 0.
func (d *Definition) subpartitionCount() int {
	switch {
	case d.Sub == nil:
		return 0
	case len(d.Partitions) > 0 && len(d.Partitions[0].Sub) > 0:
		return len(d.Partitions[0].Sub)
	}
	return max(d.Sub.Count, 1)
}

// Name returns a partition's declared name, or its default name p0, p1, ….
func (d *Definition) Name(i int) string {
	if i < len(d.Partitions) {
		return d.Partitions[i].Name
	}
	return "p" + strconv.Itoa(i)
}

// Names returns the names of all partitions.
func (d *Definition) Names() (names []string) {
	for i := range d.count() {
		names = append(names, d.Name(i))
	}
	return names
}

func (d *Definition) subpartitionName(i, j int) string {
	if i < len(d.Partitions) && j < len(d.Partitions[i].Sub) {
		return d.Partitions[i].Sub[j].Name
	}
	return d.Name(i) + "sp" + strconv.Itoa(j)
}

// FileSuffixes returns what follows #P# in the name of each partition's files.
func (d *Definition) FileSuffixes() (files []string) {
	for i, name := range d.Names() {
		name = collation.FileName(name)
		if d.subpartitionCount() == 0 {
			files = append(files, name)
		}
		for j := range d.subpartitionCount() {
			files = append(files, name+"#SP#"+collation.FileName(d.subpartitionName(i, j)))
		}
	}
	return files
}

// Apply validates the partitioning and stores it in a table definition, with the bounds that p has evaluated.
func (d *Definition) Apply(t *disk.Table, details *disk.Details, p *Router) error {
	if t.Transactional() && t.HasFulltext() {
		return errno.New(errno.TableCantHandleFt)
	}
	if err := d.validate(t, details, p); err != nil {
		return err
	}
	d.engine = t.Engine
	d.nameSubpartitions()
	var b strings.Builder
	b.WriteString(" PARTITION BY " + d.formatMethod(d.Partitioning, d.function))
	if d.Sub != nil {
		b.WriteString("\nSUBPARTITION BY " + d.formatMethod(d.Sub, d.subfunction))
		if d.Sub.Count > 0 {
			fmt.Fprintf(&b, "\nSUBPARTITIONS %d", d.Sub.Count)
		}
	}
	if len(d.Partitions) == 0 && d.Count > 0 {
		fmt.Fprintf(&b, "\nPARTITIONS %d", d.Count)
	}
	for i := range d.Partitions {
		b.WriteString(either(i == 0, "\n(", ",\n ") + "PARTITION " + d.quoteIfNeeded(d.Partitions[i].Name) + p.formatValues(i, d.isDictionary))
		d.writeTail(&b, &d.Partitions[i])
	}
	if len(d.Partitions) > 0 {
		b.WriteByte(')')
	}
	t.Partitions, t.PartitionsEngine, t.Engine = []byte(b.String()), disk.EngineNumber(d.engine), "partition"
	details.Partitions = d.FileSuffixes()
	return nil
}

func (d *Definition) formatMethod(p *ast.Partitioning, function string) string {
	text := either(p.Linear, "LINEAR ", "") + p.Kind.String() + " "
	switch {
	case p.Expr != nil:
		return text + "(" + function + ")"
	case p.Kind != ast.ByKey:
		text += " COLUMNS"
	}
	names := make([]string, len(p.Columns))
	for i, name := range p.Columns {
		names[i] = d.quoteIfNeeded(name)
	}
	return text + "(" + strings.Join(names, ",") + ")"
}

// writeTail writes a partition's options, or its subpartitions with their options.
func (d *Definition) writeTail(b *strings.Builder, p *ast.Partition) {
	if len(p.Sub) == 0 {
		d.writeOptions(b, &p.Options)
		return
	}
	for i := range p.Sub {
		b.WriteString(either(i == 0, "\n (", ",\n  ") + "SUBPARTITION " + d.quoteIfNeeded(p.Sub[i].Name))
		d.writeOptions(b, &p.Sub[i].Options)
	}
	b.WriteByte(')')
}

func (d *Definition) writeOptions(b *strings.Builder, o *ast.TableOptions) {
	for _, name := range []string{"max_rows", "min_rows"} {
		if n := o.Number[name]; n > 0 {
			fmt.Fprintf(b, " %s = %d", strings.ToUpper(name), n)
		}
	}
	if len(o.Comment) > 0 {
		b.WriteString(" COMMENT = '" + strings.NewReplacer(`\`, `\\`, "'", `\'`).Replace(string(o.Comment)) + "'")
	}
	b.WriteString(" ENGINE = " + d.engine)
}

func either(condition bool, yes, no string) string {
	if condition {
		return yes
	}
	return no
}

// quoteIfNeeded quotes a name if it cannot be parsed without quotes. MySQL 8.4 quotes every keyword.
func (d *Definition) quoteIfNeeded(name string) string {
	plain := name != "" && !strings.ContainsFunc(name, func(r rune) bool {
		return !(r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r == '_' || r == '$')
	})
	if plain && (!d.isDictionary || deparse.Style{NewerKeywords: true}.NeedsNoQuotes([]byte(name))) {
		if _, rest, err := parser.Parse([]byte("SELECT 1 AS "+name), parserOptions); err == nil && len(rest) == 0 {
			return name
		}
	}
	return string(frm.Identifier(nil, name))
}

// CheckFunctions rejects engines, functions and columns that partitioning does not allow.
func (d *Definition) CheckFunctions(t *disk.Table) error {
	if t.Kind() == disk.CSV || t.Kind() == disk.Merge {
		return errno.New(errno.PartitionMergeError)
	}
	if t.Kind() == disk.Memory {
		return errno.New(errno.NotSupportedYet, "partitioned MEMORY tables")
	}
	by := []ast.Expr{d.Expr}
	if err := checkPartitionColumns(d.Partitioning, t); err != nil {
		return err
	}
	if d.Sub != nil {
		by = append(by, d.Sub.Expr)
		if err := checkPartitionColumns(d.Sub, t); err != nil {
			return err
		}
	}
	for _, e := range by {
		if !isAllowedExpression(e) {
			return errno.New(errno.PartitionFunctionIsNotAllowed)
		}
	}
	if !d.sessionDependent && d.dependsOnSession(t) {
		return errno.New(errno.WrongExprInPartitionFuncError)
	}
	for i := range d.Partitions {
		for _, e := range slices.Concat(append(d.Partitions[i].In, d.Partitions[i].LessThan)...) {
			if !isAllowedExpression(e) {
				return errno.New(errno.PartitionFunctionIsNotAllowed)
			}
		}
	}
	return nil
}

const (
	columnsBytesMax = 3072 // including NULL flags and length prefixes
	lengthBytes     = 2
)

// checkPartitionColumns rejects partitioning columns that are repeated, of an unsupported type, or too long.
func checkPartitionColumns(by *ast.Partitioning, t *disk.Table) error {
	bytes := 0
	for i, name := range by.Columns {
		if slices.ContainsFunc(by.Columns[:i], func(other string) bool { return strings.EqualFold(other, name) }) {
			return errno.New(errno.SameNamePartitionField, name)
		}
		at := t.Column(name)
		if at < 0 {
			continue // a later lookup reports the error
		}
		c := &t.Columns[at]
		if by.Kind != ast.ByKey {
			switch c.Type {
			case disk.TypeDecimal, disk.TypeFloat, disk.TypeDouble, disk.TypeTimestamp, disk.TypeTimestamp2, disk.TypeJSON, disk.TypeYear, disk.TypeBit, disk.TypeEnum, disk.TypeSet, disk.TypeGeometry:
				return errno.New(errno.FieldTypeNotAllowedAsPartitionField, c.Name)
			}
		}
		if c.Type.IsBlob() {
			continue
		}
		switch {
		case c.Type == disk.TypeVarChar:
			bytes += c.Length + lengthBytes
		case c.Type.IsString():
			bytes += c.Length
		default:
			bytes += c.ValueBytes()
		}
		if c.Nullable() {
			bytes++
		}
	}
	if bytes > columnsBytesMax {
		return errno.New(errno.PartitionFieldsTooLong)
	}
	return nil
}

// dependsOnSession reports whether the partitioning expressions depend on a session when they read the columns of t.
func (d *Definition) dependsOnSession(t *disk.Table) bool {
	depends := func(e ast.Expr) bool { return nodeDependsOnSession(e, t) }
	return ast.Find(d.Expr, depends) || d.Sub != nil && ast.Find(d.Sub.Expr, depends)
}

// nodeDependsOnSession reports whether a node of a partitioning expression depends on the current time, the time zone
// or the date formats that a session accepts. To be independent, a temporal function must take a column, and read only
// date or time parts present in that column. Only UNIX_TIMESTAMP may take a TIMESTAMP.
func nodeDependsOnSession(e ast.Expr, t *disk.Table) bool {
	takes := func(operand ast.Expr, types ...disk.Type) bool {
		c, ok := operand.(*ast.Column)
		return ok && t.Column(c.Name) >= 0 && slices.Contains(types, t.Columns[t.Column(c.Name)].Type.WholeSeconds())
	}
	var operands []ast.Expr
	var wanted []disk.Type
	switch e := e.(type) {
	case *ast.Unary:
		operands = []ast.Expr{e.X}
	case *ast.Binary:
		operands = []ast.Expr{e.X, e.Y}
	case *ast.Call:
		operands, wanted = e.Args, argumentTypes(e)
		if e.Name == "yearweek" { // the second argument is a mode
			operands = operands[:min(len(operands), 1)]
		}
	}
	if wanted == nil {
		return slices.ContainsFunc(operands, func(x ast.Expr) bool { return takes(x, disk.TypeTimestamp) })
	}
	return len(operands) == 0 || slices.ContainsFunc(operands, func(x ast.Expr) bool {
		c, ok := x.(*ast.Column)
		return !(ok && t.Column(c.Name) < 0) && !takes(x, wanted...) // an unknown column has an error of its own
	})
}

// argumentTypes returns the column types that a temporal function may take, or nil for another function.
func argumentTypes(call *ast.Call) []disk.Type {
	dates, times := []disk.Type{disk.TypeDate, disk.TypeDateTime}, []disk.Type{disk.TypeTime, disk.TypeDateTime}
	switch call.Name {
	case "abs", "ceil", "ceiling", "floor", "mod":
		return nil
	case "unix_timestamp":
		return []disk.Type{disk.TypeTimestamp}
	case "hour", "minute", "second", "microsecond", "time_to_sec":
		return times
	case "extract":
		switch call.Unit {
		case ast.UnitYear, ast.UnitYearMonth, ast.UnitQuarter, ast.UnitMonth, ast.UnitDay:
		case ast.UnitDayMicrosecond, ast.UnitDaySecond, ast.UnitDayMinute, ast.UnitDayHour:
			return []disk.Type{disk.TypeDateTime}
		case ast.UnitWeek: // it depends on default_week_format
			return []disk.Type{}
		default:
			return times
		}
	}
	return dates
}

const partitionsMax = 1024

// partitionFunctions are the functions allowed in PARTITION BY.
var partitionFunctions = map[string]bool{"abs": true, "ceil": true, "ceiling": true, "datediff": true, "day": true, "dayofmonth": true, "dayofweek": true,
	"dayofyear": true, "extract": true, "floor": true, "hour": true, "microsecond": true, "minute": true, "mod": true, "month": true, "quarter": true,
	"second": true, "time_to_sec": true, "to_days": true, "to_seconds": true, "unix_timestamp": true, "weekday": true, "year": true, "yearweek": true}

// isAllowedExpression reports whether an expression may be used for partitioning.
func isAllowedExpression(e ast.Expr) (ok bool) {
	ok = true
	ast.Walk(e, func(e ast.Expr) bool {
		switch e := e.(type) {
		case *ast.Column, *ast.Literal:
		case *ast.Call:
			ok = ok && partitionFunctions[strings.ToLower(e.Name)]
		case *ast.Unary:
			ok = ok && e.Op == ast.OpNegate
		case *ast.Binary:
			ok = ok && slices.Contains([]ast.Op{ast.OpAdd, ast.OpSubtract, ast.OpMultiply, ast.OpIntegerDivide, ast.OpModulo}, e.Op)
		default:
			ok = false
		}
		return ok
	})
	return ok
}

// isUniquePrefix reports whether a unique key has only a prefix of a listed partitioning column. Duplicates of such a
// key can be in different partitions.
func (d *Definition) isUniquePrefix(t *disk.Table, x *disk.Index) bool {
	return x.Unique && slices.ContainsFunc(x.Parts, func(part disk.KeyPart) bool {
		isPart := func(name string) bool { return t.Column(name) == part.Column }
		return part.Prefix && (slices.ContainsFunc(d.Columns, isPart) || d.Sub != nil && slices.ContainsFunc(d.Sub.Columns, isPart))
	})
}

// validate rejects the definitions that MySQL 5.5 rejects.
func (d *Definition) validate(t *disk.Table, details *disk.Details, p *Router) error {
	if d.Sub != nil && d.Kind != ast.ByRange && d.Kind != ast.ByList {
		return errno.New(errno.SubpartitionError)
	}
	if d.count()*max(d.subpartitionCount(), 1) > partitionsMax {
		return errno.New(errno.TooManyPartitionsError)
	}
	if len(details.ForeignKeys) > 0 {
		return errno.New(errno.FeatureNotSupportedWithPartitioning)
	}
	names := d.Names()
	for i := range d.Partitions {
		if len(d.Partitions[i].Sub) > 0 && d.Sub == nil {
			return errno.New(errno.SubpartitionError)
		}
		for _, part := range d.Partitions[i].Sub {
			names = append(names, part.Name)
		}
	}
	for i, name := range names {
		if strings.HasSuffix(name, " ") {
			return errno.New(errno.WrongPartitionName)
		}
		if slices.ContainsFunc(names[:i], func(other string) bool { return strings.EqualFold(other, name) }) {
			return errno.New(errno.SameNamePartition, name)
		}
	}
	for i := range t.Indexes {
		x := &t.Indexes[i]
		for _, column := range p.columns() {
			if x.Unique && !slices.ContainsFunc(x.Parts, func(part disk.KeyPart) bool { return part.Column == column }) ||
				d.isUniquePrefix(t, x) && !d.hadUniquePrefix {
				return errno.New(errno.UniqueKeyNeedAllFieldsInPf, either(x.Primary(), "PRIMARY KEY", "UNIQUE INDEX"))
			}
		}
	}
	if err := p.checkBounds(); err != nil {
		return err
	}
	if r := d.reorganized; r != nil {
		end, err := p.evalBound(r.at, d.Name(r.at), r.end)
		if err != nil {
			return err
		}
		if n := p.compareBounds(&end, &p.main.bounds[r.at]); n > 0 || n < 0 && !r.last {
			return errno.New(errno.ReorgOutsideRange)
		}
	}
	return nil
}
