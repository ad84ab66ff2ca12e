package gate

import (
	"fmt"
	"strings"
)

// A row is a kind of request. In its texts, # is replaced by a unique number, so that each request uses a different
// key. @ is replaced by a value of 100 bytes.
type row struct {
	name     string
	protocol *protocol
	prepare  string // runs once for each #
	request  string
	depth    int  // requests in one write; 0: one
	batch    int  // connections that send in one wake-up of a loop with io_uring; 0: no batch
	commits  bool // shared words are not counted, because their number depends on the position in the redo log
}

var rows = []row{
	{name: "memcache/get", protocol: memcache, prepare: "set m# 0 0 100\r\n@", request: "get m#"},
	{name: "memcache/get/hot-key", protocol: memcache, prepare: "set hot 0 0 100\r\n@", request: "get hot"},
	{name: "memcache/get/depth=8", protocol: memcache, prepare: "set m# 0 0 100\r\n@", request: "get m#", depth: 8},
	{name: "memcache/get/io_uring-batch=8", protocol: memcache, prepare: "set m# 0 0 100\r\n@", request: "get m#", batch: 8},
	{name: "memcache/set", protocol: memcache, request: "set m# 0 0 100\r\n@"},
	{name: "redis/get", protocol: redis, prepare: "SET r# @", request: "GET r#"},
	{name: "redis/get/hot-key", protocol: redis, prepare: "SET warm @", request: "GET warm"},
	{name: "redis/get/depth=8", protocol: redis, prepare: "SET r# @", request: "GET r#", depth: 8},
	{name: "redis/set", protocol: redis, request: "SET r# @"},
	{name: "redis/set/depth=8", protocol: redis, request: "SET r# @", depth: 8},
	{name: "redis/incr", protocol: redis, request: "INCR n#"},
	{name: "redis/hset", protocol: redis, request: "HSET h# field value"},
	{name: "redis/lpush", protocol: redis, prepare: "RPUSH l#" + strings.Repeat(" @", 210), request: "LPUSH l# value"},
	{name: "redis/zadd", protocol: redis, request: "ZADD z# INCR 1 member"},
	{name: "redis/eval", protocol: redis, prepare: "SET r# @", request: "EVAL return(redis.call('get',KEYS[1])) 1 r#"},
	{name: "sql/select-1", protocol: mysql, request: "SELECT 1"},
	{name: "sql/point-select", protocol: mysql, request: "SELECT c FROM gate.t WHERE id = #"},
	{name: "sql/update", protocol: mysql, request: "UPDATE gate.t SET k = k + 1 WHERE id = #", commits: true},
	{name: "sql/insert", protocol: mysql, request: "INSERT INTO gate.events (k) VALUES (#)", commits: true},
}

// The numbers for # all have four digits. The two loops use SQL table rows that are on different pages.
const (
	firstNumber = 1000
	numberStep  = 500
	tableRows   = 2 * numberStep
)

// The helper `requests` expands a text into the requests that a connection sends in each turn.
func (r *row) requests(text string, connection int) (list []string) {
	first := firstNumber + connection%2*numberStep + connection/2
	for i := range max(r.depth, 1) {
		list = append(list, strings.NewReplacer("#", fmt.Sprint(first+i), "@", strings.Repeat("v", 100)).Replace(text))
	}
	return list
}

// groups returns, for each trace, the connections that send together. A second connection reveals the memory that two
// loops share. Pipelining adds no such sharing, so a pipeline is measured with one connection.
func (r *row) groups() [][]int {
	switch {
	case r.depth > 0:
		return [][]int{{0}}
	case r.batch > 0:
		all := make([]int, r.batch)
		for i := range all {
			all[i] = i
		}
		return [][]int{all}
	}
	return [][]int{{0}, {1}}
}

func createTable() []string {
	values := make([]string, tableRows)
	for i := range values {
		values[i] = fmt.Sprintf("(%d, 0, REPEAT('c', 100))", firstNumber+i)
	}
	return []string{
		"CREATE DATABASE gate",
		"CREATE TABLE gate.t (id INT PRIMARY KEY, k INT NOT NULL, c CHAR(120) NOT NULL) ENGINE=InnoDB",
		"CREATE TABLE gate.events (id INT AUTO_INCREMENT PRIMARY KEY, k INT NOT NULL, KEY (k)) ENGINE=InnoDB",
		"INSERT INTO gate.t VALUES " + strings.Join(values, ","),
	}
}

// skippedTurns returns the number of turns before a connection is traced. After two, a MySQL connection reads its socket
// directly, and so stays on one P. A commit needs more turns to fill that P's pools, whose objects grow at their second use.
func (r *row) skippedTurns() int {
	if r.commits {
		return 10
	}
	return 2
}
