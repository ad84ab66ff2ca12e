package redis

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/conf"
)

// knobs caches the parameters that every request reads, in a form that is cheap to read.
type knobs struct {
	// mu is held while a parameter is read and its cached copy is stored, so that an older value cannot replace a newer
	// one.
	// The holder must not wait for a key's lock, because EXEC may run CONFIG SET.
	mu sync.Mutex

	smallLimit atomic.Pointer[smallLimit] // nil: the store enforces maxmemory

	events         atomic.Uint32 // notify-keyspace-events, as command.Class
	tooFewReplicas atomic.Bool   // there are fewer replicas than min-replicas-to-write requires
	redis70        atomic.Bool   // panda-redis-version
	readOnly       atomic.Bool   // replica-read-only
	stale          atomic.Bool   // replica-serve-stale-data
	tracked        atomic.Int64  // tracking-table-max-keys
	slowNS         atomic.Int64  // slowlog-log-slower-than; the constant `never` if the slow log is off
	latencyNS      atomic.Int64  // latency-monitor-threshold; the constant `never` if the monitor is off
	scriptBusyNS   atomic.Int64  // busy-reply-threshold
	sparseBytes    atomic.Int64  // hll-sparse-max-bytes
	nodeEntries    atomic.Int64  // stream-node-max-entries
	nodeBytes      atomic.Int64  // stream-node-max-bytes
	maxBulk        atomic.Int64
	maxQuery       atomic.Int64
	percentiles    atomic.Bool // latency-tracking

	normal, pubsub atomic.Pointer[conf.BufferLimit] // client-output-buffer-limit
	clientMemory   atomic.Int64                     // maxmemory-clients, in bytes
}

const never = 1<<63 - 1

// applySettings puts the parameters into effect, at startup and after a change.
func (srv *Server) applySettings() error {
	if err := srv.places.Same(srv.conf); err != nil {
		return err
	}
	if err := srv.storeKnobs(); err != nil {
		return err
	}
	srv.reportLogin()
	srv.watchEnds()
	return nil
}

func (srv *Server) storeKnobs() error {
	s, k := srv.conf, &srv.knobs
	k.mu.Lock()
	defer k.mu.Unlock()
	k.events.Store(uint32(eventClasses(s.Text("notify-keyspace-events"))))
	k.slowNS.Store(threshold(s.Int("slowlog-log-slower-than"), time.Microsecond, -1))
	k.latencyNS.Store(threshold(s.Int("latency-monitor-threshold"), time.Millisecond, 0))
	k.scriptBusyNS.Store(min(s.Int("busy-reply-threshold"), never/int64(time.Millisecond)) * int64(time.Millisecond))
	k.sparseBytes.Store(s.Int("hll-sparse-max-bytes"))
	k.nodeEntries.Store(s.Int("stream-node-max-entries"))
	k.nodeBytes.Store(s.Int("stream-node-max-bytes"))
	k.maxBulk.Store(s.Int("proto-max-bulk-len"))
	k.maxQuery.Store(s.Int("client-query-buffer-limit"))
	k.redis70.Store(s.IsRedis70())
	k.readOnly.Store(s.On("replica-read-only"))
	k.stale.Store(s.On("replica-serve-stale-data"))
	srv.checkMinReplicas(srv.env.StartedAtMS)
	k.tracked.Store(s.Int("tracking-table-max-keys"))
	k.percentiles.Store(s.On("latency-tracking"))
	srv.applyOutputLimits()
	srv.slow.Resize(int(min(s.Int("slowlog-max-len"), slowLogMax)))
	rules := object.Rules{
		HashEntries: bounded(s.Int("hash-max-listpack-entries")), HashValueBytes: bounded(s.Int("hash-max-listpack-value")),
		SortedSetEntries: bounded(s.Int("zset-max-listpack-entries")), SortedSetValueBytes: bounded(s.Int("zset-max-listpack-value")),
		SetInts: bounded(s.Int("set-max-intset-entries")),
	}
	if !s.IsRedis70() {
		rules.SetEntries, rules.SetValueBytes = bounded(s.Int("set-max-listpack-entries")), bounded(s.Int("set-max-listpack-value"))
		rules.ListSize = cmp.Or(int(s.Int("list-max-listpack-size")), 1)
	}
	srv.env.Objects.SetRules(rules)
	if f := srv.env.SetClients; f != nil {
		f(bounded(s.Int("maxclients")), time.Duration(s.Int("timeout"))*time.Second)
	}
	which, first, _ := strings.Cut(s.Text("maxmemory-policy"), "-")
	srv.env.Store.SetPolicy(scopes[which], orders[first])
	return srv.applyMemory()
}

// The maps `scopes` and `orders` translate the two parts of a maxmemory-policy name. A part that is not in `scopes`
// means noeviction, and a part that is not in `orders` means LRU.
var (
	scopes = map[string]slab.Scope{"allkeys": slab.EveryOther, "volatile": slab.OtherExpiring}
	orders = map[string]slab.Order{"lfu": slab.SeldomFirst, "random": slab.AnyFirst, "ttl": slab.EndingFirst}
)

func bounded(n int64) int { return int(min(n, 1<<31)) }

func threshold(n int64, unit time.Duration, off int64) int64 {
	if n == off || n < 0 || n > never/int64(unit) {
		return never
	}
	return n * int64(unit)
}

// renameCommands applies the rename-command directives of the configuration.
func (srv *Server) renameCommands() error {
	for _, d := range srv.conf.Directives {
		if d.Name != "rename-command" {
			continue
		}
		if len(d.Args) != 2 {
			return errors.New("rename-command: expected a command and its new name")
		}
		if err := srv.table.Rename(d.Args[0], d.Args[1]); err != nil {
			return fmt.Errorf("rename-command %s: %w", d.Args[0], err)
		}
	}
	return nil
}

var classLetters = map[rune]command.Class{
	'K': command.ClassKeyspace, 'E': command.ClassKeyevent, 'g': command.ClassGeneric, '$': command.ClassString, 'l': command.ClassList,
	's': command.ClassSet, 'h': command.ClassHash, 'z': command.ClassSortedSet, 'x': command.ClassExpired, 'e': command.ClassEvicted,
	't': command.ClassStream, 'm': command.ClassKeyMiss, 'd': command.ClassModule, 'n': command.ClassNew, 'A': command.ClassAll,
}

// eventClasses parses notify-keyspace-events. Without K or E, no events are published.
func eventClasses(text string) (c command.Class) {
	for _, letter := range text {
		c |= classLetters[letter]
	}
	if c&(command.ClassKeyspace|command.ClassKeyevent) == 0 {
		return 0
	}
	return c
}

func configGet(c *command.Call) {
	if len(c.Args) == 3 {
		if value, ok := of(c).worker.server.conf.Lookup(c.Args[2]); ok {
			c.Map(1)
			c.Bulk(c.Args[2])
			c.BulkString(value)
			return
		}
	}
	var patterns []string
	for _, a := range c.Args[2:] {
		patterns = append(patterns, strings.ToLower(string(a)))
	}
	match := func(p, name string) bool { return command.Match(p, name, true) }
	if !slices.ContainsFunc(patterns, func(p string) bool { return strings.ContainsAny(p, `*?[\`) }) {
		match = func(string, string) bool { return false } // conf.Match compares names without wildcards itself
	}
	mark, n := c.Mark(), 0
	of(c).worker.server.conf.Match(patterns, match, func(name, value string) {
		c.BulkString(name)
		c.BulkString(value)
		n++
	})
	c.InsertMap(mark, n)
}

func configSet(c *command.Call) {
	s := of(c)
	if len(c.Args)%2 != 0 {
		c.WrongNumber()
		return
	}
	var pairs []string
	for _, a := range c.Args[2:] {
		pairs = append(pairs, string(a))
	}
	srv := s.worker.server
	requirepass := srv.conf.Text("requirepass")
	err := srv.conf.Change(pairs, s.local(), srv.applyChange(pairs))
	for i := 2; i < len(c.Args) && err == nil; i += 2 {
		if c.Is(i, "requirepass") {
			err = srv.applyRequirepass(requirepass, string(c.Args[i+1]))
		}
	}
	if err != nil {
		c.Error("ERR " + err.Error())
		return
	}
	s.worker.loadSlowThreshold()
	c.Redis70 = srv.knobs.redis70.Load()
	c.OK()
}

func configRewrite(c *command.Call) {
	srv := of(c).worker.server
	if err := srv.prepareMove(); err != nil {
		c.Error("ERR Rewriting config file: " + err.Error())
		return
	}
	if err := srv.rewriteConfig(); err != nil {
		c.Error("ERR " + err.Error())
		return
	}
	c.OK()
}

func configResetStat(c *command.Call) {
	of(c).worker.server.resetStats()
	c.OK()
}

const errNoFile = "ERR This Redis instance is not configured to use an ACL file. You may want to specify users via the ACL SETUSER command and then issue a CONFIG REWRITE (assuming you have a Redis configuration file set) in order to store users in the Redis configuration."

// StreamNodeLimits returns stream-node-max-entries and stream-node-max-bytes.
func (s *session) StreamNodeLimits() (entries, bytes int) {
	k := &s.worker.server.knobs
	return bounded(k.nodeEntries.Load()), bounded(k.nodeBytes.Load())
}
