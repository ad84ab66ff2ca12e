package demo

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"sync"
	"time"
)

const (
	customers = 500
	products  = 200
	orders    = 5000 // the load reuses their IDs, so the table does not grow
	profiles  = 50   // customers with a hash in Redis

	cacheSeconds = 3600 // of pages and sessions, so that a key is still there when a user opens it in the console
	retryAfter   = time.Second
)

var (
	countries = []string{"DE", "US", "JP", "BR", "IN", "FR", "KE"}
	materials = []string{"Bamboo", "Linen", "Copper", "Walnut", "Wool"}
	articles  = []string{"teapot", "lamp", "basket", "stool", "tray", "blanket", "vase", "kite"}
)

func productName(id int) string {
	return fmt.Sprintf("%s %s no. %d", materials[id%len(materials)], articles[id%len(articles)], id)
}

const schema = `CREATE DATABASE shop CHARACTER SET utf8mb4; USE shop;
CREATE TABLE customers (id INT PRIMARY KEY, email VARCHAR(80) NOT NULL UNIQUE, country CHAR(2) NOT NULL, joined DATE NOT NULL);
CREATE TABLE products (id INT PRIMARY KEY, name VARCHAR(80) NOT NULL, price DECIMAL(8,2) NOT NULL, sold INT NOT NULL DEFAULT 0);
CREATE TABLE orders (id INT PRIMARY KEY, customer_id INT NOT NULL, product_id INT NOT NULL, quantity INT NOT NULL, placed DATETIME NOT NULL,
  KEY (customer_id), KEY (product_id));
CREATE VIEW revenue AS SELECT c.country, SUM(o.quantity * p.price) AS total
  FROM orders o JOIN customers c ON c.id = o.customer_id JOIN products p ON p.id = o.product_id GROUP BY c.country`

// storeSamples fills the shop's tables and keys.
func storeSamples(ctx context.Context, n *node) error {
	for protocol, store := range map[string]func(*conn) error{"mysql": storeTables, "redis": storeKeys, "memcache": func(c *conn) error { return cachePage(c, 1, 0) }} {
		c, err := dial(ctx, n, protocol)
		if err != nil {
			return err
		}
		err = store(c)
		if c.close(); err != nil {
			return err
		}
	}
	return nil
}

func storeTables(c *conn) error {
	insert := func(table string, count int, row func(id int) string) error {
		rows := make([]string, count)
		for i := range rows {
			rows[i] = fmt.Sprintf("(%d, %s)", i+1, row(i+1))
		}
		return c.query("INSERT INTO %s VALUES %s", table, strings.Join(rows, ", "))
	}
	return errors.Join(c.query(schema),
		insert("customers", customers, func(id int) string {
			return fmt.Sprintf("'customer%d@example.com', '%s', CURDATE() - INTERVAL %d DAY", id, countries[id%len(countries)], rand.IntN(900))
		}),
		insert("products", products, func(id int) string { return fmt.Sprintf("'%s', %d.90, 0", productName(id), 4+id%60) }),
		insert("orders", orders, func(int) string {
			return fmt.Sprintf("%d, %d, %d, NOW() - INTERVAL %d MINUTE", 1+rand.IntN(customers), popular(products), 1+rand.IntN(3), rand.IntN(50000))
		}))
}

func storeKeys(c *conn) error {
	err := c.redis("SET", "config:shop", `{"currency":"EUR","free_shipping_from":50,"features":{"reviews":true,"gift_cards":false}}`)
	for id := 1; id <= profiles && err == nil; id++ {
		err = errors.Join(
			c.redis("HSET", fmt.Sprint("user:", id), "email", fmt.Sprintf("customer%d@example.com", id), "country", countries[id%len(countries)], "visits", 0),
			c.redis("SADD", "tags:"+articles[id%len(articles)], productName(id)),
			c.redis("ZADD", "bestsellers", rand.IntN(100), productName(id)),
			c.redis("RPUSH", "queue:emails", fmt.Sprintf(`{"to":"customer%d@example.com","template":"welcome"}`, id)),
			c.redis("XADD", "events", "*", "type", "signup", "customer", id))
	}
	return err
}

// popular draws a number from 1 to n, heavily skewed toward low numbers.
func popular(n int) int { return int(math.Pow(float64(n+1), rand.Float64())) }

func cachePage(c *conn, product, seconds int) error {
	page := "<h1>" + productName(product) + "</h1>"
	_, err := c.memcache("set page:/products/%d 0 %d %d\r\n%s\r\n", product, seconds, len(page), page)
	return err
}

// visitPage reads a page from the cache, and stores it on a miss.
func visitPage(c *conn) error {
	product := popular(products)
	found, err := c.memcache("get page:/products/%d\r\n", product)
	if err != nil || found {
		return err
	}
	return cachePage(c, product, cacheSeconds)
}

func visitRedis(c *conn) error {
	customer := popular(profiles)
	switch n := rand.IntN(20); {
	case n < 5:
		return c.redis("GET", "config:shop")
	case n < 9:
		return c.redis("HGETALL", fmt.Sprint("user:", customer))
	case n < 13:
		return c.redis("GET", fmt.Sprint("session:", popular(customers)))
	case n < 15:
		return c.redis("SET", fmt.Sprint("session:", popular(customers)), fmt.Sprintf(`{"cart":[%d]}`, popular(products)), "EX", cacheSeconds)
	case n < 16:
		return c.redis("HINCRBY", fmt.Sprint("user:", customer), "visits", 1)
	case n < 17:
		return c.redis("ZINCRBY", "bestsellers", 1, productName(popular(products)))
	case n < 18:
		return c.redis("XADD", "events", "MAXLEN", 500, "*", "type", "view", "product", popular(products))
	}
	return c.redis("ZREVRANGE", "bestsellers", 0, 9)
}

func visitMySQL(c *conn) error {
	product, customer := popular(products), 1+rand.IntN(customers)
	switch n := rand.IntN(200); {
	case n < 110:
		return c.query("SELECT name, price FROM products WHERE id = %d", product)
	case n < 170:
		return c.query("SELECT o.placed, p.name FROM orders o JOIN products p ON p.id = o.product_id WHERE o.customer_id = %d ORDER BY o.placed DESC LIMIT 5", customer)
	case n < 185:
		return c.query("SELECT id FROM customers WHERE email = 'customer%d@example.com'", customer)
	case n < 186:
		return c.query("SELECT COUNT(*) FROM orders WHERE placed > NOW() - INTERVAL 1 DAY") // this query has no index, so that the console has a problem to show
	}
	return errors.Join(c.query("BEGIN"), c.query("UPDATE products SET sold = sold + 1 WHERE id = %d", product),
		c.query("UPDATE orders SET customer_id = %d, product_id = %d, placed = NOW() WHERE id = %d", customer, product, 1+rand.IntN(orders)), c.query("COMMIT"))
}

// startLoad starts the shop's visitors. They continue even if a node dies or a user drops their data.
func startLoad(ctx context.Context, running *sync.WaitGroup, nodes []*node) {
	for _, n := range nodes {
		running.Go(func() { visit(ctx, n, "memcache", 150/float64(len(nodes)), visitPage) })
		running.Go(func() { visit(ctx, n, "redis", 240/float64(len(nodes)), visitRedis) })
		running.Go(func() { visit(ctx, n, "mysql", 60/float64(len(nodes)), visitMySQL) })
	}
}

// visit repeats a request at a rate that rises and falls.
func visit(ctx context.Context, n *node, protocol string, perSecond float64, request func(*conn) error) {
	pause := func(d time.Duration) {
		select {
		case <-ctx.Done():
		case <-time.After(d):
		}
	}
	phase, began := rand.Float64()*2*math.Pi, time.Now()
	for ; ctx.Err() == nil; pause(retryAfter) {
		c, err := dial(ctx, n, protocol)
		if err != nil {
			continue
		}
		if protocol == "mysql" {
			err = c.query("USE shop")
		}
		for ; err == nil; err = request(c) {
			t := time.Since(began).Seconds()
			pause(time.Duration(float64(time.Second) / perSecond / (1 + 0.3*math.Sin(t/13+phase) + 0.15*math.Sin(t/3))))
		}
		c.close()
	}
}
