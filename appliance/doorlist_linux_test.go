package appliance

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/memcache"
)

// The credentials that a route of the admin port requires from an untrusted user.
const (
	needsNothing  = iota
	needsConsole  // the port's password, if it has one
	needsOperator // the admin port's password, if any port requires a login
)

// adminRoutes has requests for each pattern of the admin port.
var adminRoutes = map[string]struct {
	needs    int
	requests []string
	isSlow   bool // the request is not repeated for clients that are admitted
}{
	"/{$}":            {needsConsole, []string{"GET /"}, false},
	"/console/":       {needsConsole, consoleRequests, false},
	"/healthz":        {needsNothing, []string{"GET /healthz"}, false},
	"/healthz/writes": {needsNothing, []string{"GET /healthz/writes"}, false},
	"/metrics":        {needsNothing, []string{"GET /metrics"}, false},
	"/status":         {needsNothing, []string{"GET /status"}, false},
	"/snapshot":       {needsOperator, []string{"POST /snapshot"}, false},

	"/debug/pprof/":        {needsOperator, []string{"GET /debug/pprof/", "GET /debug/pprof/threadcreate"}, false},
	"/debug/pprof/cmdline": {needsOperator, []string{"GET /debug/pprof/cmdline"}, false},
	"/debug/pprof/profile": {needsOperator, []string{"GET /debug/pprof/profile?seconds=1"}, true},
	"/debug/pprof/trace":   {needsOperator, []string{"GET /debug/pprof/trace?seconds=0.01"}, true},
	"/debug/pprof/symbol":  {needsOperator, []string{"GET /debug/pprof/symbol"}, false},

	"GET /cluster":              {needsNothing, []string{"GET /cluster"}, false},
	"GET /cluster/slots":        {needsNothing, []string{"GET /cluster/slots"}, false},
	"GET /cluster/hints":        {needsNothing, []string{"GET /cluster/hints"}, false},
	"GET /cluster/lag":          {needsNothing, []string{"GET /cluster/lag"}, false},
	"GET /cluster/health":       {needsNothing, []string{"GET /cluster/health"}, false},
	"GET /cluster/events":       {needsNothing, []string{"GET /cluster/events"}, false},
	"GET /cluster/mysql/health": {needsNothing, []string{"GET /cluster/mysql/health"}, false},
	"GET /cluster/mysql/locate": {needsNothing, []string{"GET /cluster/mysql/locate?database=shop"}, false},
	"/cluster/": {needsOperator, []string{"GET /cluster/check", `POST /cluster/do {"name":"token"}`, `POST /cluster/do {"name":"copies","copies":1}`,
		`POST /cluster/mysql/do {"name":"root"}`}, false},
}

var consoleRequests = []string{"GET /console/main.js", "GET /console/api/overview", `POST /console/api/login {"protocol":"mysql","user":"none"}`,
	"POST /console/api/logout {}", "POST /console/api/redis {}", "POST /console/api/sql {}", "POST /console/api/cancel {}", "POST /console/api/statements {}",
	"POST /console/api/explain {}", "POST /console/api/locks {}", "POST /console/api/deadlocks {}", "POST /console/api/keys {}", "POST /console/api/edit {}",
	"POST /console/api/users {}", "POST /console/api/accounts {}", "POST /console/api/backups {}"}

// controlRoutes are the routes of the HTTP port between nodes.
var controlRoutes = []string{"POST /raft", "POST /gossip", "GET /state", "GET /change", "POST /do", "GET /tell/functions", "POST /query/keytables",
	"POST /backup", "POST /service/mysql", "POST /join", "POST /form"}

// memcacheCommands has a request line for each command that affects the whole node, and no line for the commands that
// affect only memcache.
var memcacheCommands = func() map[string]string {
	lines := map[string]string{"verbosity": "verbosity 1", "cache_memlimit": "cache_memlimit 15", "lru": "lru temp_ttl -1",
		"lru_crawler": "lru_crawler disable", "extstore": "extstore item_age 1"}
	for _, name := range strings.Fields(`get gets gat gats bget set add replace append prepend cas delete incr decr touch mg ms md ma me mn version quit
		stats watch flush_all slabs refresh_certs config shutdown debugtime misbehave`) { // shutdown is tested separately; the last two need memcached-debug
		lines[name] = ""
	}
	return lines
}()

// redisNodeCommands affect the whole node, as SHUTDOWN does. The other administrative commands affect only Redis.
var (
	redisNodeCommands = []string{"DEBUG SLEEP 0", "CONFIG SET dbfilename other.rdb"}
	redisOwnCommands  = strings.Fields(`acl bgrewriteaof bgsave client cluster failover lastsave latency module monitor pfdebug pfselftest psync replconf
		replicaof role save slaveof slowlog sync`)
)

// doorSources counts, by file, the places that bind an address or that add a route outside the admin port's route
// table.
var doorSources = map[string]int{
	"appliance/listen.go":            1, // memcache
	"appliance/datagrams.go":         1, // memcache by UDP, which cannot be combined with a login
	"appliance/inherit.go":           3, // memcache on systemd's sockets, listenOrAdopt itself, and the admin port
	"appliance/redis.go":             1,
	"appliance/mysqld/listen.go":     2, // also the read port, which has the same accounts
	"appliance/cluster.go":           1, // links
	"appliance/sentinel.go":          1,
	"appliance/mysqlhealth.go":       1,
	"appliance/probe/probe.go":       1, // it answers with a status, and with the public metrics if asked to
	"appliance/peers.go":             1, // it only checks that an address is local
	"appliance/backups.go":           1,
	"appliance/control.go":           1,
	"appliance/upgradeloss.go":       1, // in panda upgrade, for the successor; it answers only the node's user
	"appliance/demo/node.go":         1, // it only looks for a free port
	"appliance/admin/routes.go":      1, // see admin.Server.Patterns
	"appliance/dashboard/console.go": 18,
	"cluster/member/control.go":      2 + len(controlRoutes),
	"cluster/member/status.go":       8,
	"cluster/sqlcluster/handler.go":  3,
}

// TestDoorListsAreComplete fails if TestNoPortGetsAroundALogin does not cover a new port, route or command.
func TestDoorListsAreComplete(t *testing.T) {
	door := regexp.MustCompile(`\bnet\.Listen(Unix|TCP|UDP|Packet|Datagrams)?\(|\.listenOrAdopt\(|mux\.Handle(Func)?\(|\thandle(Activity)?\(c, "`)
	found := map[string]int{}
	for _, top := range []string{"appliance", "cluster"} {
		err := fs.WalkDir(os.DirFS(".."), top, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
				return err
			}
			text, err := os.ReadFile(filepath.Join("..", name))
			if n := len(door.FindAll(text, -1)); n > 0 {
				found[name] = n
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if !maps.Equal(found, doorSources) {
		t.Errorf("the source has these listeners and routes:\n%v\nthe test covers:\n%v", found, doorSources)
	}
	for _, row := range regexp.MustCompile("(?m)^\\| `(\\w+)`").FindAllStringSubmatch(memcache.SupportTable(), -1) {
		if _, ok := memcacheCommands[row[1]]; !ok {
			t.Errorf("memcacheCommands does not list %s", row[1])
		}
	}
	n, _ := startLogged(t, "")
	names := regexp.MustCompile(`\n([a-z]+)`).FindAllStringSubmatch(string(redisClient(t, n).Call("acl", "cat", "admin")), -1)
	for _, name := range names {
		if !slices.Contains(redisOwnCommands, name[1]) && !slices.Contains([]string{"shutdown", "debug", "config"}, name[1]) {
			t.Errorf("the test does not cover Redis's command %s", name[1])
		}
	}
	if len(names) < len(redisOwnCommands) {
		t.Errorf("Redis has only these administrative commands: %v", names)
	}
}
