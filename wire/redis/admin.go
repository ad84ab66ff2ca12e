package redis

import (
	"cmp"
	"os"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire/redis/command"
)

func timeNow(c *command.Call) {
	us := sinceEpochMicros()
	if w := of(c).worker; w.locked && !c.Redis70 { // time is frozen in a transaction or script
		w.timeUS = cmp.Or(w.timeUS, us)
		us = w.timeUS
	}
	c.Array(2)
	c.BulkInt(us / 1e6)
	c.BulkInt(us % 1e6)
}

// changes returns the number of changes since the server started. As in Redis, each changed element counts.
func (srv *Server) changes() (n int64) {
	for _, w := range srv.workers {
		n += w.made.Load()
	}
	return n + srv.keylessChanges.Load()
}

func shutdown(c *command.Call) {
	end, force := asConfigured, false
	for i := 1; i < len(c.Args); i++ {
		switch {
		case c.Is(i, "nosave"):
			end = of(c).worker.server.noSave()
		case c.Is(i, "save"):
			end = saved
		case c.Is(i, "force"):
			force = true
		case c.Is(i, "now"):
		case c.Is(i, "abort") && len(c.Args) == 2:
			c.Error("ERR No shutdown in progress.")
			return
		default:
			c.Syntax()
			return
		}
	}
	s := of(c)
	if busy := s.worker.server.busy.Load(); busy != nil && !busy.setUnless(runKilled, runWrote) && end != unsaved {
		c.Error(busy.busyText()) // the dump would have half of the script's changes
		return
	}
	x := &s.worker.server.saving
	x.atEnd.Store(end)
	x.force.Store(force)
	x.requester.Store(s)
	if f := s.worker.server.env.Shutdown; f != nil {
		f(end == asConfigured || end == saved)
	}
	s.closing = !s.worker.server.SavesAtEnd() || s.worker.server.EndsAnyway() // if a save follows, the client stays connected so that it gets an error if the save fails
}

func lolwut(c *command.Call) {
	c.Verbatim("txt", "Redis ver. "+of(c).worker.server.conf.RedisVersion()+"\n")
}

// noCluster answers cluster commands on a standalone node. In a cluster, cluster/forward handles these commands first.
func noCluster(c *command.Call) { c.Error("ERR This instance has cluster support disabled") }

func moduleList(c *command.Call) { c.Array(0) }

func moduleLoad(c *command.Call) {
	srv := of(c).worker.server
	if !srv.allowed("enable-module-command", of(c)) {
		c.Error("ERR MODULE command not allowed. If the enable-module-command option is set to \"local\", you can run it from a local connection, " +
			"otherwise you need to set this option in the configuration file, and then restart the server.")
		return
	}
	c.Error("ERR Error loading the extension. Please check the server logs.")
}

// The method `allowed` reports whether a parameter enables a command for s. The parameter's value is "no", "yes" or
// "local".
func (srv *Server) allowed(name string, s *session) bool {
	value := srv.conf.Text(name)
	return value == "yes" || value == "local" && s.local()
}

func memoryUsage(c *command.Call) {
	for i := 3; i < len(c.Args); i += 2 {
		if !c.Is(i, "samples") || i+1 == len(c.Args) {
			c.Syntax()
			return
		}
		n, ok := c.IntArg(i + 1)
		if !ok {
			return
		}
		if n < 0 {
			c.Syntax()
			return
		}
	}
	if i, ok := c.Space.Info(c.Args[2]); ok {
		c.Int(int64(i.Bytes))
	} else {
		c.Null()
	}
}

func memoryDoctor(c *command.Call) {
	c.Verbatim("txt", "This server does not diagnose memory use. MEMORY STATS and INFO memory report the figures.\n")
}

func memoryMallocStats(c *command.Call) {
	t := of(c).worker.storeStats()
	c.Verbatim("txt", "limit "+strconv.FormatInt(t.LimitBytes, 10)+"\nused "+strconv.FormatInt(t.UsedBytes, 10)+"\nindex "+strconv.FormatInt(t.IndexBytes, 10)+"\n")
}

func memoryPurge(c *command.Call) {
	of(c).worker.server.env.Store.Purge()
	c.OK()
}

func memoryStats(c *command.Call) {
	w := of(c).worker
	t := w.storeStats()
	used := t.Bytes + usedAtStart
	counts := []struct {
		name string
		n    int64
	}{
		{"peak.allocated", max(used, w.server.counts.peak.Load())}, {"total.allocated", used}, {"startup.allocated", usedAtStart}, {"replication.backlog", 0},
		{"clients.slaves", 0}, {"clients.normal", 0}, {"cluster.links", 0}, {"aof.buffer", 0}, {"lua.caches", 0}, {"functions.caches", 0},
		{"overhead.total", usedAtStart + t.IndexBytes}, {"keys.count", t.Items}, {"keys.bytes-per-key", t.Bytes / max(1, t.Items)}, {"dataset.bytes", t.Bytes},
	}
	c.Map(len(counts) + 10)
	for _, x := range counts {
		c.BulkString(x.name)
		c.Int(x.n)
	}
	c.BulkString("dataset.percentage")
	c.Double(float64(t.Bytes) / float64(max(1, used)) * 100)
	c.BulkString("peak.percentage")
	c.Double(float64(used) / float64(max(used, w.server.counts.peak.Load())) * 100)
	for _, name := range []string{"allocator.allocated", "allocator.active", "allocator.resident"} {
		c.BulkString(name)
		c.Int(used)
	}
	for _, name := range []string{"allocator-fragmentation.ratio", "allocator-rss.ratio", "rss-overhead.ratio", "fragmentation"} {
		c.BulkString(name)
		c.Double(1)
	}
	c.BulkString("fragmentation.bytes")
	c.Int(0)
}

// storeStats returns the store's statistics. While this worker or a script holds key locks, storeStats returns the
// statistics from the last tick.
func (w *worker) storeStats() slab.Stats {
	if w.locked || w.server.oldestScript() != nil {
		return *w.server.counts.store.Load()
	}
	t := w.server.env.Store.Stats()
	w.server.counts.store.Store(&t)
	return t
}

// usedMemory returns the bytes that keys and values occupy, plus usedAtStart.
func (w *worker) usedMemory() int64 { return w.storeStats().Bytes + usedAtStart }

// statm is /proc/self/statm. It stays open, because opening it costs several times as much as reading it.
var statm struct {
	sync.Mutex
	fd     int
	isOpen bool
}

// readStatm reads the start of /proc/self/statm into b. The result is empty after an error.
func readStatm(b []byte) []byte {
	statm.Lock()
	defer statm.Unlock()
	if !statm.isOpen {
		fd, err := syscall.Open("/proc/self/statm", syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
		if err != nil {
			return nil
		}
		statm.fd, statm.isOpen = fd, true
	}
	n, _ := syscall.Pread(statm.fd, b, 0)
	return b[:max(n, 0)]
}

// ResidentMemory returns the process's resident set size.
func ResidentMemory() int64 {
	var data [64]byte
	if f := strings.Fields(string(readStatm(data[:]))); len(f) > 1 {
		n, _ := strconv.ParseInt(f[1], 10, 64)
		return n * int64(os.Getpagesize())
	}
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return u.Maxrss
}

// totalMemory returns the size of the machine's memory in bytes.
var totalMemory = sync.OnceValue(readTotalMemory)

func readTotalMemory() int64 {
	data, _ := os.ReadFile("/proc/meminfo")
	for line := range strings.Lines(string(data)) {
		if f := strings.Fields(line); len(f) > 1 && f[0] == "MemTotal:" {
			n, _ := strconv.ParseInt(f[1], 10, 64)
			return n << 10
		}
	}
	return 0
}
