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

// A client that sends SYNC or PSYNC gets a dump of all keys. A replica then gets the stream of changes; redis-cli --rdb
// gets only the dump.

// Syncing holds a client's REPLCONF options and the progress of its synchronization.
type Syncing struct {
	functions bool      // the client wants only the function libraries
	dumpOnly  bool      // the client wants no changes after the dump
	marks     bool      // the client accepts an end mark instead of a length
	isRedis8  bool      // the client has announced Redis 8
	isValkey9 bool      // the client has announced Valkey 9 or later, as panda does
	port      string    // the replica's listening port
	address   string    // the replica's host, if it has announced one
	pass      *rdb.Pass // nil: no dump is being sent
	mark      string    // ends the dump; "": the length was sent first
	askedMS   int64     // when the client last finished reading the available part of the dump
	offered   int       // the bytes that the client was given at askedMS; after the dump, the most at once since its last ACK

	replica *replication.Replica // nil: the client gets no changes
	named   bool                 // the client knows the replication ID, so it can resume
	lost    bool                 // the client is too far behind
	reads   bool                 // the client is still looking for the end mark, so nothing may follow the mark
	more    bool                 // more changes are ready to be sent
	sentMS  int64                // when data was last sent
	pingMS  int64                // the idle time after which a PING is sent
	heardMS int64                // when the replica last showed that it is alive; 0: it has not acknowledged anything yet
	retryMS int64                // when to try again; 0: when there is new data
}

const (
	markSize = 40

	// dumpAhead is the approximate number of bytes of a dump that are buffered for the client.
	dumpAhead = 512 << 10
	// wholeDumpMax limits the size of a dump if the client must be told that size in advance.
	wholeDumpMax = 256 << 20

	// ackEveryMS is how often a replica reports its offset.
	ackEveryMS = 1000
	// retryAfterMS is how long changes wait while a script runs.
	retryAfterMS = 10
	// busyTries is how many times one turn may find a key locked before the dump pauses.
	busyTries = 1000
	// flashReadsMax is about how many values one turn reads from flash. The loop waits about 0.1 ms for each.
	flashReadsMax = 16
)

// server is the part of the session that this package uses.
type server interface {
	Syncing() *Syncing
	Dumped() rdb.Keyspace
	Follow(address, port string) (c *replication.Replica, offset int64)
	ResumeReplica(id string, offset int64) (c *replication.Replica, rest []byte)
	CloseStaleReplica(id string) bool
	Number(name string) int64 // returns an integer parameter
	Acknowledged()            // called when a replica has acknowledged an offset
	Replica() *replication.State
	RetrySoon(args [][]byte)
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
			x.isRedis8 = x.isRedis8 || c.Is(i+1, "rdb-channel-repl")
		case c.Is(i, "ack"):
			x.acknowledge(c, i+1)
			return // ACK gets no reply
		case c.Is(i, "getack"):
			return
		case c.Is(i, "rdb-filter-only"):
			x.functions = c.Is(i+1, "functions")
		case c.Is(i, "rdb-only"):
			x.dumpOnly = c.Is(i+1, "1")
		case c.Is(i, "version"): // sent by Valkey replicas
			major, _, _ := strings.Cut(c.Word(i+1), ".")
			n, _ := strconv.Atoi(major)
			x.isValkey9 = n >= 9
		case c.Is(i, "ip-address"):
			x.address = c.Word(i + 1)
		default:
			c.Error("ERR Unrecognized REPLCONF option: " + c.Word(i))
			return
		}
	}
	c.OK()
}

// The method `acknowledge` records the replica's offset. The first acknowledgement shows that the replica has read the
// dump.
func (x *Syncing) acknowledge(c *command.Call, arg int) {
	offset, ok := resp.ParseInt(c.Args[arg])
	if !ok || x.replica == nil || x.pass != nil {
		return
	}
	x.heardMS, x.offered = c.LoopMS(), 0
	x.replica.Acknowledge(offset, c.LoopMS())
	if arg+2 < len(c.Args) && c.Is(arg+1, "fack") {
		synced, _ := resp.ParseInt(c.Args[arg+2])
		x.replica.AcknowledgeSync(synced)
	}
	c.Session.(server).Acknowledged()
	if x.reads {
		x.reads, x.more = false, true
		x.replica.Feed.Dumped()
	}
}

func sendDump(c *command.Call) {
	s := c.Session.(server)
	x := s.Syncing()
	x.sentMS, x.pingMS = c.LoopMS(), 1000*s.Number("repl-ping-replica-period")
	if x.pass != nil || x.replica != nil {
		return // as in Redis, a repeated request is ignored
	}
	if !x.functions && c.HasPartialKeyspace() {
		c.Error("ERR this cluster node owns only a part of the keys, so its dump would be incomplete: read the keys with SCAN and DUMP")
		return
	}
	if len(c.Args) > 3 && c.Is(3, "failover") {
		if text := s.Replica().TakeOver(string(c.Args[1])); text != "" {
			c.Error(text)
		} else {
			s.RetrySoon(c.Args[:3]) // the dump must include the last changes of the former master
		}
		return
	}
	if !x.dumpOnly && !x.functions && !s.Replica().Linked() { // the request may come from this server itself
		c.Error("NOMASTERLINK Can't SYNC while not connected with my master")
		return
	}
	if c.Row.Name == "psync" && x.partialResync(c) {
		return
	}
	id, offset := strings.Repeat("0", markSize), int64(0)
	if !x.dumpOnly && !x.functions {
		if x.replica, offset = s.Follow(x.address, x.port); x.replica != nil {
			if id = x.replica.ID; x.isRedis8 || x.isValkey9 {
				x.replica.Feed.AnnounceFieldExpiry()
			}
		} else if x.port != "" {
			c.Error("ERR this server cannot send changes to replicas; it can only send a dump, as for redis-cli --rdb")
			return
		}
	}
	if x.named = c.Row.Name == "psync"; x.named {
		c.Simple("FULLRESYNC " + id + " " + strconv.FormatInt(offset, 10))
	}
	k := s.Dumped()
	if x.isRedis8 || x.isValkey9 && x.port != "0" { // neither reads the other's expiring hash fields; panda import has no port
		k.Valkey = func() bool { return x.isValkey9 }
	}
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
		x.pass, x.askedMS, x.offered = k.Begin(dumpOutput{c}, true), c.LoopMS(), 0
		return
	}
	var whole wholeDump
	if err := k.Begin(&whole, true).Finish(true, func(int64, rdb.Progress) bool { return len(whole) < wholeDumpMax }); err != nil {
		x.lost = true
		c.Error("ERR the dump is too large for a client that has not sent REPLCONF capa eof")
		return
	}
	c.BulkHeader(len(whole))
	c.Buf = append(c.Buf, whole...)
	if x.replica != nil {
		x.replica.Feed.Dumped()
		x.more = true
	}
}

// partialResync attempts a partial resynchronization from the offset at which the replica's last connection broke. It
// reports whether it has answered the request.
func (x *Syncing) partialResync(c *command.Call) bool {
	from, ok := resp.ParseInt(c.Args[2])
	if !ok || from <= 0 {
		return false
	}
	if c.Session.(server).CloseStaleReplica(string(c.Args[1])) {
		c.Error("LOADING the replica's previous connection is being closed") // Redis retries after this error
		return true
	}
	back, rest := c.Session.(server).ResumeReplica(string(c.Args[1]), from-1)
	if back == nil {
		return false
	}
	x.replica, x.more, x.named = back, true, true
	x.heardMS, x.offered = c.LoopMS(), len(rest)
	c.Simple("CONTINUE")
	c.Buf = append(c.Buf, rest...)
	return true
}

// functionsDump returns a dump that has the functions but no keys.
func functionsDump(k *rdb.Keyspace) (whole wholeDump) {
	w := rdb.NewWriter(&whole)
	w.StandardFields(time.Now().Unix(), k.UsedBytes())
	for _, code := range k.Functions() {
		w.Function(code)
	}
	_ = w.Close() // writing to memory cannot fail
	return whole
}

// dumpOutput appends a dump to the client's output.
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

// IsStalled reports whether the client takes longer than timeoutMS to read dumpAhead bytes of its dump, or has stopped
// acknowledging the changes for that long. A client that has never acknowledged anything may be loading its dump, and
// one that sent SYNC, such as redis-cli --replica, acknowledges only the dump.
func (x *Syncing) IsStalled(nowMS, timeoutMS int64) bool {
	if timeoutMS *= int64(max(1, x.offered/dumpAhead)); x.pass != nil {
		return nowMS-x.askedMS > timeoutMS
	}
	return x.named && x.heardMS != 0 && nowMS-x.heardMS > timeoutMS+ackEveryMS
}

// Sends reports whether more data is ready to be sent as soon as the client has read its output.
func (x *Syncing) Sends() bool { return x.retryMS == 0 && (x.pass != nil || x.more) }

// Follows reports whether more data will follow, because the client is a replica or has not received its whole dump.
func (x *Syncing) Follows() bool { return x.replica != nil || x.pass != nil }

// Whole reports whether the client has the whole dump and may resume after a disconnect.
func (x *Syncing) Whole() bool { return x.named && x.pass == nil && !x.reads && !x.lost }

// More writes the next part of the dump or of the changes, once the client has read its output. `busy` means that no
// key can be locked now. More returns false if the client must start over.
func (x *Syncing) More(c *command.Call, busy bool) bool {
	x.askedMS = c.LoopMS()
	if x.retryMS = 0; busy && x.pass != nil {
		x.retryMS = c.LoopMS() + retryAfterMS
		return true
	}
	for before, waits, reads := len(c.Buf), 0, 0; x.pass != nil && len(c.Buf)-before < dumpAhead && reads < flashReadsMax; {
		readsBefore := x.pass.FlashReads()
		progress, err := x.pass.Step(false)
		reads += x.pass.FlashReads() - readsBefore
		if x.offered = len(c.Buf) - before; err != nil {
			return false
		}
		if progress == rdb.Busy {
			if waits++; waits == busyTries {
				x.retryMS = c.LoopMS() + 1
				return true
			}
		}
		if progress == rdb.Done {
			c.Buf = append(c.Buf, x.mark...)
			x.pass = nil
		}
	}
	switch {
	case x.replica == nil:
		return true
	case x.pass != nil || x.reads:
		x.sentMS = c.LoopMS()
		return x.replica.Feed.Note() == nil
	}
	return x.sendChanges(c, busy)
}

// sendChanges writes the pending changes, or a PING if the link is idle.
func (x *Syncing) sendChanges(c *command.Call, busy bool) bool {
	if x.heardMS != 0 && (x.more || busy) { // its acknowledgements are not read meanwhile
		x.heardMS = c.LoopMS()
	}
	if x.more = false; busy {
		x.retryMS = c.LoopMS() + retryAfterMS
		return true
	}
	s := c.Session.(server)
	before, err := len(c.Buf), error(nil)
	x.pingMS = 1000 * s.Number("repl-ping-replica-period")
	if c.Buf, x.more, err = x.replica.Feed.Append(c.Buf, c.Space, c.NowMS); err != nil {
		x.lost = true
		return false
	}
	if len(c.Buf) == before && c.LoopMS()-x.sentMS >= x.pingMS {
		c.Buf = resp.AppendRequest(c.Buf, "PING")
	}
	if !x.more && (x.replica.Feed.HasPendingAckRequest() || x.replica.Feed.HasPendingMessages()) {
		x.retryMS = c.LoopMS() + retryAfterMS
	}
	if len(c.Buf) > before {
		x.replica.RecordSent(c.Buf[before:], int(s.Number("repl-backlog-size")))
		x.sentMS, x.offered = c.LoopMS(), max(x.offered, len(c.Buf)-before)
	}
	return true
}

// ResumeAtMS returns the time by which the session must be resumed, or 0 if there is no deadline.
func (x *Syncing) ResumeAtMS() int64 {
	switch {
	case x.retryMS > 0:
		return x.retryMS
	case x.replica == nil:
		return 0
	}
	return x.sentMS + x.pingMS
}
