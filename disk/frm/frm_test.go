package frm

import (
	"bytes"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/disktest"
)

// TestFileRoundTrip checks that parsing a .frm file and writing it again reproduces it byte for byte.
func TestFileRoundTrip(t *testing.T) {
	again := 0
	for name, want := range disktest.Files() {
		if !strings.HasSuffix(name, ".frm") {
			continue
		}
		var have []byte
		table, err := Parse(want)
		if errors.Is(err, ErrView) {
			var v *View
			if v, err = ParseView(want); err == nil {
				have = AppendView(nil, v)
			}
		} else if err == nil {
			have, err = Append(nil, table)
		}
		if err != nil || !bytes.Equal(have, want) {
			t.Errorf("%s: the rewritten file differs (%v)", name, err)
		}
		again++
	}
	if again < 10 {
		t.Errorf("only %d definitions", again)
	}
}

// TestLayout recomputes the column layout of real definitions and compares it with the stored one.
func TestLayout(t *testing.T) {
	for name, data := range disktest.Files() {
		if !strings.HasSuffix(name, ".frm") {
			continue
		}
		want, err := Parse(data)
		if err != nil {
			continue // a view
		}
		have := *want
		have.Columns, have.Indexes = slices.Clone(want.Columns), slices.Clone(want.Indexes)
		defaults := make([][]byte, len(have.Columns))
		for i := range have.Columns {
			c := &have.Columns[i]
			if value, ok := c.Default(want, make([]byte, 0, 8)); ok && !c.Type.IsBlob() {
				defaults[i] = value
			}
			c.Offset, c.Pack, c.NullBit, c.OddBits = 0, 0, 0, 0
		}
		if err := Layout(&have, defaults); err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if !bytes.Equal(have.Defaults, want.Defaults) || !reflect.DeepEqual(have.Columns, want.Columns) || !reflect.DeepEqual(have.Indexes, want.Indexes) {
			t.Errorf("%s: the recomputed layout differs", name)
		}
	}
}

const wantCreate = "CREATE TABLE `compact` (\n" +
	"  `id` int(11) NOT NULL AUTO_INCREMENT,\n" +
	"  `k` smallint(6) DEFAULT NULL,\n" +
	"  `v` varchar(30) CHARACTER SET utf8 DEFAULT NULL,\n" +
	"  `c` char(60) NOT NULL,\n" +
	"  `n` decimal(9,2) DEFAULT NULL,\n" +
	"  `l` mediumtext,\n" +
	"  PRIMARY KEY (`id`),\n" +
	"  KEY `k` (`k`),\n" +
	"  KEY `v` (`v`(5),`k`)\n" +
	") ENGINE=InnoDB DEFAULT CHARSET=latin1 ROW_FORMAT=COMPACT"

func TestCreate(t *testing.T) {
	table, err := Parse(disktest.Files()["f/compact.frm"])
	if err != nil {
		t.Fatal(err)
	}
	table.Name = "compact"
	if have := string(AppendCreate(nil, table, nil)); have != wantCreate {
		t.Errorf("have\n%s\nwant\n%s", have, wantCreate)
	}
}

// TestTruncatedDefinition parses truncated definitions. Every length must give an error, not a panic.
func TestTruncatedDefinition(t *testing.T) {
	data := disktest.Files()["f/compact.frm"]
	for n := range len(data) / 8 {
		if _, err := Parse(data[:8*n]); err == nil {
			t.Fatalf("the first %d of %d bytes were accepted as a definition", 8*n, len(data))
		}
	}
}

// TestLineEnds checks that text files can still be parsed after Windows has converted their line endings.
func TestLineEnds(t *testing.T) {
	other := func(data []byte) []byte { return bytes.ReplaceAll(data, []byte("\n"), []byte("\r\n")) }
	read := 0
	for name, data := range disktest.Files() {
		var want, have any
		var err error
		switch {
		case strings.HasSuffix(name, ".TRG"):
			want, _ = ParseTriggers(data)
			have, err = ParseTriggers(other(data))
		case bytes.HasPrefix(data, []byte(viewMagic)):
			want, _ = ParseView(data)
			have, err = ParseView(other(data))
		case strings.HasSuffix(name, ".MRG"):
			want, have = ParseUnion(data), ParseUnion(other(data))
		default:
			continue
		}
		if read++; err != nil || !reflect.DeepEqual(have, want) {
			t.Errorf("%s: have %+v, want %+v (%v)", name, have, want, err)
		}
	}
	if read < 3 {
		t.Errorf("only %d files", read)
	}
}

// TestLongComment parses a definition whose comment length exceeds the space for the comment.
func TestLongComment(t *testing.T) {
	data := slices.Clone(disktest.Files()["f/compact.frm"])
	data[parseHead(data, &disk.Table{}).formOffset+formComment-1] = 250
	if _, err := Parse(data); !errors.Is(err, ErrDamaged) {
		t.Errorf("have %v", err)
	}
}

// TestUnterminatedEnumValues parses a list of ENUM values whose last separator is missing. Parsing must stop at the end of
// the file.
func TestUnterminatedEnumValues(t *testing.T) {
	r := &reader{data: []byte("\xffred\xffgreen")}
	if values := parseValues(r); len(values) > 3 || !r.failed {
		t.Errorf("%q, failed: %v", values, r.failed)
	}
}

// TestViewText decodes the queries of views that were created by clients with other character sets.
func TestViewText(t *testing.T) {
	for _, c := range []struct{ client, connection, query, want string }{
		{"latin1", "latin1_swedish_ci", "select '\xe9' AS `\xe9`,_utf8'ż' AS `a`,_latin2'\xb3' AS `b`,_binary'x' AS `c`", "select 'é' AS `é`,_utf8'ż' AS `a`,_latin2 0xB3 AS `b`,_binary'x' AS `c`"},
		{"utf8", "latin1_swedish_ci", "select 'it\\'s \xe9\\n\\\\' AS `ł'`", "select 'it\\'s é\\n\\\\' AS `ł'`"},
		{"latin1", "utf8_general_ci", "select 'ł' AS `\xe9`", "select 'ł' AS `é`"},
		{"gbk", "gbk_chinese_ci", "select '\xd5\\\\\\\\' AS `a`", "select '誠\\\\' AS `a`"}, // the character's second byte is a backslash, which the server has doubled
		{"", "", "select 'é'", "select 'é'"},
	} {
		v := &View{Query: c.query, ClientCharset: c.client, ConnectionCollation: c.connection}
		if have := v.Text(); have != c.want {
			t.Errorf("%s, %s: have %s, want %s", c.client, c.connection, have, c.want)
		}
	}
}
