package sqlbench

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const tpccDistricts = 10 // in each warehouse

// A tpccSize has the cardinalities of a database. TPC-C prescribes 100,000 items, and 3,000 customers in each district.
type tpccSize struct{ warehouses, items, customers int }

const tpccAddress = "street_1 VARCHAR(20), street_2 VARCHAR(20), city VARCHAR(20), state CHAR(2), zip CHAR(9)"

// In these tables, w, d, c, o and i are the IDs of a warehouse, a district, a customer, an order and an item.
var tpccTables = map[string]string{
	"warehouse": "w SMALLINT PRIMARY KEY, name VARCHAR(10), " + tpccAddress + ", tax DECIMAL(4,4), ytd DECIMAL(12,2)",
	"district":  "w SMALLINT, d TINYINT, name VARCHAR(10), " + tpccAddress + ", tax DECIMAL(4,4), ytd DECIMAL(12,2), next_o INT, PRIMARY KEY (w, d)",
	"customer": "w SMALLINT, d TINYINT, c INT, first VARCHAR(16), middle CHAR(2), last VARCHAR(16), " + tpccAddress + `, phone CHAR(16), since DATETIME,
		credit CHAR(2), credit_lim DECIMAL(12,2), discount DECIMAL(4,4), balance DECIMAL(12,2), ytd_payment DECIMAL(12,2), payment_cnt SMALLINT,
		delivery_cnt SMALLINT, data VARCHAR(500), PRIMARY KEY (w, d, c), KEY (w, d, last, first)`,
	"history":   "c_w SMALLINT, c_d TINYINT, c INT, w SMALLINT, d TINYINT, paid DATETIME, amount DECIMAL(6,2), data VARCHAR(24)",
	"new_order": "w SMALLINT, d TINYINT, o INT, PRIMARY KEY (w, d, o)",
	"orders":    "w SMALLINT, d TINYINT, o INT, c INT, entered DATETIME, carrier TINYINT, line_cnt TINYINT, all_local TINYINT, PRIMARY KEY (w, d, o), KEY (w, d, c, o)",
	"order_line": `w SMALLINT, d TINYINT, o INT, number TINYINT, i INT, supply_w SMALLINT, delivered DATETIME, quantity TINYINT, amount DECIMAL(6,2),
		dist_info CHAR(24), PRIMARY KEY (w, d, o, number)`,
	"item": "i INT PRIMARY KEY, image INT, name VARCHAR(24), price DECIMAL(5,2), data VARCHAR(50)",
	"stock": `w SMALLINT, i INT, quantity SMALLINT, dist_1 CHAR(24), dist_2 CHAR(24), dist_3 CHAR(24), dist_4 CHAR(24), dist_5 CHAR(24), dist_6 CHAR(24),
		dist_7 CHAR(24), dist_8 CHAR(24), dist_9 CHAR(24), dist_10 CHAR(24), ytd INT, order_cnt SMALLINT, remote_cnt SMALLINT, data VARCHAR(50), PRIMARY KEY (w, i)`,
}

// tpccSession starts each connection. The clock is fixed, so that all servers store the same rows.
const tpccSession = "USE tpcc; SET NAMES latin1; SET timestamp = 1700000000"

// A tpccRandom draws values. Its strings are SQL literals.
type tpccRandom struct {
	*rand.Rand
	tpccSize
}

func (r tpccRandom) between(low, high int) int { return low + r.IntN(high-low+1) }
func (r tpccRandom) chance(percent int) bool   { return r.IntN(100) < percent }

// skewed is the specification's NURand, with its constants A and C.
func (r tpccRandom) skewed(a, c, low, high int) int {
	return ((r.between(0, a)|r.between(low, high))+c)%(high-low+1) + low
}

func (r tpccRandom) money(lowCents, highCents int) string {
	cents := r.between(lowCents, highCents)
	return fmt.Sprintf("%d.%02d", cents/100, cents%100)
}

func (r tpccRandom) text(shortest, longest int) string {
	letters := make([]byte, r.between(shortest, longest))
	for i := range letters {
		letters[i] = byte(r.between('a', 'z'))
	}
	return "'" + string(letters) + "'"
}

func (r tpccRandom) address() string {
	return fmt.Sprintf("%s,%s,%s,%s,'%04d11111'", r.text(10, 20), r.text(10, 20), r.text(10, 20), r.text(2, 2), r.IntN(10000))
}

func (r tpccRandom) brandData() string {
	const mark = "ORIGINAL"
	data := []byte(r.text(26, 50))
	if r.chance(10) {
		copy(data[r.between(1, len(data)-1-len(mark)):], mark)
	}
	return string(data)
}

var tpccSyllables = strings.Fields("BAR OUGHT ABLE PRI PRES ESE ANTI CALLY ATION EING")

func lastName(n int) string {
	return "'" + tpccSyllables[n/100] + tpccSyllables[n/10%10] + tpccSyllables[n%10] + "'"
}

// A tpccLoader sends rows in multi-row INSERTs, as a dump does.
type tpccLoader struct {
	tpccRandom
	server  *mysqld.Server
	pending map[string][]string
}

func (l *tpccLoader) add(table, format string, values ...any) {
	if l.pending[table] = append(l.pending[table], fmt.Sprintf(format, values...)); len(l.pending[table]) == 1000 {
		l.flush(table)
	}
}

func (l *tpccLoader) flush(table string) {
	l.server.Must("INSERT INTO %s VALUES (%s)", table, strings.Join(l.pending[table], "),("))
	delete(l.pending, table)
}

// load creates and fills the database tpcc.
func (size tpccSize) load(s *mysqld.Server) {
	s.Must("CREATE DATABASE tpcc CHARSET latin1; " + tpccSession)
	for table, columns := range tpccTables {
		s.Must("CREATE TABLE %s (%s) ENGINE=InnoDB", table, columns)
	}
	l := &tpccLoader{tpccRandom{rand.New(rand.NewPCG(1, 1)), size}, s, map[string][]string{}}
	for i := 1; i <= size.items; i++ {
		l.add("item", "%d,%d,%s,%s,%s", i, l.between(1, 10000), l.text(14, 24), l.money(100, 10000), l.brandData())
	}
	for w := 1; w <= size.warehouses; w++ {
		l.add("warehouse", "%d,%s,%s,0.%04d,%d", w, l.text(6, 10), l.address(), l.between(0, 2000), 10*size.customers*tpccDistricts)
		for i := 1; i <= size.items; i++ {
			info := ""
			for range tpccDistricts {
				info += "," + l.text(24, 24)
			}
			l.add("stock", "%d,%d,%d%s,0,0,0,%s", w, i, l.between(10, 100), info, l.brandData())
		}
		for d := 1; d <= tpccDistricts; d++ {
			l.add("district", "%d,%d,%s,%s,0.%04d,%d,%d", w, d, l.text(6, 10), l.address(), l.between(0, 2000), 10*size.customers, size.customers+1)
			for n, buyer := range l.Perm(size.customers) {
				l.addCustomer(w, d, n+1)
				l.addOrder(w, d, n+1, buyer+1)
			}
		}
	}
	for table := range l.pending {
		l.flush(table)
	}
}

func (l *tpccLoader) addCustomer(w, d, c int) {
	name, credit := c-1, "GC"
	if name >= l.customers/3 {
		name = l.skewed(255, 10, 0, l.customers/3-1)
	}
	if l.chance(10) {
		credit = "BC"
	}
	l.add("customer", "%d,%d,%d,%s,'OE',%s,%s,'%016d',NOW(),'%s',50000,0.%04d,-10,10,1,0,%s",
		w, d, c, l.text(8, 16), lastName(name), l.address(), l.Int64N(1e16), credit, l.between(0, 5000), l.text(300, 500))
	l.add("history", "%d,%d,%d,%d,%d,NOW(),10,%s", w, d, c, w, d, l.text(12, 24))
}

func (l *tpccLoader) addOrder(w, d, o, c int) {
	lines, carrier, delivered, lowCents, highCents := l.between(5, 15), fmt.Sprint(l.between(1, 10)), "NOW()", 0, 0
	if o > l.customers*7/10 {
		carrier, delivered, lowCents, highCents = "NULL", "NULL", 1, 999999
		l.add("new_order", "%d,%d,%d", w, d, o)
	}
	l.add("orders", "%d,%d,%d,%d,NOW(),%s,%d,1", w, d, o, c, carrier, lines)
	for n := range lines {
		l.add("order_line", "%d,%d,%d,%d,%d,%d,%s,5,%s,%s", w, d, o, n+1, l.between(1, l.items), w, delivered, l.money(lowCents, highCents), l.text(24, 24))
	}
}
