package applier_test

import (
	"encoding/base64"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

var (
	header = binlog.Header{ServerID: 1, Timestamp: 1300000000}
	format = binlog.AppendFormat(nil, header, "5.5.9-log", 0)
	// numbers is the master's definition of test.t.
	numbers = &disk.Table{Schema: "test", Name: "t", Columns: []disk.Column{{Type: disk.TypeLong}}}
)

// changes returns the events of a statement whose row images are the given numbers, perEvent in each event.
func changes(t binlog.EventType, perEvent int, images ...int64) [][]byte {
	events := [][]byte{binlog.AppendTableMap(nil, header, 1, numbers)}
	for chunk := range slices.Chunk(images, perEvent) {
		h := header
		h.Type = t
		e := binlog.AppendRowsHeader(nil, h, 1, 0, 1)
		for _, n := range chunk {
			e = binlog.AppendRow(e, numbers, disk.FormRow, [][]byte{disk.FormRow.AppendInt(nil, n, 4, true)})
		}
		binlog.SetSize(e)
		events = append(events, e)
	}
	binlog.AddRowsFlags(events[len(events)-1], binlog.RowsStatementEnd)
	return events
}

func binlogStatement(events ...[]byte) string {
	var text strings.Builder
	for _, e := range events {
		text.WriteString(base64.StdEncoding.EncodeToString(e) + "\n")
	}
	return "BINLOG '\n" + text.String() + "';"
}

func connect(t testing.TB, setup string) *sql.Session {
	s, err := sqltest.Connect()
	if err != nil {
		t.Fatal(err)
	}
	if out := sqltest.Run(s, setup); strings.Contains(out, "ERROR") {
		t.Fatal(out)
	}
	return s
}

func expect(t *testing.T, s *sql.Session, statements, want string) {
	t.Helper()
	if got := strings.TrimSpace(sqltest.Run(s, statements)); !strings.HasSuffix(got, want) {
		t.Errorf("%.200s\n%s\nwant: %s", statements, got, want)
	}
}

func TestBinlogStatement(t *testing.T) {
	const contents = "SELECT GROUP_CONCAT(a ORDER BY a) FROM t"
	for _, key := range []string{"", ", KEY (a)"} {
		s := connect(t, "CREATE TABLE t (a INT"+key+") ENGINE=InnoDB")
		insert := binlogStatement(changes(binlog.WriteRowsEvent, 2, 1, 1, 2, 3)...)
		expect(t, s, insert, "was not preceded by a format description BINLOG statement.")
		expect(t, s, "BINLOG '*'", "Decoding of base64 string failed")
		expect(t, s, binlogStatement(format)+insert+contents, "1,1,2,3")
		expect(t, s, binlogStatement(changes(binlog.UpdateRowsEvent, 2, 1, 2, 1, 2, 2, 3, 3, 4)...)+contents, "2,2,3,4")
		expect(t, s, binlogStatement(changes(binlog.UpdateRowsEvent, 2, 4, 5, 5, 6, 6, 7)...)+contents, "2,2,3,7") // one row, three times
		expect(t, s, binlogStatement(changes(binlog.DeleteRowsEvent, 1, 2, 9)...), "Can't find record in 't'")
		expect(t, s, contents, "2,2,3,7")
		expect(t, s, binlogStatement(changes(binlog.DeleteRowsEvent, 1, 2, 7)...)+contents, "2,3")
	}
}

// With binlog_row_image=MINIMAL, INSERT INTO t VALUES () is an event without columns or bytes.
func TestRowOfDefaults(t *testing.T) {
	s := connect(t, "CREATE TABLE t (a INT DEFAULT 3) ENGINE=InnoDB;"+binlogStatement(format))
	h := header
	h.Type = binlog.WriteRowsEvent
	tableMap, event := binlog.AppendTableMap(nil, header, 1, numbers), binlog.AppendRowsHeader(nil, h, 1, binlog.RowsStatementEnd, 1)
	expect(t, s, binlogStatement(tableMap, event)+"SELECT SUM(a) FROM t", "NULL")
	event[len(event)-1] = 0
	expect(t, s, binlogStatement(tableMap, event)+"SELECT SUM(a) FROM t", "3")
}

// TestKeylessTableIsScannedOnce relies on the test timeout. With one scan per row, it would visit 5 billion rows.
func TestKeylessTableIsScannedOnce(t *testing.T) {
	images := make([]int64, 100000)
	for i := range images {
		images[i] = int64(i)
	}
	s := connect(t, "CREATE TABLE t (a INT) ENGINE=InnoDB;"+binlogStatement(format)+binlogStatement(changes(binlog.WriteRowsEvent, 200, images...)...))
	slices.Reverse(images)
	expect(t, s, binlogStatement(changes(binlog.DeleteRowsEvent, 200, images[1:]...)...)+"SELECT SUM(a) FROM t", "99999")
}

// FuzzRowEvents applies arbitrary table maps and row images, with all conversions allowed.
func FuzzRowEvents(f *testing.F) {
	const definition = `CREATE TABLE t (a INT, b DECIMAL(10,3), c VARCHAR(5) CHARSET utf8, d BLOB, e BIT(9), f ENUM('x'), g DOUBLE, h DATETIME, i CHAR(3),
		j TIME, UNIQUE (a), KEY (c, b)) ENGINE=InnoDB`
	s := connect(f, definition+"; SET GLOBAL slave_type_conversions = 'ALL_LOSSY,ALL_NON_LOSSY';"+binlogStatement(format))
	source, err := s.Find("test", "t")
	if err != nil {
		f.Fatal(err)
	}
	row := make([][]byte, len(source.Table.Columns))
	for i := range row {
		row[i] = make([]byte, source.Table.Columns[i].ValueBytes())
	}
	for _, t := range []binlog.EventType{binlog.WriteRowsEvent, binlog.UpdateRowsEvent, binlog.DeleteRowsEvent} {
		h := header
		h.Type = t
		image := binlog.AppendRow(nil, source.Table, disk.FormRow, row)
		f.Add(binlog.AppendTableMap(nil, h, 1, source.Table), slices.Concat(binlog.AppendRowsHeader(nil, h, 1, 1, len(row)), image, image))
		events := changes(t, 2, 1, 2)
		f.Add(events[0], events[1])
	}
	f.Fuzz(func(t *testing.T, tableMap, rows []byte) {
		if len(tableMap) < binlog.HeaderSize || len(rows) < binlog.HeaderSize {
			return
		}
		tableMap, rows = slices.Clone(tableMap), slices.Clone(rows)
		binlog.SetSize(tableMap)
		binlog.SetSize(rows)
		sqltest.Run(s, binlogStatement(format)+"BEGIN; INSERT INTO t (a) VALUES (1), (NULL);"+binlogStatement(tableMap, rows)+"SELECT * FROM t")
		if sqltest.Run(s, "ROLLBACK"); s.Released() {
			t.Fatal("the session panicked")
		}
	})
}

// insertInto returns a BINLOG statement that inserts a row into test.t, whose definition on the master is that of test.master.
func insertInto(t *testing.T, s *sql.Session, row ...[]byte) string {
	source, err := s.Find("test", "master")
	if err != nil {
		t.Fatal(err)
	}
	table, h := &disk.Table{Schema: "test", Name: "t", Columns: source.Table.Columns}, header
	h.Type = binlog.WriteRowsEvent
	event := binlog.AppendRow(binlog.AppendRowsHeader(nil, h, 1, binlog.RowsStatementEnd, len(row)), table, disk.FormRow, row)
	binlog.SetSize(event)
	return binlogStatement(format) + binlogStatement(binlog.AppendTableMap(nil, header, 1, table), event)
}

func TestConvertedStrings(t *testing.T) {
	s := connect(t, `CREATE TABLE master (a BINARY(4), b BINARY(4), c BINARY(4), d TEXT CHARSET utf8);
		CREATE TABLE t (a VARBINARY(9), b BLOB, c VARBINARY(3), d TINYTEXT CHARSET utf8);
		SET GLOBAL slave_type_conversions = 'ALL_LOSSY,ALL_NON_LOSSY'`)
	padded := []byte("a\x00\x00\x00")
	expect(t, s, insertInto(t, s, padded, padded, padded, []byte(strings.Repeat("é", 200)))+
		"SELECT CONCAT_WS(' ', HEX(a), HEX(b), HEX(c), LENGTH(d)) FROM t", "61000000 61000000 610000 254")
}
