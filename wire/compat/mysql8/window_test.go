package mysql8

import (
	"strconv"
	"strings"
	"testing"
)

// sampleColumns lists the columns of the table `sample`, and the values from which its rows are drawn.
var sampleColumns = []struct{ definition, values string }{
	{"i INT", "-300|-1|0|1|2|3|256|70000"},
	{"n TINYINT NOT NULL", "0|1|2"},
	{"u BIGINT UNSIGNED", "10|11|9223372036854775808|18446744073709551000"},
	{"d DECIMAL(8,2)", "-10.25|-0.01|0|0.5|1|999999.99"},
	{"wide DECIMAL(45,20)", "-1e20|-0.00000000000000000001|0|1.5|123456789012345678901234.5"},
	{"x DOUBLE", "-1e10|-0.1|0|0.1|0.7|2.5|1e17"},
	{"f FLOAT", "-1.1|0|2.25|3.3"},
	{"s VARCHAR(9)", "''|'a'|'a '|'B'|'é'|'12'"},
	{"l CHAR(3) CHARSET latin1", "''|'a'|'Z'|'ö'"},
	{"e ENUM('z','a','m')", "1|2|3"},
	{"day DATE", "'2023-12-31'|'2024-01-31'|'2024-02-28'|'2024-02-29'|'2024-03-01'"},
	{"at DATETIME(3)", "'2024-01-01'|'2024-01-01 00:00:01.5'|'2024-01-01 01:00'|'2024-01-02'|'2024-02-01'"},
	{"ts TIMESTAMP(2)", "'2024-01-01'|'2024-01-01 00:00:00.25'|'2024-01-02'"},
	{"ti TIME", "'-01:00'|'00:00'|'00:30'|'01:00'|'100:00'"},
}

func (p *pair) pickOf(choices string) string { return p.pick(strings.Split(choices, "|")...) }

func (p *pair) createSample(rows int) {
	definition, tuples := "id INT PRIMARY KEY", make([]string, rows)
	for i := range tuples {
		tuples[i] = strconv.Itoa(i + 1)
	}
	for _, c := range sampleColumns {
		definition += ", " + c.definition
		for i := range tuples {
			if p.IntN(6) == 0 && !strings.HasSuffix(c.definition, "NOT NULL") {
				tuples[i] += ", NULL"
			} else {
				tuples[i] += ", " + p.pickOf(c.values)
			}
		}
	}
	p.must("DROP TABLE IF EXISTS sample; CREATE TABLE sample (" + definition + ", KEY (n, i)); INSERT INTO sample VALUES (" + strings.Join(tuples, "), (") + ")")
}

const (
	exactSamples  = "i|n|u|d|wide|i + n|d * 2"
	sortedSamples = exactSamples + "|x|f|s|l|e|day|at|ts|ti|i % 2|UPPER(s)|i IS NULL|DATE(at)|COALESCE(i, d)"
)

// frameBounds returns two bounds in a valid order.
func (p *pair) frameBounds(offsets string) string {
	bound := func(kind int) string {
		n := p.pickOf(offsets)
		return []string{"UNBOUNDED PRECEDING", n + " PRECEDING", "CURRENT ROW", n + " FOLLOWING", "UNBOUNDED FOLLOWING"}[kind]
	}
	start := p.IntN(4)
	return " BETWEEN " + bound(start) + " AND " + bound(max(start, 1+p.IntN(4)))
}

// windowCall returns a call whose result does not depend on the order of peers.
func (p *pair) windowCall(rowOffsets string) string {
	value := func() string { return p.pickOf(sortedSamples) }
	over := " OVER (" + p.pick("", "", "PARTITION BY n", "PARTITION BY "+value(), "PARTITION BY n, "+value())
	by := func(keys string) string { return over + " ORDER BY " + p.pickOf(keys) + p.pick("", " DESC") }
	unique := by(sortedSamples) + p.pick(", id", ", id DESC")
	rows := unique + p.pick("", " ROWS"+p.frameBounds(rowOffsets), " ROWS"+p.frameBounds(rowOffsets)) + ")"
	anyFrame := p.pick(rows, rows, over+")", by(sortedSamples)+")",
		by("i|n|d|wide|f|id")+" RANGE"+p.frameBounds("0|1|2|0.5|300")+")",
		by("day|at|ts")+" RANGE"+p.frameBounds("INTERVAL 1 DAY|INTERVAL 1 MONTH|INTERVAL 1.5 SECOND|INTERVAL '1:00' HOUR_MINUTE")+")",
		by("ti")+" RANGE"+p.frameBounds("INTERVAL 30 MINUTE|INTERVAL 1 HOUR")+")")
	return p.pick(
		p.pickOf("RANK()|DENSE_RANK()|PERCENT_RANK()|CUME_DIST()")+p.pick(over, by(sortedSamples), unique)+")",
		p.pickOf("ROW_NUMBER()|NTILE(1)|NTILE(3)|NTILE(50)")+unique+")",
		p.pickOf("LAG(|LEAD(")+p.pick(value(), value()+", "+p.pickOf(rowOffsets), p.pickOf("i|d|x|s|l")+", 1, "+p.pickOf("0|n|1.5|'é'|NULL"), "day, 2, at")+")"+unique+")",
		p.pick("FIRST_VALUE("+value(), "LAST_VALUE("+value(), "NTH_VALUE("+value()+", 2")+")"+rows,
		p.pickOf("SUM(|AVG(")+p.pickOf(exactSamples)+")"+anyFrame,
		p.pickOf("MIN(|MAX(|COUNT(")+value()+")"+anyFrame,
		p.pickOf("COUNT(*)|BIT_AND(i)|BIT_OR(u)|BIT_XOR(id)")+anyFrame,
		p.pick(p.pickOf("SUM(|AVG(|STD(|VAR_SAMP(")+p.pickOf("x|f|i")+")", "JSON_ARRAYAGG("+p.pickOf("i|s|day")+")")+unique+" ROWS "+p.pickOf("0|2|20")+" PRECEDING)")
}

// TestWindows avoids lookups by primary key, after which MySQL ignores frames and partitions.
func TestWindows(t *testing.T) {
	p := newPair(t)
	for range 30 {
		p.createSample(1 + p.IntN(24))
		for range 40 {
			a, b := p.windowCall("0|1|2|5"), p.windowCall("0|1|3|100")
			from := " FROM sample" + p.pickOf("||| WHERE n = 1| WHERE i > 0| WHERE id < 2| WHERE id < 0")
			number := p.pickOf("ROW_NUMBER()|SUM(n)|LAG(i)") + " OVER (ORDER BY " + p.pickOf(sortedSamples) + ", id)"
			p.query(p.pick(
				"SELECT id, "+a+" a"+from+" ORDER BY id",
				"SELECT id, "+a+" a, "+b+" b"+from+" ORDER BY id DESC"+p.pickOf("| LIMIT 2| LIMIT 2, 3"),
				"SELECT * FROM (SELECT id, n, "+a+" a"+from+") w WHERE n <> 1 ORDER BY id"), true)
			p.query(p.pick(
				"SELECT DISTINCT n, "+number+" DIV 3 a"+from,
				"SELECT id"+from+" ORDER BY "+number+" DESC, id LIMIT 3",
				"SELECT id FROM sample WHERE (id, n) IN (SELECT id, "+number+" % 3"+from+")",
				"SELECT id, (SELECT "+number+" + o.n FROM sample WHERE n = o.n ORDER BY id LIMIT 1) a FROM sample o",
				"SELECT n, i, SUM(SUM(d)) OVER w a, RANK() OVER (w ORDER BY COUNT(*)) b"+from+" GROUP BY n, i"+p.pickOf("| WITH ROLLUP")+
					p.pickOf("| HAVING MAX(id) > 3")+" WINDOW w AS (PARTITION BY n)"), false)
		}
	}
}

// TestSpilledWindows uses partitions and frames that exceed the memory of a sort.
func TestSpilledWindows(t *testing.T) {
	p := newPair(t)
	p.createSample(2600)
	p.mustOn(p.panda, "SET sort_buffer_size = 32768")
	p.must("ALTER TABLE sample ADD padding CHAR(200); UPDATE sample SET padding = REPEAT(id, 50)")
	for range 30 {
		p.exec("SELECT id, CRC32(padding), " + p.windowCall("1|130|1024|1100") + " FROM sample")
	}
}
