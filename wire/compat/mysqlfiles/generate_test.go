package mysqlfiles

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// A generator generates tables and rows. The same seed gives the same result.
type generator struct {
	*rand.Rand
}

func newGenerator(seed uint64) *generator {
	return &generator{rand.New(rand.NewPCG(seed, 17))}
}

func pick[T any](g *generator, from ...T) T { return from[g.IntN(len(from))] }

func (g *generator) chance(percent int) bool { return g.IntN(100) < percent }

// A column holds a column's definition, and the function that generates its values.
type column struct {
	name, kind string
	notNull    bool
	text       bool
	long       bool // only a prefix can be in a key
	primary    bool // part of the primary key
	width      int  // characters that fit
	value      func(g *generator) string
}

// collations covers all kinds: 8-bit, multi-byte, 16-bit and 32-bit, binary and non-binary.
var collations = []string{
	"latin1_swedish_ci", "latin1_bin", "latin1_general_cs", "utf8_general_ci", "utf8_bin", "utf8_unicode_ci", "utf8_polish_ci",
	"utf8mb4_general_ci", "utf8mb4_unicode_ci", "utf8mb4_bin", "ucs2_general_ci", "ucs2_bin", "utf16_general_ci", "utf32_general_ci",
	"cp1251_general_ci", "latin2_general_ci", "koi8r_general_ci", "greek_general_ci", "cp932_japanese_ci", "ujis_japanese_ci",
	"sjis_bin", "euckr_korean_ci", "gb2312_chinese_ci", "ascii_general_ci", "latin7_general_ci", "hebrew_general_ci", "cp850_general_ci",
}

var scripts = []string{
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ", "0123456789 .,-_'\\\"%", "äöüßÄÖÜéèêñçåæøÆØ", "żółćęąśńŻÓŁ", "абвгдежзАБВГДЕЖ",
	"αβγδεζηθΑΒΓΔ", "日本語漢字かなカナ", "中文数据库", "한국어", "אבגד", "😀🐼", " ",
}

// texts returns a text of up to `width` characters from one or two writing systems. The text's length is often 0, 1 or
// the full width.
func (g *generator) texts(width int) string {
	n := pick(g, 0, 1, 2, g.IntN(10), g.IntN(width+1), width, width-1)
	if width > 300 && g.chance(80) {
		n = g.IntN(40)
	}
	letters := []rune(pick(g, scripts...) + pick(g, scripts...))
	var b strings.Builder
	for range max(n, 0) {
		b.WriteRune(letters[g.IntN(len(letters))])
	}
	return b.String()
}

func quote(s string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `\'`, "\x00", `\0`).Replace(s) + "'"
}

// limits lists the lengths at which one of the formats changes its encoding.
var limits = []int{0, 1, 126, 127, 128, 254, 255, 256, 767, 768, 769, 787, 788, 789, 4000, 8000, 8100, 16330, 16331, 32660, 65535, 70000, 300000}

// binary returns bytes whose length is near one of the limits, usually a low one.
func (g *generator) binary(room int) string {
	n := g.IntN(30)
	if g.chance(30) {
		n = limits[min(g.IntN(len(limits)), g.IntN(len(limits)))] // favours the lower limits
	}
	b := make([]byte, min(n, room))
	for i := range b {
		b[i] = byte(g.IntN(256))
	}
	if len(b) == 0 {
		return "''"
	}
	return fmt.Sprintf("0x%x", b)
}

func whole(bits int, unsigned bool) func(*generator) string {
	return func(g *generator) string {
		n := g.Uint64() >> (64 - bits) >> g.IntN(bits)
		if unsigned {
			return fmt.Sprint(n)
		}
		return fmt.Sprint(int64(n<<(64-bits)) >> (64 - bits))
	}
}

// column makes a column of any type.
func (g *generator) column(i int) column {
	c := column{name: fmt.Sprintf("c%d", i), notNull: g.chance(30)}
	switch g.IntN(14) {
	case 0, 1:
		g.wholeNumber(&c)
	case 2:
		c.kind = pick(g, "float", "double", "float(9,3)", "double(20,5)", "double unsigned")
		c.value = func(g *generator) string {
			return fmt.Sprintf("%s%d.%de%d", pick(g, "", "-"), g.IntN(10), g.IntN(1e6), g.IntN(40)-20)
		}
	case 3:
		scale := g.IntN(min(31, 20))
		precision := max(scale+g.IntN(40), 1)
		c.kind = fmt.Sprintf("decimal(%d,%d)%s", precision, scale, pick(g, "", "", " unsigned", " zerofill"))
		c.value = func(g *generator) string {
			return pick(g, "", "-") + fmt.Sprintf("%d%d.%d", g.Uint64()>>g.IntN(64), g.IntN(1000), g.Uint64()>>g.IntN(64))
		}
	case 4, 5:
		g.date(&c)
	case 6:
		c.kind = fmt.Sprintf("bit(%d)", 1+g.IntN(64))
		c.value = whole(64, true)
	case 7:
		g.list(&c)
	case 8, 9, 10, 11:
		g.characters(&c)
	default:
		room := pick(g, 1, 10, 255, 256, 1000)
		c.long = g.chance(50)
		switch {
		case c.long:
			c.kind, room = "longblob", 1<<20
		case g.chance(50):
			c.kind, room = fmt.Sprintf("binary(%d)", min(room, 255)), min(room, 255)
		default:
			c.kind = fmt.Sprintf("varbinary(%d)", room)
		}
		c.width = room
		c.text = true
		c.value = func(g *generator) string { return g.binary(room) }
	}
	return c
}

func (g *generator) wholeNumber(c *column) {
	sizes := []struct {
		name string
		bits int
	}{{"tinyint", 8}, {"smallint", 16}, {"mediumint", 24}, {"int", 32}, {"bigint", 64}}
	size := pick(g, sizes...)
	sign := pick(g, "", "", " unsigned", " zerofill")
	c.kind = size.name + sign
	c.value = whole(size.bits, sign != "")
}

func (g *generator) date(c *column) {
	c.kind = pick(g, "date", "time", "datetime", "timestamp", "year", "year(2)")
	kind := c.kind
	c.value = func(g *generator) string {
		year, month, day := 1971+g.IntN(60), 1+g.IntN(12), 1+g.IntN(28)
		clock := fmt.Sprintf("%02d:%02d:%02d", g.IntN(24), g.IntN(60), g.IntN(60))
		switch kind {
		case "time":
			return fmt.Sprintf("'%s%d:%02d:%02d'", pick(g, "", "-"), g.IntN(839), g.IntN(60), g.IntN(60))
		case "year", "year(2)":
			return fmt.Sprint(pick(g, 0, 1901+g.IntN(255)))
		case "timestamp":
			return fmt.Sprintf("'%04d-%02d-%02d %s'", year, month, day, clock)
		}
		if g.chance(10) {
			return "'0000-00-00'"
		}
		return fmt.Sprintf("'%04d-%02d-%02d %s'", g.IntN(10000), month, day, clock)
	}
}

func (g *generator) list(c *column) {
	n := pick(g, 1, 3, 8, 9, 20, 60)
	kind := pick(g, "enum", "set")
	if kind == "enum" {
		n = pick(g, n, 255, 256, 300)
	}
	values := make([]string, n)
	for i := range values {
		values[i] = fmt.Sprintf("%sé%d", pick(g, "a", "B", "x y"), i)
	}
	collation := pick(g, "latin1_swedish_ci", "utf8_general_ci", "ucs2_general_ci")
	if n == 1 { // 5.5.9 itself truncates the value if the list has only one member and uses a two-byte character set
		collation = "utf8_general_ci"
	}
	// Columns with equal members share one list in the .frm file. In a two-byte character set the list is stored in
	// hexadecimal, and 5.5.9 decodes it once per column, which destroys the members.
	if collation == "ucs2_general_ci" {
		values[n-1] += c.name
	}
	c.kind = kind + "('" + strings.Join(values, "','") + "') collate " + collation
	if kind == "enum" {
		c.value = func(g *generator) string { return fmt.Sprint(g.IntN(n + 1)) }
	} else {
		c.value = func(g *generator) string { return fmt.Sprint(g.Uint64() >> (64 - n)) }
	}
}

func (g *generator) characters(c *column) {
	c.width = pick(g, 1, 5, 20, 60, 100, 255)
	c.text = true
	collation := pick(g, collations...)
	switch g.IntN(4) {
	case 0:
		c.kind = fmt.Sprintf("char(%d)", c.width)
	case 1:
		c.kind, c.long, c.width = pick(g, "tinytext", "text", "mediumtext", "longtext"), true, 3000
	default:
		c.width = pick(g, c.width, 256, 800)
		c.kind = fmt.Sprintf("varchar(%d)", c.width)
	}
	charset, _, _ := strings.Cut(collation, "_")
	c.kind += " character set " + charset + " collate " + collation
	width := c.width
	c.value = func(g *generator) string { return quote(g.texts(width)) }
}

// A tableText holds a table's definition and its data.
type tableText struct {
	name    string
	create  string
	columns []column
	keys    []string // names of the secondary keys
	primary bool
}

// column returns the index of the column with this name.
func (t *tableText) column(name string) int {
	for i, c := range t.columns {
		if c.name == name {
			return i
		}
	}
	return len(t.columns) // id
}

// literal returns a value as an SQL literal. ok reports whether the literal represents the stored value exactly.
func (t *tableText) literal(column int, value []byte) (_ string, ok bool) {
	if value == nil {
		return "null", true
	}
	if column == len(t.columns) {
		return string(value), true
	}
	switch kind := t.columns[column].kind; {
	case strings.HasPrefix(kind, "float"), kind == "year(2)", strings.HasPrefix(kind, "double"):
		return "", false
	case strings.HasPrefix(kind, "bit"), strings.Contains(kind, "binary"), strings.Contains(kind, "blob"):
		if len(value) == 0 {
			return "''", true
		}
		return fmt.Sprintf("0x%x", value), true
	}
	return quote(string(value)), true
}

var innodbFormats = []string{
	"row_format=compact", "row_format=redundant", "row_format=dynamic", "row_format=compressed key_block_size=8",
	"row_format=compressed key_block_size=4", "row_format=compressed key_block_size=16", "row_format=compressed key_block_size=1", "row_format=compressed key_block_size=2",
}

var myisamFormats = []string{"", "checksum=1", "pack_keys=1", "pack_keys=0", "row_format=fixed", "row_format=dynamic", "row_format=dynamic checksum=1 pack_keys=1"}

// withoutBelowSpace replaces the characters of a literal that latin7_general_ci sorts before the space. When MySQL
// searches a MyISAM key with packed prefixes, it compares the rest of the longer text with spaces by byte, not by weight.
// It therefore inserts such texts out of order, and its own CHECK TABLE calls the table corrupt.
var withoutBelowSpace = strings.NewReplacer(`\\`, `\\`, `\'`, "x", "-", "y", "Ø", "z")

// table generates a table definition. The server may refuse the definition if a row or a key is too long.
func (g *generator) table(name, engine string) tableText {
	t := tableText{name: name}
	for i := range 1 + g.IntN(12) {
		t.columns = append(t.columns, g.column(i))
	}
	var parts []string
	for i := range t.columns {
		c := &t.columns[i]
		null := " null"
		if c.notNull {
			null = " not null"
		}
		parts = append(parts, c.name+" "+c.kind+null)
		if value := c.value; engine == "MyISAM" && strings.HasSuffix(c.kind, "latin7_general_ci") {
			c.value = func(g *generator) string { return withoutBelowSpace.Replace(value(g)) }
		}
	}
	switch g.IntN(4) {
	case 0: // no primary key: the engine numbers the rows itself
	case 1:
		id := pick(g, "int", "bigint unsigned", "smallint unsigned")
		// InnoDB in 5.5.9 writes one space past a VARCHAR value of full length. In utf32 that is four bytes, which overrun
		// the row's buffer and crash the server unless the columns that follow take as many.
		if slices.ContainsFunc(t.columns, func(c column) bool { return strings.Contains(c.kind, "utf32") }) {
			id = strings.Replace(id, "smallint", "int", 1)
		}
		parts = append(parts, "id "+id+" not null auto_increment primary key")
		t.primary = true
	default:
		list, members := g.keyParts(t.columns)
		for _, i := range members {
			t.columns[i].primary = true
		}
		parts = append(parts, "id int not null auto_increment", "primary key ("+list+",id)", "key (id)")
		t.primary = true
	}
	for i := range g.IntN(4) {
		key := fmt.Sprintf("k%d", i)
		list, _ := g.keyParts(t.columns)
		parts = append(parts, "key "+key+" ("+list+")")
		t.keys = append(t.keys, key)
	}
	format := pick(g, innodbFormats...)
	if engine == "MyISAM" {
		format = pick(g, myisamFormats...)
	}
	t.create = fmt.Sprintf("create table %s (%s) engine=%s %s default charset=%s", name, strings.Join(parts, ", "), engine, format, pick(g, "latin1", "utf8"))
	return t
}

// keyParts picks the columns of a key. It returns the key's column list and the columns' positions.
func (g *generator) keyParts(columns []column) (list string, members []int) {
	var parts []string
	members = g.Perm(len(columns))[:min(1+g.IntN(3), len(columns))]
	for _, i := range members {
		c := columns[i]
		part := c.name
		if c.long || c.text && c.width > 60 || c.text && c.width > 5 && g.chance(20) {
			part += fmt.Sprintf("(%d)", 1+g.IntN(min(c.width, 20)))
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, ","), members
}

// insert returns an INSERT statement with the given number of rows.
func (g *generator) insert(t *tableText, rows int) string {
	var b strings.Builder
	b.WriteString("insert ignore into " + t.name + " (")
	for i, c := range t.columns {
		if i > 0 {
			b.WriteString(",")
		}
		b.WriteString(c.name)
	}
	b.WriteString(") values ")
	for row := range rows {
		if row > 0 {
			b.WriteString(",")
		}
		for i, c := range t.columns {
			b.WriteString(pick2(i == 0, "(", ","))
			if !c.notNull && g.chance(15) {
				b.WriteString("null")
			} else {
				b.WriteString(c.value(g))
			}
		}
		b.WriteString(")")
	}
	return b.String()
}

func pick2(first bool, a, b string) string {
	if first {
		return a
	}
	return b
}
