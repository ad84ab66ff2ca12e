package soak

import (
	"fmt"
	"io"
	"math/rand/v2"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
)

const (
	accountCount = 10
	schema       = `CREATE DATABASE soak; USE soak;
		CREATE TABLE registers (k VARCHAR(20) PRIMARY KEY, size INT, v MEDIUMBLOB, KEY (size));
		CREATE TABLE accounts (id INT PRIMARY KEY, balance INT NOT NULL);
		INSERT accounts VALUES (0, 0), (1, 0), (2, 0), (3, 0), (4, 0), (5, 0), (6, 0), (7, 0), (8, 0), (9, 0)`
)

// A client counts the steps of one goroutine.
type client struct {
	name         string
	done, failed atomic.Int64
}

// addClient repeats a step until the soak ends. The client moves to a random node after an error, and on average after
// stepsPerConn steps.
func addClient[C io.Closer](s *soak, name string, rest time.Duration, stepsPerConn int, dial func(*mysqlcluster.Node) (C, error), step func(C) error) {
	c := &client{name: name}
	s.clients = append(s.clients, c)
	rested := func() bool {
		select {
		case <-s.stop:
			return false
		case <-time.After(rest):
			return true
		}
	}
	s.running.Go(func() {
		for rested() {
			conn, err := dial(s.Nodes[rand.IntN(len(s.Nodes))])
			if err != nil {
				c.failed.Add(1)
				continue
			}
			for again := true; again; again = err == nil && rand.IntN(stepsPerConn) > 0 && rested() {
				if err = step(conn); err == nil {
					c.done.Add(1)
				} else {
					c.failed.Add(1)
				}
			}
			conn.Close()
		}
	})
}

func (s *soak) startClients() {
	s.Nodes[0].Must(schema)
	for _, p := range protocols {
		r := newRegisters(p.name)
		s.registers = append(s.registers, r)
		addClient(s, p.name, 500*time.Millisecond, 20, p.dial, func(conn store) error {
			i := rand.IntN(registerCount)
			if err := r.check(conn, i, s.report); err != nil {
				return err
			}
			return r.write(conn, i)
		})
	}
	writer := func(n *mysqlcluster.Node) (mysqlConn, error) { return dialMySQL(n, mysqlcluster.Port) }
	reader := func(n *mysqlcluster.Node) (mysqlConn, error) { return dialMySQL(n, mysqlcluster.ReadPort) }
	addClient(s, "transfer", time.Second, 100, writer, transfer)
	addClient(s, "audit", time.Second, 10, reader, s.audit)
	addClient(s, "schema", 10*time.Second, 3, writer, changeSchema)
	addClient(s, "cache", time.Second, 100, dialRedis, useCache)
	addClient(s, "gone-mysql", 3*time.Second, 1, writer, abandonMySQL)
	addClient(s, "gone-redis", 3*time.Second, 1, dialRedis, abandonRedis)
	addClient(s, "gone-memcache", 3*time.Second, 1, dialMemcache, abandonMemcache)
}

func transfer(c mysqlConn) error {
	const update = "UPDATE soak.accounts SET balance = balance + %d WHERE id = %d"
	amount := rand.IntN(100)
	return c.do("BEGIN", fmt.Sprintf(update, -amount, rand.IntN(accountCount)), fmt.Sprintf(update, amount, rand.IntN(accountCount)), "COMMIT")
}

func (s *soak) audit(c mysqlConn) error {
	got, err := c.query("SELECT COUNT(*), SUM(balance) FROM soak.accounts")
	if err == nil && got != fmt.Sprint(accountCount, 0) {
		s.report("the number of accounts and their total are %s", got)
	}
	return err
}

// changeSchema also purges the binary log, as an operator's expire_logs_days would after days.
func changeSchema(c mysqlConn) error {
	return c.do("DROP TABLE IF EXISTS soak.closing", "CREATE TABLE soak.closing SELECT * FROM soak.accounts",
		"ALTER TABLE soak.closing ADD INDEX (balance)", "FLUSH BINARY LOGS", "PURGE BINARY LOGS BEFORE NOW() - INTERVAL 30 SECOND")
}

// useCache writes keys whose names never repeat, and which only expiry removes.
func useCache(c redisConn) error {
	name := strconv.Itoa(rand.Int())
	for _, request := range [][]string{
		{"SET", name, name, "EX", "20"},
		{"EVAL", "redis.call('LPUSH', KEYS[1], ARGV[1]) return redis.call('LTRIM', KEYS[1], 0, 99)", "1", "list", name},
		{"XADD", "stream", "MAXLEN", "100", "*", "name", name},
		{"PUBLISH", "news", name},
	} {
		if err := c.do(request...); err != nil {
			return err
		}
	}
	return nil
}

// abandonMySQL leaves a session with resources that the server must release. The audit would see its update.
func abandonMySQL(c mysqlConn) error {
	return c.do("CREATE TEMPORARY TABLE soak.scratch (n INT)", "PREPARE p FROM 'SELECT * FROM soak.accounts WHERE id = ?'",
		fmt.Sprintf("DO GET_LOCK('%d', 0)", rand.Int()), "BEGIN", "UPDATE soak.accounts SET balance = balance + 1 WHERE id = 0")
}

// abandonRedis leaves a connection that is subscribed or blocked.
func abandonRedis(c redisConn) error {
	if rand.IntN(2) == 0 {
		return c.do("SUBSCRIBE", strconv.Itoa(rand.Int()))
	}
	_, err := fmt.Fprintf(c, "BLPOP %d 0\r\n", rand.Int())
	mysqlcluster.Rest(100 * time.Millisecond)
	return err
}

// abandonMemcache leaves a connection in the middle of a value.
func abandonMemcache(c memcacheConn) error {
	_, err := fmt.Fprintf(c, "set %d 0 0 100000\r\nthe beginning", rand.Int())
	return err
}
