package dump

import (
	"crypto/rand"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/replication"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// Who asks by SYNC or PSYNC gets a dump of all keys, and then what changes, as a replica wants it; redis-cli --rdb
// only the dump.

// Syncing is what a client has asked for by REPLCONF, and what it is told.
type Syncing struct {
	functions      bool      // it wants libraries of functions only
	dumpOnly       bool      // and nothing after it
	marks          bool      // it knows ends that are marks
	hasFieldExpiry bool      // it has announced a version with hash field expiry
	port           string    // at which the replica listens
	address        string    // and its host, if it says so
	pass           *rdb.Pass // nil: no dump is on its way
	mark           string    // at the end; "": the length was told
	askedMS        int64     // when the client had last taken all of the dump that was ready
	offered        int       // bytes that it was given then

	copy    *replication.Replica // nil: it is told of no changes
	named   bool                 // it knows its history's name, and so can ask for the rest
	lost    bool                 // it is too far behind
	reads   bool                 // it reads the dump, and looks for the mark: nothing may come behind that
	more    bool                 // there are changes to be told at once
	toldMS  int64                // when it was last told something
	pingMS  int64                // how long it may hear nothing
	retryMS int64                // when to try again; 0: when there is something
}

const (
	markSize = 40

	// dumpAhead is how much of a dump waits for the client, about.
	dumpAhead = 512 << 10
	// wholeDumpMax is the largest dump for who wants to know its length first.
	wholeDumpMax = 256 << 20

	// retryAfterMS is how long changes wait while a script runs.
	retryAfterMS = 10
	// busyTries is how often one turn may find a key locked, before the dump waits.
	busyTries = 1000
)

// server is what the session knows of it.
type server interface {
	Syncing() *Syncing
	Dumped() rdb.Keyspace
	Follow(address, port string) (c *replication.Replica, offset int64)
	GoOn(id string, offset int64) (c *replication.Replica, rest []byte)
	Frees(id string) bool
	Number(name string) int64 // a parameter
	Acknowledged()            // a replica has told how far it is
	Replica() *replication.State
}

func replConf(c *command.Call) {
	x := c.Session.(server).Syncing()
	if len(c.Args)%2 == 0 {
		c.Syntax()
		return
	}
	for i := 1; i < len(c.Args); i += 2 {
		switch {
		case c.Is(i, "listening-port"):
			x.port = c.Word(i + 1)
		case c.Is(i, "capa"):
			x.marks = x.marks || c.Is(i+1, "eof")
			x.hasFieldExpiry = x.hasFieldExpiry || c.Is(i+1, "rdb-channel-repl") // Redis 8
		case c.Is(i, "ack"):
			x.acknowledge(c, i+1)
			return // nobody waits for a reply
		case c.Is(i, "getack"):
			return
		case c.Is(i, "rdb-filter-only"):
			x.functions = c.Is(i+1, "functions")
		case c.Is(i, "rdb-only"):
			x.dumpOnly = c.Is(i+1, "1")
		case c.Is(i, "version"): // of a replica that is Valkey
			major, _, _ := strings.Cut(c.Word(i+1), ".")
			n, _ := strconv.Atoi(major)
			x.hasFieldExpiry = n >= 9
		case c.Is(i, "ip-address"):
			x.address = c.Word(i + 1)
		default:
			c.Error("ERR Unrecognized REPLCONF option: " + c.Word(i))
			return
		}
	}
	c.OK()
}

// acknowledge notes how far the replica is. With its first word it has read the dump.
func (x *Syncing) acknowledge(c *command.Call, arg int) {
	offset, ok := resp.ParseInt(c.Args[arg])
	if !ok || x.copy == nil || x.pass != nil {
		return
	}
	x.copy.Acknowledge(offset, c.NowMS)
	if arg+2 < len(c.Args) && c.Is(arg+1, "fack") {
		synced, _ := resp.ParseInt(c.Args[arg+2])
		x.copy.AcknowledgeSync(synced)
	}
	c.Session.(server).Acknowledged()
	if x.reads {
		x.reads, x.more = false, true
		x.copy.Feed.Dumped()
	}
}

func sendDump(c *command.Call) {
	s := c.Session.(server)
	x := s.Syncing()
	x.toldMS, x.pingMS = c.NowMS, 1000*s.Number("repl-ping-replica-period")
	if x.pass != nil || x.copy != nil {
		return // as Redis: it is being told
	}
	if !x.functions && c.HasPartialKeyspace() {
		c.Error("ERR this cluster node owns only a part of the keys, so its dump would be incomplete: read the keys with SCAN and DUMP")
		return
	}
	if !x.dumpOnly && !x.functions && !s.Replica().Linked() { // it may be this server's own question
		c.Error("NOMASTERLINK Can't SYNC while not connected with my master")
		return
	}
	if c.Row.Name == "psync" && x.goOn(c) {
		return
	}
	id, offset := strings.Repeat("0", markSize), int64(0)
	if !x.dumpOnly && !x.functions {
		if x.copy, offset = s.Follow(x.address, x.port); x.copy != nil {
			if id = x.copy.ID; x.hasFieldExpiry {
				x.copy.Feed.AnnounceFieldExpiry()
			}
		} else if x.port != "" {
			c.Error("ERR this server sends no changes to replicas: only a dump, as for redis-cli --rdb")
			return
		}
	}
	if x.named = c.Row.Name == "psync"; x.named {
		c.Simple("FULLRESYNC " + id + " " + strconv.FormatInt(offset, 10))
	}
	k := s.Dumped()
	if x.functions {
		whole := functionsDump(&k)
		c.BulkHeader(len(whole))
		c.Buf = append(c.Buf, whole...)
		return
	}
	c.Space.LockEvery(c.NowMS)
	defer c.Space.Unlock()
	if x.marks {
		x.mark, x.reads = (rand.Text() + rand.Text())[:markSize], true
		c.Buf = append(c.Buf, "$EOF:"+x.mark+"\r\n"...)
		x.pass, x.askedMS, x.offered = k.Begin(dumpOutput{c}, true), c.NowMS, 0
		return
	}
	var whole wholeDump
	if err := k.Begin(&whole, true).Finish(true, func(int64, rdb.Progress) bool { return len(whole) < wholeDumpMax }); err != nil {
		x.lost = true
		c.Error("ERR the dump is too large for who does not say REPLCONF capa eof")
		return
	}
	c.BulkHeader(len(whole))
	c.Buf = append(c.Buf, whole...)
	if x.copy != nil {
		x.copy.Feed.Dumped()
		x.more = true
	}
}

// goOn has a replica go on where its last connection broke, if that can be.
func (x *Syncing) goOn(c *command.Call) bool {
	from, ok := resp.ParseInt(c.Args[2])
	if !ok || from <= 0 {
		return false
	}
	if c.Session.(server).Frees(string(c.Args[1])) {
		c.Error("LOADING the connection before this one is being closed") // which has Redis ask again
		return true
	}
	back, rest := c.Session.(server).GoOn(string(c.Args[1]), from-1)
	if back == nil {
		return false
	}
	x.copy, x.more, x.named = back, true, true
	c.Simple("CONTINUE")
	c.Buf = append(c.Buf, rest...)
	return true
}

// functionsDump is a dump without keys.
func functionsDump(k *rdb.Keyspace) (whole wholeDump) {
	w := rdb.NewWriter(&whole)
	w.StandardFields(time.Now().Unix(), k.UsedBytes())
	for _, code := range k.Functions() {
		w.Function(code)
	}
	_ = w.Close() // memory takes it
	return whole
}

// dumpOutput writes into replies.
type dumpOutput struct{ c *command.Call }

func (o dumpOutput) Write(b []byte) (int, error) {
	o.c.Buf = append(o.c.Buf, b...)
	return len(b), nil
}

type wholeDump []byte

func (w *wholeDump) Write(b []byte) (int, error) {
	*w = append(*w, b...)
	return len(b), nil
}

// Close ends a dump that the client has not received in full.
func (x *Syncing) Close() {
	if x.pass != nil {
		x.pass.Close()
	}
}

// Dumps reports whether a dump is being made for the client.
func (x *Syncing) Dumps() bool { return x.pass != nil }

// IsStalled reports whether the client reads its dump more slowly than dumpAhead bytes in timeoutMS.
func (x *Syncing) IsStalled(nowMS, timeoutMS int64) bool {
	return nowMS-x.askedMS > timeoutMS*int64(max(1, x.offered/dumpAhead))
}

// Sends reports whether the client is to be told more as soon as it has taken what there was.
func (x *Syncing) Sends() bool { return x.retryMS == 0 && (x.pass != nil || x.more) }

// Follows reports whether it will be told more: a replica, or who has not got all of a dump.
func (x *Syncing) Follows() bool { return x.copy != nil || x.pass != nil }

// Whole reports whether it has all of the dump, and may go on from there.
func (x *Syncing) Whole() bool { return x.named && x.pass == nil && !x.reads && !x.lost }

// More goes on when the client has taken what there was. busy: no key can be locked. false: the client has to begin
// anew.
func (x *Syncing) More(c *command.Call, busy bool) bool {
	x.askedMS = c.NowMS
	if x.retryMS = 0; busy && x.pass != nil {
		x.retryMS = c.NowMS + retryAfterMS
		return true
	}
	for before, waits := len(c.Buf), 0; x.pass != nil && len(c.Buf)-before < dumpAhead; {
		progress, err := x.pass.Step(false)
		if x.offered = len(c.Buf) - before; err != nil {
			return false
		}
		if progress == rdb.Busy {
			if waits++; waits == busyTries {
				x.retryMS = c.NowMS + 1
				return true
			}
		}
		if progress == rdb.Done {
			c.Buf = append(c.Buf, x.mark...)
			x.pass = nil
		}
	}
	switch {
	case x.copy == nil:
		return true
	case x.pass != nil || x.reads:
		x.toldMS = c.NowMS
		return x.copy.Feed.Note() == nil
	}
	return x.tell(c, busy)
}

// tell tells of changes.
func (x *Syncing) tell(c *command.Call, busy bool) bool {
	if x.more = false; busy {
		x.retryMS = c.NowMS + retryAfterMS
		return true
	}
	s := c.Session.(server)
	before, err := len(c.Buf), error(nil)
	x.pingMS = 1000 * s.Number("repl-ping-replica-period")
	if c.Buf, x.more, err = x.copy.Feed.Append(c.Buf, c.Space, c.NowMS); err != nil {
		x.lost = true
		return false
	}
	if len(c.Buf) == before && c.NowMS-x.toldMS >= x.pingMS {
		c.Buf = resp.AppendRequest(c.Buf, "PING")
	}
	if !x.more && x.copy.Feed.Unasked() {
		x.retryMS = c.NowMS + retryAfterMS
	}
	if len(c.Buf) > before {
		x.copy.Tell(c.Buf[before:], int(s.Number("repl-backlog-size")))
		x.toldMS = c.NowMS
	}
	return true
}

// ResumeAtMS is when there is something to be said at the latest.
func (x *Syncing) ResumeAtMS() int64 {
	switch {
	case x.retryMS > 0:
		return x.retryMS
	case x.copy == nil:
		return 0
	}
	return x.toldMS + x.pingMS
}
