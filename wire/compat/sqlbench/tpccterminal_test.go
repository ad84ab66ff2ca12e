package sqlbench

import (
	"cmp"
	"fmt"
	"hash"
	"runtime"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// A terminal runs TPC-C's five transactions for one warehouse, without keying and think times. It locks rows in a fixed
// order, so every error is a fault, even a deadlock.
type terminal struct {
	tpccRandom
	t       *testing.T
	conn    *mysqld.Conn
	w, d    int // d is the district of the Stock-Level transaction
	results hash.Hash64
}

// query runs a statement. An error ends the goroutine.
func (c *terminal) query(format string, values ...any) [][][]byte {
	statement := fmt.Sprintf(format, values...)
	rows, err := c.conn.Rows(statement)
	if err != nil {
		c.t.Errorf("%s: %v", statement, err)
		runtime.Goexit()
	}
	fmt.Fprintf(c.results, "%s", rows)
	return rows
}

// transact runs one transaction of the standard mix.
func (c *terminal) transact() {
	c.query("BEGIN")
	switch n, d := c.IntN(100), c.between(1, tpccDistricts); {
	case n < 45:
		if !c.newOrder(d) {
			c.query("ROLLBACK")
			return
		}
	case n < 88:
		c.payment(d)
	case n < 92:
		c.orderStatus(d)
	case n < 96:
		c.delivery()
	default:
		c.stockLevel()
	}
	c.query("COMMIT")
}

// warehouse returns the terminal's own warehouse, or another one in the given share of calls.
func (c *terminal) warehouse(remotePercent int) int {
	if c.warehouses > 1 && c.chance(remotePercent) {
		return (c.w+c.IntN(c.warehouses-1))%c.warehouses + 1
	}
	return c.w
}

func (c *terminal) customerID() int { return c.skewed(1023, 259, 1, c.customers) }

// findCustomer chooses a customer, in most cases by last name.
func (c *terminal) findCustomer(w, d int) string {
	if c.chance(40) {
		return fmt.Sprint(c.customerID())
	}
	rows := c.query("SELECT c FROM customer WHERE w = %d AND d = %d AND last = %s ORDER BY first", w, d, lastName(c.skewed(255, 90, 0, c.customers/3-1)))
	return string(rows[(len(rows)-1)/2][0])
}

// newOrder returns false if an item does not exist, which is the case in one order out of a hundred.
func (c *terminal) newOrder(d int) bool {
	type line struct{ item, supplier int }
	customer, lines, local := c.customerID(), make([]line, c.between(5, 15)), true
	for n := range lines {
		lines[n] = line{c.skewed(8191, 7911, 1, c.items), c.warehouse(1)}
		local = local && lines[n].supplier == c.w
	}
	if c.chance(1) {
		lines[0].item = c.items + 1
	}
	slices.SortFunc(lines, func(a, b line) int { return cmp.Or(a.item-b.item, a.supplier-b.supplier) })
	c.query("SELECT discount, last, credit, tax FROM customer JOIN warehouse USING (w) WHERE w = %d AND d = %d AND c = %d", c.w, d, customer)
	o := c.query("SELECT next_o, tax FROM district WHERE w = %d AND d = %d FOR UPDATE", c.w, d)[0][0]
	c.query("UPDATE district SET next_o = %s + 1 WHERE w = %d AND d = %d", o, c.w, d)
	c.query("INSERT INTO orders VALUES (%d, %d, %s, %d, NOW(), NULL, %d, %t)", c.w, d, o, customer, len(lines), local)
	c.query("INSERT INTO new_order VALUES (%d, %d, %s)", c.w, d, o)
	for n, l := range lines {
		item, quantity := c.query("SELECT price, name, data FROM item WHERE i = %d", l.item), c.between(1, 10)
		if len(item) == 0 {
			return false
		}
		stock := c.query("SELECT quantity, dist_%d, data FROM stock WHERE w = %d AND i = %d FOR UPDATE", d, l.supplier, l.item)[0]
		left, remote := 0, 0
		if fmt.Sscan(string(stock[0]), &left); left < quantity+10 {
			left += 91
		}
		if l.supplier != c.w {
			remote = 1
		}
		c.query("UPDATE stock SET quantity = %d, ytd = ytd + %d, order_cnt = order_cnt + 1, remote_cnt = remote_cnt + %d WHERE w = %d AND i = %d",
			left-quantity, quantity, remote, l.supplier, l.item)
		c.query("INSERT INTO order_line VALUES (%d, %d, %s, %d, %d, %d, NULL, %d, %d * %s, '%s')", c.w, d, o, n+1, l.item, l.supplier, quantity, quantity, item[0][0], stock[1])
	}
	return true
}

func (c *terminal) payment(d int) {
	const address = "street_1, street_2, city, state, zip"
	amount, homeW, homeD := c.money(100, 500000), c.warehouse(15), d
	if homeW != c.w {
		homeD = c.between(1, tpccDistricts)
	}
	c.query("UPDATE warehouse SET ytd = ytd + %s WHERE w = %d", amount, c.w)
	warehouse := c.query("SELECT name, %s FROM warehouse WHERE w = %d", address, c.w)[0][0]
	c.query("UPDATE district SET ytd = ytd + %s WHERE w = %d AND d = %d", amount, c.w, d)
	district := c.query("SELECT name, %s FROM district WHERE w = %d AND d = %d", address, c.w, d)[0][0]
	id, note := c.findCustomer(homeW, homeD), ""
	key := fmt.Sprintf("w = %d AND d = %d AND c = %s", homeW, homeD, id)
	customer := c.query("SELECT credit, first, middle, last, %s, phone, since, credit_lim, discount, balance FROM customer WHERE %s FOR UPDATE", address, key)[0]
	if string(customer[0]) == "BC" {
		old := c.query("SELECT data FROM customer WHERE %s FOR UPDATE", key)[0][0]
		note = fmt.Sprintf(", data = '%.500s'", fmt.Sprintf("%s %d %d %d %d %s %s", id, homeD, homeW, d, c.w, amount, old))
	}
	c.query("UPDATE customer SET balance = balance - %s, ytd_payment = ytd_payment + %s, payment_cnt = payment_cnt + 1%s WHERE %s", amount, amount, note, key)
	c.query("INSERT INTO history VALUES (%d, %d, %s, %d, %d, NOW(), %s, '%s    %s')", homeW, homeD, id, c.w, d, amount, warehouse, district)
}

func (c *terminal) orderStatus(d int) {
	id := c.findCustomer(c.w, d)
	c.query("SELECT balance, first, middle, last FROM customer WHERE w = %d AND d = %d AND c = %s", c.w, d, id)
	o := c.query("SELECT o, entered, carrier FROM orders WHERE w = %d AND d = %d AND c = %s ORDER BY o DESC LIMIT 1", c.w, d, id)[0][0]
	c.query("SELECT i, supply_w, quantity, amount, delivered FROM order_line WHERE w = %d AND d = %d AND o = %s ORDER BY number", c.w, d, o)
}

// delivery commits after each district, as the specification allows. Otherwise its gap locks could cause deadlocks.
func (c *terminal) delivery() {
	carrier := c.between(1, 10)
	for d := 1; d <= tpccDistricts; d++ {
		if d > 1 {
			c.query("COMMIT AND CHAIN")
		}
		oldest := c.query("SELECT o FROM new_order WHERE w = %d AND d = %d ORDER BY o LIMIT 1 FOR UPDATE", c.w, d)
		if len(oldest) == 0 {
			continue
		}
		key := fmt.Sprintf("w = %d AND d = %d AND o = %s", c.w, d, oldest[0][0])
		c.query("DELETE FROM new_order WHERE %s", key)
		customer := c.query("SELECT c FROM orders WHERE %s", key)[0][0]
		c.query("UPDATE orders SET carrier = %d WHERE %s", carrier, key)
		c.query("UPDATE order_line SET delivered = NOW() WHERE %s", key)
		total := c.query("SELECT SUM(amount) FROM order_line WHERE %s", key)[0][0]
		c.query("UPDATE customer SET balance = balance + %s, delivery_cnt = delivery_cnt + 1 WHERE w = %d AND d = %d AND c = %s", total, c.w, d, customer)
	}
}

func (c *terminal) stockLevel() {
	next := c.query("SELECT next_o FROM district WHERE w = %d AND d = %d", c.w, c.d)[0][0]
	c.query("SELECT COUNT(DISTINCT i) FROM order_line JOIN stock s USING (w, i) WHERE w = %d AND d = %d AND o >= %s - 20 AND o < %s AND s.quantity < %d",
		c.w, c.d, next, next, c.between(10, 20))
}
