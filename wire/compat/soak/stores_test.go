package soak

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

const (
	memcachePort = 11212
	redisPort    = 6379

	// replyTimeout is shorter than the longest fault, so that some clients give up on their requests.
	replyTimeout = 8 * time.Second
)

// A store is a connection that reads and writes values. The empty value stands for a missing key.
type store interface {
	get(key string) (string, error)
	put(key, value string) error
	io.Closer
}

// protocols has one row for each client that writes registers.
var protocols = []struct {
	name string
	dial func(*mysqlcluster.Node) (store, error)
}{
	{"memcache", func(n *mysqlcluster.Node) (store, error) { return dialMemcache(n) }},
	{"string", func(n *mysqlcluster.Node) (store, error) { return dialRedis(n) }},
	{"hash", func(n *mysqlcluster.Node) (store, error) { c, err := dialRedis(n); return hashStore{c}, err }},
	{"row", func(n *mysqlcluster.Node) (store, error) { return dialMySQL(n, mysqlcluster.Port) }},
}

type memcacheConn struct {
	net.Conn
	in *bufio.Reader
}

func dialMemcache(n *mysqlcluster.Node) (memcacheConn, error) {
	conn, err := net.DialTimeout("tcp", n.Address(memcachePort), replyTimeout)
	return memcacheConn{conn, bufio.NewReader(conn)}, err
}

// call sends a request and returns the first line of the reply.
func (c memcacheConn) call(format string, args ...any) (string, error) {
	c.SetDeadline(time.Now().Add(replyTimeout))
	if _, err := fmt.Fprintf(c, format, args...); err != nil {
		return "", err
	}
	return c.in.ReadString('\n')
}

func (c memcacheConn) get(key string) (string, error) {
	line, err := c.call("mg %s v\r\n", key)
	if err != nil || line == "EN\r\n" {
		return "", err
	}
	var size int
	if _, err := fmt.Sscanf(line, "VA %d", &size); err != nil {
		return "", errors.New(line)
	}
	body := make([]byte, size+2)
	_, err = io.ReadFull(c.in, body)
	return string(body[:size]), err
}

func (c memcacheConn) put(key, value string) (err error) {
	var line string
	if value == "" {
		line, err = c.call("delete %s\r\n", key)
	} else {
		line, err = c.call("set %s 0 0 %d\r\n%s\r\n", key, len(value), value)
	}
	if err == nil && line != "STORED\r\n" && line != "DELETED\r\n" && (line != "NOT_FOUND\r\n" || value != "") {
		return errors.New(line)
	}
	return err
}

type redisConn struct{ net.Conn }

func dialRedis(n *mysqlcluster.Node) (redisConn, error) {
	conn, err := net.DialTimeout("tcp", n.Address(redisPort), replyTimeout)
	return redisConn{conn}, err
}

func (c redisConn) call(args ...string) (string, error) {
	c.SetDeadline(time.Now().Add(replyTimeout))
	if _, err := c.Write(resp.AppendRequest(nil, args...)); err != nil {
		return "", err
	}
	var reply []byte
	for piece := make([]byte, 16<<10); ; {
		n, err := c.Read(piece)
		if err != nil {
			return "", err
		}
		reply = append(reply, piece[:n]...)
		if v, n, err := resp.ParseValue(reply); n > 0 && v.Kind == '-' {
			return "", errors.New(string(v.Text))
		} else if n > 0 || err != nil {
			return string(v.Text), err
		}
	}
}

func (c redisConn) do(args ...string) error {
	_, err := c.call(args...)
	return err
}

func (c redisConn) get(key string) (string, error) { return c.call("GET", key) }

func (c redisConn) put(key, value string) error {
	if value == "" {
		return c.do("DEL", key)
	}
	return c.do("SET", key, value)
}

// A hashStore keeps its values in the fields of ten hashes.
type hashStore struct{ redisConn }

func hashOf(key string) string { return "hash" + key[len(key)-1:] }

func (s hashStore) get(key string) (string, error) { return s.call("HGET", hashOf(key), key) }

func (s hashStore) put(key, value string) error {
	if value == "" {
		return s.do("HDEL", hashOf(key), key)
	}
	return s.do("HSET", hashOf(key), key, value)
}

type mysqlConn struct{ *mysqld.Conn }

func dialMySQL(n *mysqlcluster.Node, port int) (mysqlConn, error) {
	conn, err := n.Dial(port)
	return mysqlConn{conn}, err
}

func (c mysqlConn) query(format string, args ...any) (string, error) {
	c.Within(replyTimeout)
	return mysqlcluster.Text(c.Conn, fmt.Sprintf(format, args...))
}

// do runs statements one after the other, until one fails.
func (c mysqlConn) do(statements ...string) error {
	for _, statement := range statements {
		if _, err := c.query("%s", statement); err != nil {
			return err
		}
	}
	return nil
}

func (c mysqlConn) get(key string) (string, error) {
	return c.query("SELECT v FROM soak.registers WHERE k = '%s'", key)
}

func (c mysqlConn) put(key, value string) error {
	if value == "" {
		return c.do("DELETE FROM soak.registers WHERE k = '" + key + "'")
	}
	return c.do(fmt.Sprintf("REPLACE soak.registers VALUES ('%s', %d, '%s')", key, len(value), value))
}
