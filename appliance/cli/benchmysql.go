package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/perf/load"
	"github.com/pandabeardb/panda/wire/mysql/client"
)

const (
	benchSchema       = "panda_bench"
	benchLoginTimeout = 10 * time.Second
	benchCollation    = 63 // binary
)

// An sqlLoad is load.Run for MySQL: a get is a SELECT by primary key, and a set is an upsert in its own transaction.
// Each connection has a goroutine and one statement in flight.
type sqlLoad struct {
	load.Config
	who   *login
	table string
	start time.Time
	next  atomic.Int64 // the number of the next request

	mu     sync.Mutex
	result *load.Result
}

func runSQLLoad(ctx context.Context, c load.Config, who *login) (*load.Result, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	l := &sqlLoad{Config: c, who: who, table: fmt.Sprintf("%s.values_%d", benchSchema, c.ValueSize), result: load.NewResult()}
	connections := make([]*sqlLoadConn, c.Connections)
	for i := range connections {
		var err error
		if connections[i], err = l.connect(ctx, i); err != nil {
			return nil, err
		}
	}
	if c.Sequential {
		err := connections[0].conn.Run(fmt.Appendf(nil, "CREATE DATABASE IF NOT EXISTS %s; CREATE TABLE IF NOT EXISTS %s (id INT PRIMARY KEY, value LONGBLOB NOT NULL) ENGINE=InnoDB",
			benchSchema, l.table), connections[0])
		if err != nil {
			return nil, err
		}
	}
	l.start = time.Now()
	var running sync.WaitGroup
	for _, conn := range connections {
		running.Go(func() {
			if err := conn.run(ctx); err != nil {
				cancel(err)
			}
		})
	}
	running.Wait()
	l.result.Elapsed = time.Since(l.start)
	return l.result, context.Cause(ctx)
}

// An sqlLoadConn is a connection of an sqlLoad, and the client.Output of its statements.
type sqlLoadConn struct {
	*sqlLoad
	socket    net.Conn
	conn      *client.Conn
	random    *rand.Rand
	statement []byte
	value     []byte // begins with the key's 8 digits, so that a value from the wrong row is detected
	found     bool
}

// connect logs in. The connection is closed when ctx ends.
func (l *sqlLoad) connect(ctx context.Context, i int) (*sqlLoadConn, error) {
	socket, err := new(net.Dialer).DialContext(ctx, l.Network, l.Address)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { socket.Close() })
	conn, err := client.Login(socket, cmp.Or(l.who.user, "root"), l.who.password, "", benchCollation, benchLoginTimeout)
	if err != nil {
		return nil, fmt.Errorf("MySQL's login: %w", err)
	}
	return &sqlLoadConn{sqlLoad: l, socket: socket, conn: conn, random: rand.New(rand.NewPCG(l.Seed, uint64(i))), value: bytes.Repeat([]byte("x"), l.ValueSize)}, nil
}

func (c *sqlLoadConn) run(ctx context.Context) error {
	for {
		n := c.next.Add(1) - 1
		due := time.Now()
		if c.Rate > 0 {
			due = c.start.Add(time.Duration(float64(n) / c.Rate * float64(time.Second)))
		}
		if c.Requests > 0 && n >= c.Requests || c.Duration > 0 && max(due.Sub(c.start), time.Since(c.start)) >= c.Duration {
			return c.conn.Close()
		}
		if c.Rate > 0 {
			select {
			case <-time.After(time.Until(due)):
			case <-ctx.Done():
				return nil
			}
		}
		if err := c.request(n, due); err != nil {
			return err
		}
	}
}

// key draws a key. A skewed draw inverts the continuous form of Zipf's distribution.
func (c *sqlLoadConn) key(n int64) int {
	keys, u := float64(c.KeyCount), c.random.Float64()
	switch {
	case c.Sequential:
		return int(n)
	case c.Zipf == 1:
		return min(int(math.Pow(keys+1, u))-1, c.KeyCount-1)
	}
	e := 1 - c.Zipf
	return max(0, min(int(math.Pow(u*(math.Pow(keys+1, e)-1)+1, 1/e))-1, c.KeyCount-1))
}

func (c *sqlLoadConn) request(n int64, due time.Time) error {
	key, set := c.key(n), c.random.Float64() < c.SetShare
	c.statement = fmt.Appendf(c.statement[:0], "%08d%d", key, n) // n ensures that each set changes the row
	copy(c.value, c.statement)
	if set {
		c.statement = fmt.Appendf(c.statement[:0], "INSERT INTO %s VALUES (%d, '%s') ON DUPLICATE KEY UPDATE value = VALUES(value)", c.table, key, c.value)
	} else {
		c.statement = fmt.Appendf(c.statement[:0], "SELECT value FROM %s WHERE id = %d", c.table, key)
	}
	c.found = false
	err := c.socket.SetDeadline(time.Now().Add(load.StallLimit))
	if err == nil {
		err = c.conn.Run(c.statement, c)
	}
	refusal, refused := errors.AsType[*client.Error](err)
	if err != nil && !refused {
		return err
	}
	took := time.Since(due)
	c.mu.Lock()
	defer c.mu.Unlock()
	r := c.result
	switch r.Count(took); {
	case refused:
		r.Errors++
		r.Refusal = cmp.Or(r.Refusal, refusal.Error())
	case set:
		r.Stores++
	case c.found:
		r.Hits++
	default:
		r.Misses++
	}
	return nil
}

func (c *sqlLoadConn) Columns([]client.Column) error { return nil }
func (c *sqlLoadConn) End(client.Status) error       { return nil }

func (c *sqlLoadConn) Row(values [][]byte) error {
	digits := c.value[:min(8, len(c.value))]
	if c.found || len(values) != 1 || len(values[0]) != len(c.value) || !bytes.HasPrefix(values[0], digits) {
		return fmt.Errorf("wrong reply to %s: %.40q", c.statement, values)
	}
	c.found = true
	return nil
}
