package mysqlplans

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"
)

// A shop generates the tables of a web shop, and the queries that an application runs on them. Every query with LIMIT
// has a total order, so that its result is the same under every plan.
type shop struct {
	*rand.Rand
	orders, users int
}

const categories = 40

var (
	states = []string{"new", "paid", "paid", "sent", "sent", "sent", "sent", "sent", "sent", "lost"}
	opened = time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
)

// load returns the statements that create and fill the tables.
func (s *shop) load() []string {
	all := []string{
		"CREATE DATABASE shop", "USE shop",
		"CREATE TABLE category (id INT PRIMARY KEY, name VARCHAR(20) NOT NULL, parent INT) ENGINE=InnoDB",
		`CREATE TABLE user (id INT PRIMARY KEY, email VARCHAR(40) NOT NULL, country INT NOT NULL, age INT, name VARCHAR(20),
			UNIQUE (email), KEY (country, age), KEY (name)) ENGINE=InnoDB DEFAULT CHARSET=utf8`,
		`CREATE TABLE orders (id INT PRIMARY KEY, user INT NOT NULL, state VARCHAR(8) NOT NULL, at DATETIME NOT NULL, category INT, total DECIMAL(9,2) NOT NULL,
			coupon INT, KEY (user, at), KEY (state, at), KEY (at), KEY (category, total)) ENGINE=InnoDB`,
		"CREATE TABLE visit (id INT PRIMARY KEY, user INT, page INT NOT NULL, day INT NOT NULL, seconds INT, KEY (user), KEY (page, day)) ENGINE=MyISAM",
	}
	fill := func(table string, rows int, row func(id int) string) {
		for from := 1; from <= rows; from += 2000 {
			var values []string
			for id := from; id <= min(from+1999, rows); id++ {
				values = append(values, fmt.Sprintf("(%d,%s)", id, row(id)))
			}
			all = append(all, "INSERT INTO "+table+" VALUES "+strings.Join(values, ","))
		}
	}
	fill("category", categories, func(id int) string { return fmt.Sprintf("'kind %d',%s", id, s.orNull(1+id/8)) })
	fill("user", s.users, func(id int) string {
		return fmt.Sprintf("'u%d@example.com',%d,%s,'name%d'", id, s.skewed(50), s.orNull(18+s.IntN(60)), s.IntN(s.users/3))
	})
	fill("orders", s.orders, func(id int) string {
		return fmt.Sprintf("%d,'%s',%s,%s,%d.%02d,%s", s.user(), s.pick(states...), s.at(id+s.IntN(50)), s.orNull(1+s.skewed(categories)), s.IntN(500), s.IntN(100), s.orNull(s.IntN(s.users)))
	})
	fill("visit", s.orders, func(id int) string {
		return fmt.Sprintf("%s,%d,%d,%s", s.orNull(s.user()), s.skewed(300), id*365/s.orders, s.orNull(s.IntN(600)))
	})
	return append(all, "ANALYZE TABLE category, user, orders, visit")
}

func (s *shop) pick(choices ...string) string { return choices[s.IntN(len(choices))] }
func (s *shop) skewed(n int) int              { return min(s.IntN(n), s.IntN(n)) }
func (s *shop) user() int                     { return 1 + s.IntN(s.users) }
func (s *shop) order() int                    { return 1 + s.IntN(s.orders) }
func (s *shop) limit() string {
	return s.pick(" LIMIT 1", " LIMIT 10", " LIMIT 10", " LIMIT 25", " LIMIT 40, 20")
}

func (s *shop) orNull(n int) string {
	if s.IntN(20) == 0 {
		return "NULL"
	}
	return fmt.Sprint(n)
}

// The method `at` returns the time at which an order was placed.
func (s *shop) at(order int) string {
	return "'" + opened.Add(time.Duration(order)*5*time.Minute).Format(time.DateTime) + "'"
}

func (s *shop) list(n int, value func() int) string {
	values := make([]string, 1+s.IntN(n))
	for i := range values {
		values[i] = fmt.Sprint(value())
	}
	return strings.Join(values, ",")
}

func (s *shop) oneOf(choices ...func() string) string { return choices[s.IntN(len(choices))]() }

// narrowOrders returns an indexed condition on the table `orders o`. The condition matches at most a few hundred rows.
func (s *shop) narrowOrders() string {
	n, f := s.order(), fmt.Sprintf
	return s.pick(
		f("o.user = %d", s.user()),
		f("o.user IN (%s)", s.list(8, s.user)),
		f("o.user = %d AND o.at > %s", s.user(), s.at(n)),
		f("o.user IN (%s) AND o.at BETWEEN %s AND %s", s.list(5, s.user), s.at(n), s.at(n+s.orders/4)),
		f("o.id BETWEEN %d AND %d", n, n+s.IntN(200)),
		f("o.id IN (%s)", s.list(30, s.order)),
		f("o.at >= %s AND o.at < %s", s.at(n), s.at(n+s.IntN(300))),
		f("o.state = '%s' AND o.at BETWEEN %s AND %s", s.pick(states...), s.at(n), s.at(n+s.IntN(500))),
		f("o.state IN ('new', 'lost') AND o.at > %s", s.at(s.orders-s.IntN(500))),
		f("o.category = %d AND o.total < %d", 1+s.IntN(categories), s.IntN(20)),
		f("o.category IS NULL AND o.total > %d", 480+s.IntN(20)),
		f("(o.user = %d OR o.id = %d)", s.user(), n),
		f("(o.user = %d AND o.state = 'paid' OR o.user = %d)", s.user(), s.user()),
	) + s.pick("", "", "", " AND o.total > 100", " AND o.state <> 'lost'", " AND o.coupon IS NOT NULL")
}

// wideOrders returns a condition that matches many rows of the table `orders o`.
func (s *shop) wideOrders() string {
	f := fmt.Sprintf
	return s.pick("1", f("o.state = '%s'", s.pick(states...)), f("o.category = %d", 1+s.IntN(categories)), f("o.at < %s", s.at(s.order())),
		f("o.id > %d", s.order()), f("o.total > %d", s.IntN(450)), "o.state IN ('new', 'paid')")
}

func (s *shop) narrowUsers() string {
	n, f := s.user(), fmt.Sprintf
	return s.pick(f("u.id = %d", n), f("u.email = 'U%d@example.com'", n), f("u.id BETWEEN %d AND %d", n, n+s.IntN(20)), f("u.name = 'name%d'", n/3),
		f("u.name LIKE 'name%d%%'", s.users/30+n/4), f("u.country = %d AND u.age = %d", s.IntN(50), 18+s.IntN(60)),
		f("u.country IN (%s) AND u.age > 75", s.list(3, func() int { return 20 + s.IntN(30) })))
}

func (s *shop) orderBy() string {
	return " ORDER BY " + s.pick("o.id", "o.id DESC", "o.at, o.id", "o.at DESC, o.id DESC", "o.at DESC, o.id DESC", "o.total DESC, o.id DESC")
}

// query returns a query. The result `joins` reports that, without the optimizer, the query reads a table once for each
// row of another table.
func (s *shop) query() (text string, joins bool) {
	if s.IntN(2) == 0 {
		return s.oneOf(s.filter, s.page, s.page, s.group), false
	}
	return s.oneOf(s.join, s.subquery), true
}

func (s *shop) filter() string {
	f := fmt.Sprintf
	return s.pick("SELECT * FROM orders o WHERE "+s.narrowOrders(), "SELECT o.id, o.total FROM orders o WHERE "+s.narrowOrders()+s.orderBy(),
		"SELECT * FROM user u WHERE "+s.narrowUsers(), "SELECT COUNT(*), SUM(o.total) FROM orders o WHERE "+s.narrowOrders(),
		f("SELECT * FROM visit WHERE page IN (%s) AND day = %d", s.list(6, func() int { return s.IntN(300) }), s.IntN(365)),
		f("SELECT id FROM visit WHERE (page, day) IN ((%d, %d), (%d, %d)) AND page < 150", s.IntN(99), s.IntN(365), s.IntN(99), s.IntN(365)))
}

func (s *shop) page() string {
	n, f := s.order(), fmt.Sprintf
	return s.pick("SELECT * FROM orders o WHERE "+s.wideOrders()+s.orderBy(), "SELECT * FROM orders o WHERE "+s.wideOrders()+s.orderBy(),
		"SELECT o.id FROM orders o WHERE "+s.narrowOrders()+s.orderBy(),
		f("SELECT * FROM orders o WHERE o.at < %s OR o.at = %[1]s AND o.id < %d ORDER BY o.at DESC, o.id DESC", s.at(n), n),
		f("SELECT * FROM orders o WHERE o.user > %d OR o.user = %[1]d AND o.at > %s ORDER BY o.user, o.at, o.id", s.user(), s.at(n)),
		f("SELECT page, day FROM visit WHERE page = %d ORDER BY day%s", s.IntN(200), s.pick("", " DESC")),
		f("SELECT * FROM user u WHERE u.country = %d ORDER BY u.age DESC, u.id DESC", s.IntN(40)),
		f("SELECT * FROM user u WHERE u.email > 'u%d' ORDER BY u.email", s.user())) + s.limit()
}

func (s *shop) group() string {
	f := fmt.Sprintf
	return s.pick("SELECT o.state, COUNT(*), SUM(o.total) FROM orders o WHERE "+s.narrowOrders()+" GROUP BY o.state",
		"SELECT o.user, COUNT(*) n FROM orders o WHERE "+s.narrowOrders()+" GROUP BY o.user ORDER BY n DESC, o.user"+s.limit(),
		"SELECT DATE(o.at) day, MAX(o.total) FROM orders o WHERE "+s.narrowOrders()+" GROUP BY day",
		"SELECT o.category, COUNT(*) FROM orders o WHERE "+s.wideOrders()+" GROUP BY o.category",
		"SELECT o.user, SUM(o.total) FROM orders o GROUP BY o.user"+s.pick("", " ORDER BY o.user DESC")+s.limit(),
		s.pick("SELECT DISTINCT state FROM orders", "SELECT state, MAX(at) FROM orders GROUP BY state", "SELECT page, MIN(day), MAX(day) FROM visit GROUP BY page",
			"SELECT COUNT(*) FROM visit", "SELECT MIN(at), MAX(at), MAX(id) FROM orders", "SELECT COUNT(DISTINCT category) FROM orders",
			"SELECT o.coupon, COUNT(*) n FROM orders o GROUP BY o.coupon ORDER BY n DESC, o.coupon LIMIT 10"),
		f("SELECT MAX(at) FROM orders WHERE user = %d", s.user()), f("SELECT MIN(total), MAX(total) FROM orders WHERE category = %d", 1+s.IntN(categories)),
		f("SELECT day, COUNT(DISTINCT user) FROM visit WHERE page = %d GROUP BY day", s.IntN(300)))
}

func (s *shop) join() string {
	const both = " FROM orders o JOIN user u ON u.id = o.user"
	return s.pick("SELECT o.id, u.email"+both+" WHERE "+s.narrowOrders(), "SELECT o.id, u.email"+both+" WHERE "+s.narrowUsers(),
		"SELECT o.id, u.name"+both+" WHERE "+s.wideOrders()+s.orderBy()+s.limit(), "SELECT o.id, u.name"+both+" WHERE "+s.narrowUsers()+s.orderBy()+s.limit(),
		"SELECT o.id, u.name, c.name"+both+" LEFT JOIN category c ON c.id = o.category WHERE "+s.narrowOrders(),
		"SELECT c.name, COUNT(*)"+both+" JOIN category c ON c.id = o.category WHERE "+s.narrowUsers()+" GROUP BY c.name",
		"SELECT u.id, COUNT(o.id) FROM user u LEFT JOIN orders o ON o.user = u.id AND o.state = 'new' WHERE "+s.narrowUsers()+" GROUP BY u.id",
		"SELECT u.id, COUNT(v.id) FROM user u LEFT JOIN visit v ON v.user = u.id GROUP BY u.id ORDER BY u.id"+s.pick("", " DESC")+s.limit(),
		"SELECT u.id FROM user u LEFT JOIN orders o ON o.user = u.id AND o.state = 'lost' WHERE o.id IS NULL AND "+s.narrowUsers(),
		"SELECT o.id, v.id FROM orders o JOIN visit v ON v.user = o.user WHERE v.seconds > 500 AND "+s.narrowOrders(),
		"SELECT u.name, d.n FROM (SELECT o.user, COUNT(*) n FROM orders o WHERE "+s.narrowOrders()+" GROUP BY o.user) d JOIN user u ON u.id = d.user",
		"SELECT o.id, o.gross FROM (SELECT *, total * 1.19 gross FROM orders WHERE state <> 'lost') o WHERE "+s.narrowOrders())
}

func (s *shop) subquery() string {
	not := s.pick("", "NOT ")
	return s.pick("SELECT u.id FROM user u WHERE "+s.narrowUsers()+" AND u.id "+not+"IN (SELECT user FROM orders WHERE state = 'lost')",
		"SELECT u.id FROM user u WHERE "+s.narrowUsers()+" AND u.id "+not+"IN (SELECT user FROM visit)",
		"SELECT u.id FROM user u WHERE "+s.narrowUsers()+" AND "+not+"EXISTS (SELECT * FROM orders o WHERE o.user = u.id AND o.total > 450)",
		"SELECT u.id, (SELECT MAX(o.at) FROM orders o WHERE o.user = u.id), (SELECT COUNT(*) FROM visit v WHERE v.user = u.id) FROM user u WHERE "+s.narrowUsers(),
		"SELECT u.id, (SELECT o.id FROM orders o WHERE o.user = u.id ORDER BY o.at DESC, o.id DESC LIMIT 1) FROM user u WHERE "+s.narrowUsers(),
		"SELECT o.id FROM orders o WHERE "+s.narrowOrders()+" AND o.category "+not+"IN (SELECT id FROM category WHERE parent = 2)",
		"SELECT o.id FROM orders o WHERE "+s.narrowOrders()+" AND o.coupon "+not+"IN (SELECT id FROM user WHERE age < 40)",
		"SELECT u.email FROM user u WHERE u.id IN (SELECT o.user FROM orders o WHERE "+s.narrowOrders()+")",
		fmt.Sprintf("SELECT * FROM orders WHERE id = (SELECT MAX(id) FROM orders WHERE user = %d)", s.user()))
}
