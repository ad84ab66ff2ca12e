package sqlbench

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"
)

// Schema creates the tables. Each foreign key column has an index.
var Schema = []string{
	`CREATE TABLE region (r_regionkey INT NOT NULL PRIMARY KEY, r_name CHAR(25) NOT NULL, r_comment VARCHAR(152))`,
	`CREATE TABLE nation (n_nationkey INT NOT NULL PRIMARY KEY, n_name CHAR(25) NOT NULL, n_regionkey INT NOT NULL, n_comment VARCHAR(152), KEY (n_regionkey))`,
	`CREATE TABLE supplier (s_suppkey INT NOT NULL PRIMARY KEY, s_name CHAR(25) NOT NULL, s_address VARCHAR(40) NOT NULL, s_nationkey INT NOT NULL,
		s_phone CHAR(15) NOT NULL, s_acctbal DECIMAL(15,2) NOT NULL, s_comment VARCHAR(101) NOT NULL, KEY (s_nationkey))`,
	`CREATE TABLE customer (c_custkey INT NOT NULL PRIMARY KEY, c_name VARCHAR(25) NOT NULL, c_address VARCHAR(40) NOT NULL, c_nationkey INT NOT NULL,
		c_phone CHAR(15) NOT NULL, c_acctbal DECIMAL(15,2) NOT NULL, c_mktsegment CHAR(10) NOT NULL, c_comment VARCHAR(117) NOT NULL, KEY (c_nationkey))`,
	`CREATE TABLE part (p_partkey INT NOT NULL PRIMARY KEY, p_name VARCHAR(55) NOT NULL, p_mfgr CHAR(25) NOT NULL, p_brand CHAR(10) NOT NULL,
		p_type VARCHAR(25) NOT NULL, p_size INT NOT NULL, p_container CHAR(10) NOT NULL, p_retailprice DECIMAL(15,2) NOT NULL, p_comment VARCHAR(23) NOT NULL)`,
	`CREATE TABLE partsupp (ps_partkey INT NOT NULL, ps_suppkey INT NOT NULL, ps_availqty INT NOT NULL, ps_supplycost DECIMAL(15,2) NOT NULL,
		ps_comment VARCHAR(199) NOT NULL, PRIMARY KEY (ps_partkey, ps_suppkey), KEY (ps_suppkey))`,
	`CREATE TABLE orders (o_orderkey INT NOT NULL PRIMARY KEY, o_custkey INT NOT NULL, o_orderstatus CHAR(1) NOT NULL, o_totalprice DECIMAL(15,2) NOT NULL,
		o_orderdate DATE NOT NULL, o_orderpriority CHAR(15) NOT NULL, o_clerk CHAR(15) NOT NULL, o_shippriority INT NOT NULL, o_comment VARCHAR(79) NOT NULL,
		KEY (o_custkey))`,
	`CREATE TABLE lineitem (l_orderkey INT NOT NULL, l_partkey INT NOT NULL, l_suppkey INT NOT NULL, l_linenumber INT NOT NULL, l_quantity DECIMAL(15,2) NOT NULL,
		l_extendedprice DECIMAL(15,2) NOT NULL, l_discount DECIMAL(15,2) NOT NULL, l_tax DECIMAL(15,2) NOT NULL, l_returnflag CHAR(1) NOT NULL,
		l_linestatus CHAR(1) NOT NULL, l_shipdate DATE NOT NULL, l_commitdate DATE NOT NULL, l_receiptdate DATE NOT NULL, l_shipinstruct CHAR(25) NOT NULL,
		l_shipmode CHAR(10) NOT NULL, l_comment VARCHAR(44) NOT NULL, PRIMARY KEY (l_orderkey, l_linenumber), KEY (l_partkey, l_suppkey), KEY (l_suppkey))`,
}

// Rows at scale 1. An order has four line items on average.
const (
	suppliersPerScale = 10_000
	customersPerScale = 150_000
	partsPerScale     = 200_000
	ordersPerScale    = 1_500_000
	suppliersPerPart  = 4
	rowsPerInsert     = 1000
)

var (
	regions = []string{"AFRICA", "AMERICA", "ASIA", "EUROPE", "MIDDLE EAST"}
	// Nation i is in region i/5.
	nations = []string{"ALGERIA", "ETHIOPIA", "KENYA", "MOROCCO", "MOZAMBIQUE", "ARGENTINA", "BRAZIL", "CANADA", "PERU", "UNITED STATES", "INDIA", "INDONESIA",
		"JAPAN", "CHINA", "VIETNAM", "FRANCE", "GERMANY", "ROMANIA", "RUSSIA", "UNITED KINGDOM", "EGYPT", "IRAN", "IRAQ", "JORDAN", "SAUDI ARABIA"}
	segments     = strings.Fields("AUTOMOBILE BUILDING FURNITURE MACHINERY HOUSEHOLD")
	priorities   = []string{"1-URGENT", "2-HIGH", "3-MEDIUM", "4-NOT SPECIFIED", "5-LOW"}
	instructions = []string{"DELIVER IN PERSON", "COLLECT COD", "NONE", "TAKE BACK RETURN"}
	shipModes    = []string{"REG AIR", "AIR", "RAIL", "SHIP", "TRUCK", "MAIL", "FOB"}
	grades       = strings.Fields("STANDARD SMALL MEDIUM LARGE ECONOMY PROMO")
	finishes     = strings.Fields("ANODIZED BURNISHED PLATED POLISHED BRUSHED")
	metals       = strings.Fields("TIN NICKEL BRASS STEEL COPPER")
	sizes        = strings.Fields("SM LG MED JUMBO WRAP")
	containers   = strings.Fields("CASE BOX BAG JAR PKG PACK CAN DRUM")
	colours      = strings.Fields(`amber apricot ash azure basalt beige berry black blue brick bronze brown butter canary caramel cedar celery chalk cherry
		cinder citrus clay cloud cobalt cocoa copper coral cream crimson cyan denim dune ebony ember fern flame flint fog forest garnet ginger gold granite
		grape green grey hazel honey indigo iris ivory jade khaki lava lemon lilac lime linen maple maroon melon mint moss navy oat ochre olive onyx opal
		orange peach pearl pepper pine pink plum purple red rose ruby rust sage sand silver slate snow steel tan teal violet white yellow`)
	words = strings.Fields(`special requests pending deposits packages accounts final regular express quick careful bold even silent late early crates
		pallets invoices arrive wait move above among across along the some ideas plans notes sealed fragile heavy`)
)

// A generator writes the rows of all tables as INSERT statements.
type generator struct {
	*rand.Rand
	exec    func(statement string) error
	err     error
	pending map[string]*insert

	suppliers, customers, parts, orders int
}

// An insert is a statement that is being built.
type insert struct {
	text []byte
	rows int
}

// Load creates and fills the tables in a connection's current database. exec runs a statement on that connection. Scale
// 1 has six million line items. The data depends only on the scale.
func Load(scale float64, exec func(statement string) error) error {
	count := func(perScale int) int { return max(int(scale*float64(perScale)), 2*suppliersPerPart) }
	g := &generator{Rand: rand.New(rand.NewPCG(1, 1)), exec: exec, pending: map[string]*insert{},
		suppliers: count(suppliersPerScale), customers: count(customersPerScale), parts: count(partsPerScale), orders: count(ordersPerScale)}
	for _, create := range Schema {
		g.run(create + " ENGINE=InnoDB")
	}
	g.addPlaces()
	g.addCompanies()
	g.addParts()
	for i := 0; i < g.orders && g.err == nil; i++ {
		g.addOrder(i/8*32 + i%8 + 1) // the keys have gaps
	}
	for _, table := range strings.Fields("region nation supplier customer part partsupp orders lineitem") {
		g.flush(table)
		g.run("ANALYZE TABLE " + table)
	}
	return g.err
}

func (g *generator) run(statement string) {
	if g.err != nil {
		return
	}
	if err := g.exec(statement); err != nil {
		g.err = fmt.Errorf("%.60s: %w", statement, err)
	}
}

func (g *generator) addRow(table, format string, values ...any) {
	in := g.pending[table]
	if in == nil {
		in = &insert{text: []byte("INSERT INTO " + table + " VALUES ")}
		g.pending[table] = in
	}
	in.text = append(fmt.Appendf(append(in.text, '('), format, values...), "),"...)
	if in.rows++; in.rows == rowsPerInsert {
		g.flush(table)
	}
}

func (g *generator) flush(table string) {
	if in := g.pending[table]; in != nil {
		g.run(string(in.text[:len(in.text)-1]))
		delete(g.pending, table)
	}
}

func (g *generator) between(low, high int) int { return low + g.IntN(high-low+1) }

func (g *generator) pick(from []string) string { return from[g.IntN(len(from))] }

// text returns random words, with a total length between two fifths of the given maximum and the maximum.
func (g *generator) text(most int) string {
	length := g.between(most*2/5, most)
	var b []byte
	for len(b) < length {
		b = append(append(b, g.pick(words)...), ' ')
	}
	return strings.TrimRight(string(b[:length]), " ")
}

func (g *generator) phone(nation int) string {
	return fmt.Sprintf("%d-%d-%d-%d", 10+nation, g.between(100, 999), g.between(100, 999), g.between(1000, 9999))
}

func money(cents int) string { return fmt.Sprintf("%.2f", float64(cents)/100) }

func (g *generator) addPlaces() {
	for i, name := range regions {
		g.addRow("region", "%d,'%s','%s'", i, name, g.text(115))
	}
	for i, name := range nations {
		g.addRow("nation", "%d,'%s',%d,'%s'", i, name, i/len(regions), g.text(115))
	}
}

func (g *generator) addCompanies() {
	for key := 1; key <= g.suppliers; key++ {
		nation, comment := g.IntN(len(nations)), g.text(100)
		if g.IntN(200) == 0 {
			comment = "Customer " + g.text(40) + " Complaints"
		}
		g.addRow("supplier", "%d,'Supplier#%09d','%s',%d,'%s',%s,'%s'", key, key, g.text(40), nation, g.phone(nation), money(g.between(-99_999, 999_999)), comment)
	}
	for key := 1; key <= g.customers; key++ {
		nation := g.IntN(len(nations))
		g.addRow("customer", "%d,'Customer#%09d','%s',%d,'%s',%s,'%s','%s'", key, key, g.text(40), nation, g.phone(nation), money(g.between(-99_999, 999_999)),
			g.pick(segments), g.text(116))
	}
}

func priceInCents(part int) int { return 90_000 + part/10%20_001 + part%1000*100 }

// supplierOf returns the key of a part's nth supplier.
func (g *generator) supplierOf(part, n int) int {
	return (part+part/g.suppliers+n*(g.suppliers/suppliersPerPart))%g.suppliers + 1
}

func (g *generator) addParts() {
	for key := 1; key <= g.parts; key++ {
		name := strings.Join([]string{g.pick(colours), g.pick(colours), g.pick(colours), g.pick(colours), g.pick(colours)}, " ")
		maker := g.between(1, 5)
		g.addRow("part", "%d,'%s','Manufacturer#%d','Brand#%d%d','%s %s %s',%d,'%s %s',%s,'%s'", key, name, maker, maker, g.between(1, 5),
			g.pick(grades), g.pick(finishes), g.pick(metals), g.between(1, 50), g.pick(sizes), g.pick(containers), money(priceInCents(key)), g.text(22))
		for n := range suppliersPerPart {
			g.addRow("partsupp", "%d,%d,%d,%s,'%s'", key, g.supplierOf(key, n), g.between(1, 9999), money(g.between(100, 100_000)), g.text(198))
		}
	}
}

// Days since 1992-01-01.
const (
	lastOrderDay = 2405
	today        = 1263
)

func date(day int) string {
	return time.Date(1992, 1, 1+day, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
}

func (g *generator) addOrder(key int) {
	customer := g.between(1, g.customers)
	if customer%3 == 0 { // a third of the customers order nothing
		customer--
	}
	ordered, lines, total, open := g.IntN(lastOrderDay+1), g.between(1, 7), 0, 0
	for line := 1; line <= lines; line++ {
		part, quantity, discount, tax := g.between(1, g.parts), g.between(1, 50), g.IntN(11), g.IntN(9)
		shipped := ordered + g.between(1, 121)
		received, price := shipped+g.between(1, 30), quantity*priceInCents(part)
		flag, status := "N", "F"
		if received <= today {
			flag = g.pick([]string{"R", "A"})
		}
		if shipped > today {
			status = "O"
			open++
		}
		total += price * (100 - discount) / 100 * (100 + tax) / 100
		g.addRow("lineitem", "%d,%d,%d,%d,%d,%s,0.%02d,0.%02d,'%s','%s','%s','%s','%s','%s','%s','%s'", key, part, g.supplierOf(part, g.IntN(suppliersPerPart)), line,
			quantity, money(price), discount, tax, flag, status, date(shipped), date(ordered+g.between(30, 90)), date(received), g.pick(instructions), g.pick(shipModes), g.text(43))
	}
	status := "P"
	switch open {
	case 0:
		status = "F"
	case lines:
		status = "O"
	}
	g.addRow("orders", "%d,%d,'%s',%s,'%s','%s','Clerk#%09d',0,'%s'", key, customer, status, money(total), date(ordered), g.pick(priorities), g.between(1, 1000), g.text(78))
}
