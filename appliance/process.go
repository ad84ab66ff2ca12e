package appliance

import (
	"os"
	"os/user"
	"runtime"
	"runtime/debug"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/internal/memlimit"
	"github.com/pandabeardb/panda/wire/memcache"
)

const (
	// spareFiles is the number of descriptors reserved for uses other than connections and loops: logs, listeners,
	// profiles and the Go runtime.
	spareFiles = 64

	// loopFiles is the number of descriptors per event loop: its poller, its wakeup descriptor and its io_uring.
	loopFiles = 3
)

// prepareProcess applies the process-wide settings in memcached's order: resource limits, then the user, then locked
// memory.
func prepareProcess(c *config.Config) *config.Exit {
	followsRuntime := c.Loops == 0
	chooseLoops(c)
	if prepareRuntime(processorsFor(c)); followsRuntime { // GOMAXPROCS in the environment determined the number of loops; add the spare processors
		runtime.GOMAXPROCS(processorsFor(c))
	}
	if c.CoreDumps {
		if exit := raiseCoreLimit(); exit != nil {
			return exit
		}
	}
	if c.AsRedis {
		fitRedisClients(c)
	}
	connections, spare := uint64(c.Memcache.Settings.MaxConns), spareFiles+loopFiles*uint64(c.Loops)
	if c.TLS != nil {
		spare += connections // a TLS handshake duplicates its socket's descriptor
	}
	if exit := raiseFileLimit(connections, spare); exit != nil {
		return exit
	}
	readEarly(c.TLS)
	if exit := becomeUser(c); exit != nil {
		return exit
	}
	return nil
}

// chooseLoops sets the number of loops if -t is not given: one for each processor that the process may use, taking a
// container's quota into account. It must run before GOMAXPROCS is set, because setting it hides Go's default.
func chooseLoops(c *config.Config) {
	if c.Loops == 0 {
		c.Loops = runtime.GOMAXPROCS(0)
		c.Memcache.Settings.NumThreads = c.Loops
	}
}

// prepareRuntime configures the Go runtime, unless environment variables already configure it. `processors` is the
// value for GOMAXPROCS.
func prepareRuntime(processors int) {
	LimitMemory()
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(processors)
	}
}

// LimitMemory keeps the Go heap within the memory of the machine or cgroup. Only its first call has an effect.
func LimitMemory() {
	var memory int64
	for i, b := range memoryBounds() {
		if i == 0 || b.bytes < memory {
			memory = b.bytes
		}
	}
	memlimit.Start(memory)
}

// processorsFor returns the value for GOMAXPROCS. It is one more than the number of loops, so that the garbage
// collector and signal handling can run without preempting a busy loop. One more processor is added for each goroutine
// that constantly waits for the disk; the segment keeper and snapshots do not count. Without an idle processor, the
// runtime's monitor would poll every 20 µs while the log writer waits for a sync; see docs/decisions/event-loops.md.
func processorsFor(c *config.Config) int {
	n := c.Loops + 1
	if c.Persist.Mode == "log" {
		n++
	}
	if c.Flash.On() {
		n += readersOf(&c.Flash)
	}
	return n
}

// raiseCoreLimit implements -r. Go dumps core only if that is enabled explicitly.
func raiseCoreLimit() *config.Exit {
	debug.SetTraceback("crash")
	limit := unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY}
	if unix.Setrlimit(unix.RLIMIT_CORE, &limit) != nil && unix.Getrlimit(unix.RLIMIT_CORE, &limit) == nil {
		limit.Cur = limit.Max
		unix.Setrlimit(unix.RLIMIT_CORE, &limit)
	}
	if err := unix.Getrlimit(unix.RLIMIT_CORE, &limit); err != nil || limit.Cur == 0 {
		return &config.Exit{Code: config.ExitOSError, Stderr: "failed to ensure corefile creation\n"}
	}
	return nil
}

// raiseFileLimit raises the limit of open files to cover the connections of -c and the spare descriptors. If the hard
// limit is too low for both, raiseFileLimit omits the spare descriptors, since the node admits somewhat fewer clients
// than the value of -c.
func raiseFileLimit(connections, spare uint64) *config.Exit {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return &config.Exit{Code: config.ExitOSError, Stderr: "failed to getrlimit number of files\n"}
	}
	want := connections + spare
	if uint64(limit.Cur) >= want {
		return nil
	}
	raised := limit
	raised.Cur = rlimitValue(want)
	raised.Max = max(raised.Max, raised.Cur)
	if syscall.Setrlimit(syscall.RLIMIT_NOFILE, &raised) == nil {
		return nil
	}
	if limit.Cur = limit.Max; uint64(limit.Max) >= connections && syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit) == nil {
		return nil
	}
	return &config.Exit{Code: config.ExitOSError, Stderr: "failed to set rlimit for open files. Try starting as root or requesting smaller maxconns value.\n"}
}

// becomeUser implements -u, which is required when the process starts as root.
func becomeUser(c *config.Config) *config.Exit {
	if os.Getuid() != 0 && os.Geteuid() != 0 || !c.NeedsUser && c.User == "" {
		return nil
	}
	if c.User == "" {
		text := "must add '-u root' to start as root\n"
		if c.Memcache.Compat == memcache.Compat1618 {
			text = "can't run as root without the -u switch\n"
		}
		return &config.Exit{Code: config.ExitUsage, Stderr: text}
	}
	account, err := user.Lookup(c.User)
	if err != nil {
		return &config.Exit{Code: config.ExitNoUser, Stderr: "can't find the user " + c.User + " to switch to\n"}
	}
	uid, errUID := strconv.Atoi(account.Uid)
	gid, errGID := strconv.Atoi(account.Gid)
	if errUID == nil && errGID == nil {
		giveDataFolder(c, uid, gid)
	}
	if err := syscall.Setgroups(nil); err != nil {
		text := "failed to drop supplementary groups: " + reasonText(err)
		if err != syscall.EPERM { // EPERM: the process has no privileges to drop
			return &config.Exit{Code: config.ExitOSError, Stderr: text + "\n"}
		}
		c.Warnings = append(c.Warnings, text)
	}
	if errUID != nil || errGID != nil || syscall.Setgid(gid) != nil || syscall.Setuid(uid) != nil {
		return &config.Exit{Code: config.ExitOSError, Stderr: "failed to assume identity of user " + c.User + "\n"}
	}
	return nil
}
