package forward

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/conf"
)

// lines joins inline commands or lines of replies.
func lines(list ...string) string { return strings.Join(list, "\r\n") + "\r\n" }

func TestRedisKeysAreStoredOnTheirOwners(t *testing.T) {
	r := newRig(t)
	c := r.connect(r.nodes[1].proxy)
	c.expect(lines("SET {b} 1", "SET {c} 2", "SET {a} 3"), lines("+OK", "+OK", "+OK"))
	for id, key := range map[int]string{1: "{b}", 2: "{c}", 3: "{a}"} {
		r.connect(r.nodes[id].localRedis).expect(lines("KEYS *"), lines("*1", "$3", key))
	}
	r.connect(r.nodes[2].localRedis).expect(lines("SET {a} replica"), redisOK) // must not be listed twice
	c.expect(lines("KEYS *"), lines("*3", "$3", "{b}", "$3", "{c}", "$3", "{a}"))
	c.expect(lines("FLUSHALL", "KEYS *"), lines("+OK", "*0"))
}

func TestRedisRepliesKeepRequestOrder(t *testing.T) {
	r := newRig(t)
	var requests, replies []string
	for i := range 2 * partsMax { // more requests than fit in one turn
		requests, replies = append(requests, fmt.Sprintf("INCRBY {%c}%d %d", "abc"[i%3], i, i)), append(replies, fmt.Sprintf(":%d", i))
	}
	c := r.connect(r.nodes[1].proxy)
	c.expect(lines(requests...), lines(replies...))
	c.expect(lines("GET {a}3", "PING", "GET {b}1", "GET {c}2", "ECHO x"), lines("$1", "3", "+PONG", "$1", "1", "$1", "2", "$1", "x"))
}

func TestRedisSplitsMultiKeyCommands(t *testing.T) {
	r := newRig(t)
	c := r.connect(r.nodes[1].proxy)
	c.expect(lines("SET {a} 1", "SET {b} 2", "MSET {c} 3 {c}2 4"), lines("+OK", "+OK", "+OK"))
	c.expect(lines("MGET {c} {a}miss {b} {a} {c}2"), lines("*5", "$1", "3", "$-1", "$1", "2", "$1", "1", "$1", "4"))
	c.expect(lines("EXISTS {a} {b} {c} {a} {a}miss", "DEL {a} {b} {c}miss", "TOUCH {a} {b} {c}"), lines(":4", ":2", ":1"))
}

func TestRedisRefusesCrossSlotCommands(t *testing.T) {
	r := newRig(t)
	c := r.connect(r.nodes[1].proxy)
	c.expect(lines("SET {a} 1", "MSET {b} 1 {c} 2", "RENAME {a} {c}", "EXISTS {a} {b} {c}"), redisOK+redisCross+redisCross+lines(":1"))
	c.expect(lines("MULTI", "INCR {a}", "INCR {c}", "EXEC", "GET {a}"), lines("+OK", "+QUEUED")+redisCross+redisAbort+lines("$1", "1"))
}

func TestRedisTransactionRunsOnTheOwner(t *testing.T) {
	r := newRig(t)
	c, owner := r.connect(r.nodes[1].proxy), r.connect(r.nodes[2].localRedis)
	c.expect(lines("MULTI", "INCR {c}", "INCR {c}", "EXEC"), lines("+OK", "+QUEUED", "+QUEUED", "*2", ":1", ":2"))
	c.expect(lines("WATCH {c}"), redisOK)
	owner.expect(lines("INCR {c}"), lines(":3"))
	c.expect(lines("MULTI", "INCR {c}", "EXEC", "GET {c}"), lines("+OK", "+QUEUED", "*-1", "$1", "3"))
}

func TestRedisBlockingCommandRunsOnTheOwner(t *testing.T) {
	r := newRig(t)
	c := r.connect(r.nodes[1].proxy)
	c.send(lines("BLPOP {c} 0", "PING"))
	r.connect(r.nodes[1].proxy).expect(lines("RPUSH {c} v"), lines(":1"))
	c.expect("", lines("*2", "$3", "{c}", "$1", "v", "+PONG"))
}

func TestRedisClusterClientsAreRedirected(t *testing.T) {
	r := newRig(t)
	c := r.connect(r.nodes[1].redirect)
	moved := fmt.Sprintf("-MOVED %d two:6379\r\n", route.Slot([]byte("{c}")))
	c.expect(lines("SET {b} 1", "SET {c} 2", "MGET {b} {c}", "GET {a}"), redisOK+moved+redisCross+redisDown) // node 3 has no address
	r.nodes[1].closed.Store(true)
	c.expect(lines("GET {b}"), redisLater)
	r.nodes[1].incomplete.Store(true)
	c.expect(lines("SCAN 0", "DBSIZE", "PING"), redisLater+redisLater+lines("+PONG"))
	c.expect(lines("RANDOMKEY", `EVAL "return redis.call('DBSIZE')" 0`, "FCALL f 0"), redisLater+redisLater+redisLater)
	c.expect(lines("CLUSTER COUNTKEYSINSLOT 1", "CLUSTER GETKEYSINSLOT 1 10"), redisLater+redisLater)
}

func TestRedisClientCachingEndsWithAnyRequest(t *testing.T) {
	r := newRig(t)
	moved := fmt.Sprintf("-MOVED %d two:6379\r\n", route.Slot([]byte("{c}")))
	info := lines("*6", "$5", "flags", "*2", "$2", "on", "$6", "optout", "$8", "redirect", ":0", "$8", "prefixes", "*0")
	c := r.connect(r.nodes[1].redirect)
	c.expect(lines("CLIENT TRACKING ON OPTOUT"), redisOK)
	for request, reply := range map[string]string{"GET {c}": moved, "MGET {b} {c}": redisCross, "ASKING": redisOK, "READONLY": redisOK, "CLUSTER KEYSLOT 123456789": lines(":12739")} {
		c.expect(lines("CLIENT CACHING NO", request, "CLIENT TRACKINGINFO"), redisOK+reply+info)
	}
}

// If a link breaks, a write is not retried, because it may have been executed. A read is retried.
func TestRedisOverBrokenLink(t *testing.T) {
	r := newRig(t)
	c := r.connect(r.nodes[1].proxy)
	r.breakNextLink(2)
	c.expect(lines("INCR {c}", "PING"), redisBroken+lines("+PONG"))
	c.expect(lines("INCR {c}"), lines(":1"))
	r.breakNextLink(3)
	c.expect(lines("EXISTS {a}"), lines(":0"))

	r = newRig(t)
	r.breakNextLink(2)
	r.connect(r.nodes[1].proxy).expect(lines(`EVAL "return redis.call('incr', KEYS[1])" 1 {c}`), redisBroken)
}

// move gives a key's slot to another node.
func (r *rig) move(key string, to route.NodeID) {
	table := r.nodes[1].router.Load()
	next := table.With(table.Epoch+1, []uint16{route.Slot([]byte(key))}, func(uint16) []route.NodeID { return []route.NodeID{to} })
	for _, n := range r.nodes[1:] {
		n.router.Store(next)
	}
	// The clock stands still, so a node that retried before the new owner had the table would never retry again.
	for _, n := range r.nodes[1:] {
		n.cluster.Changed()
		n.wakeLinks()
	}
}

func TestRedisClusterClientsExecIsRedirected(t *testing.T) {
	r := newRig(t)
	c := r.connect(r.nodes[1].redirect)
	c.expect(lines("MULTI", "SET {b} 1"), lines("+OK", "+QUEUED"))
	r.move("{b}", 2)
	c.expect(lines("EXEC", "PING"), fmt.Sprintf("-MOVED %d two:6379\r\n+PONG\r\n", route.Slot([]byte("{b}"))))
	r.connect(r.nodes[1].localRedis).expect(lines("EXISTS {b}"), lines(":0"))
}

// A request that waits for the end of a pause must not run on a node that has lost its slot meanwhile.
func TestRedisPausedRequestFollowsItsSlot(t *testing.T) {
	for _, c := range []struct {
		key          string
		owner        route.NodeID
		text, answer string
		stored       string // on the new owner
	}{
		{"{b}", 1, lines("INCR {b}", "PING"), lines(":1", "+PONG"), ":1"},
		{"{b}", 1, lines("MULTI", "INCR {b}", "EXEC", "PING"), lines("+OK", "+QUEUED") + redisAbort + lines("+PONG"), ":0"},
		{"{b}", 1, lines("CLIENT TRACKING ON", "MULTI", "INCR {b}", "EXEC", "PING"), lines("+OK", "+OK", "+QUEUED") + redisAbort + lines("+PONG"), ":0"},
		{"{c}", 2, lines("INCR {c}", "PING"), lines(":1", "+PONG"), ":1"},
		{"{c}", 2, lines("MULTI", "INCR {c}", "EXEC"), lines("+OK", "+QUEUED", "*1", ":1"), ":1"},
	} {
		r := newRig(t)
		owner, client := r.connect(r.nodes[c.owner].localRedis), r.connect(r.nodes[1].proxy)
		owner.expect(lines("CLIENT PAUSE 100000 WRITE"), redisOK)
		client.send(c.text)
		testenv.Await(t, "the request to wait", func() bool {
			return strings.Contains(r.answers(r.nodes[c.owner].localRedis, lines("INFO clients"), rand.New(rand.NewPCG(0, 0))), "blocked_clients:1")
		})
		r.move(c.key, 3)
		owner.expect(lines("CLIENT UNPAUSE"), redisOK)
		client.expect("", c.answer)
		owner.expect(lines("EXISTS "+c.key), lines(":0"))
		r.connect(r.nodes[3].localRedis).expect(lines("EXISTS "+c.key), lines(c.stored))
	}
}

func TestRedisPausedTransactionIgnoresOtherSlots(t *testing.T) {
	r := newRig(t)
	owner, c := r.connect(r.nodes[1].localRedis), r.connect(r.nodes[1].proxy)
	owner.expect(lines("CLIENT PAUSE 100000 WRITE"), redisOK)
	c.expect(lines("CLIENT TRACKING ON", "MULTI", "INCR {b}", "EXEC", "PING"), lines("+OK", "+OK", "+QUEUED"))
	r.move("{c}", 3)
	owner.expect(lines("CLIENT UNPAUSE"), redisOK)
	c.expect("", lines("*1", ":1", "+PONG"))
}

// A node can stop serving a slot without a new table, as when its lease lapses.
func TestRedisPausedTransactionOfAClusterClient(t *testing.T) {
	r := newRig(t)
	owner, c := r.connect(r.nodes[1].localRedis), r.connect(r.nodes[1].redirect)
	owner.expect(lines("CLIENT PAUSE 100000 WRITE"), redisOK)
	c.expect(lines("MULTI", "INCR {b}", "EXEC", "PING"), lines("+OK", "+QUEUED"))
	r.nodes[1].closed.Store(true)
	owner.expect(lines("CLIENT UNPAUSE"), redisOK)
	c.expect("", redisLater+lines("+PONG"))
	owner.expect(lines("EXISTS {b}"), lines(":0"))
}

func TestRedisTransactionWithARefusedCommand(t *testing.T) {
	r := newRig(t)
	c := r.connect(r.nodes[1].proxy)
	c.expect(lines("MULTI", "CLUSTER KEYSLOT a", "INCR {c}", "EXEC"), redisOK+redisNoMulti+lines("+QUEUED")+redisAbort)
	c.expect(lines("ACL SETUSER w on nopass ~* +@all -info", "AUTH w x"), redisOK+redisOK)
	c.expect(lines("MULTI", "INFO", "INCR {c}", "EXEC", "GET {c}"),
		lines("+OK", "-NOPERM User w has no permissions to run the 'info' command", "+QUEUED")+redisAbort+lines("$-1"))
}

func TestRedisWithUnreachableOwner(t *testing.T) {
	r := newRig(t)
	r.isolate(2)
	r.connect(r.nodes[1].proxy).expect(lines("INCR {b}", "GET {c}", "MGET {b} {c}", "PING"), lines(":1")+redisAway+redisAway+lines("+PONG"))
}

func TestRedisWriteIsRetriedAfterFailover(t *testing.T) {
	r := newRig(t)
	r.failOver("{c}", 3)
	r.connect(r.nodes[1].proxy).expect(lines("INCR {c}"), lines(":1"))
	r.connect(r.nodes[3].localRedis).expect(lines("GET {c}"), lines("$1", "1"))
}

func TestWatchOfAMissingKeySeesMemcacheWrites(t *testing.T) {
	r := newRig(t)
	for _, c := range []struct{ db, requests, replies, exec string }{
		{"0", set("k", "v") + "delete k\r\n", stored + "DELETED\r\n", "*-1"},
		{"1", set("k", "v") + "delete k\r\n", stored + "DELETED\r\n", "*0"},
		{"0", "delete k\r\ntouch k 1\r\n" + set("other", "v"), "NOT_FOUND\r\nNOT_FOUND\r\n" + stored, "*0"},
	} {
		watcher := r.connect(r.nodes[1].localRedis)
		watcher.expect(lines("SELECT "+c.db, "WATCH k"), redisOK+redisOK)
		r.storeOf(1).expect(c.requests, c.replies)
		watcher.expect(lines("MULTI", "EXEC"), lines("+OK", c.exec))
	}
}

func TestWatchSurvivesAChangeOfProtocol(t *testing.T) {
	r := newRig(t)
	c, owner := r.connect(r.nodes[1].proxy), r.connect(r.nodes[2].localRedis)
	hello := func(version string) string { return lines("CLIENT REPLY SKIP", "HELLO "+version) }
	transaction, queued := lines("MULTI", "GET {c}miss", "EXEC"), lines("+OK", "+QUEUED")
	c.expect(lines("WATCH {c}")+hello("3")+transaction, redisOK+queued+lines("*1", "_"))
	c.expect(lines("WATCH {c}")+hello("2")+lines("WATCH {c}2")+transaction, redisOK+redisOK+queued+lines("*1", "$-1"))
	c.expect(lines("WATCH {c}"), redisOK)
	owner.expect(lines("SET {c} 1"), redisOK)
	c.expect(hello("3")+lines("WATCH {c}2")+transaction, redisOK+queued+lines("_"))
}

func TestOwnRequestsUseRenamedCommands(t *testing.T) {
	r := &rig{t: t}
	for _, name := range []string{"hello", "script", "multi", "exec", "select", "lpush"} {
		r.directives = append(r.directives, conf.Directive{Name: "rename-command", Args: []string{name, "my" + name}})
	}
	c := r.start().connect(r.nodes[1].proxy)
	c.expect(lines(`EVAL "return 1" 0`, "WATCH {a}", "CLIENT REPLY SKIP", "MYHELLO 3"), lines(":1", "+OK"))
	c.expect(lines("MYMULTI", "GET {a}", "EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 1 {a}", "MYEXEC"), lines("+OK", "+QUEUED", "+QUEUED", "*2", "_", ":1"))
	check(t, r.nodes[3].cluster.PutBack(0, uint8(command.FromHead), []byte("{a}"), [][]byte{[]byte("x")}))
	c.expect(lines("LLEN {a}"), lines(":1"))
}

// PFMERGE is valid without sources, although the key specification of its sources then does not match.
func TestRedisRequestIsRoutedByTheKeysThatItHas(t *testing.T) {
	r := newRig(t)
	c := r.connect(r.nodes[1].proxy)
	c.expect(lines("PFMERGE {c}1", "MULTI", "PFMERGE {c}2", "EXEC"), lines("+OK", "+OK", "+QUEUED", "*1", "+OK"))
	r.connect(r.nodes[2].localRedis).expect(lines("EXISTS {c}1 {c}2"), lines(":2"))
	c.expect(lines("MULTI", "GET {c}", "ZINTERCARD 2 {c}", "EXEC"), lines("+OK", "+QUEUED", "+QUEUED", "*2", "$-1", "-ERR syntax error"))
	r.connect(r.nodes[1].redirect).expect(lines("PFMERGE {c}", "GET"), lines("-MOVED 7365 two:6379", "-ERR wrong number of arguments for 'get' command"))
}

func TestRedisClientKillSparesOtherNodes(t *testing.T) {
	r := newRig(t)
	c := r.connect(r.nodes[1].proxy)
	c.expect(lines("INCR {c}"), lines(":1"))
	r.connect(r.nodes[2].proxy).expect(lines("CLIENT KILL TYPE normal"), lines(":0"))
	c.expect(lines("INCR {c}"), lines(":2"))
}

func TestRedisTransactionSaysWhyTheOwnerRefusedIt(t *testing.T) {
	r := newRig(t)
	r.connect(r.nodes[2].localRedis).expect(lines("CONFIG SET min-replicas-to-write 1"), redisOK)
	r.connect(r.nodes[1].proxy).expect(lines("MULTI", "GET {c}", "INCR {c}", "EXEC"),
		lines("+OK", "+QUEUED", "+QUEUED", "-EXECABORT Transaction discarded because of: NOREPLICAS Not enough good replicas to write."))
}
