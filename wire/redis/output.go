package redis

import (
	"math"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/conf"
)

// Replies wait in memory until the client reads them. Two limits apply: client-output-buffer-limit
// to each client, and a budget to all clients together.

// outputBudgetDefault is the budget that applies if Env.OutputMemory does not specify a budget.
const outputBudgetDefault = 1 << 30

// replyMemoryMin is the size to which one reply may always grow, even if the budget is smaller.
const replyMemoryMin = 64 << 20

// dropHugeReply closes a client whose reply exceeds the memory for replies. The reply begins at the offset `start`.
func (s *session) dropHugeReply(start int) {
	c := &s.worker.call
	s.worker.server.env.Logger.Warn("Client closed: one reply is larger than the memory for unread replies (the node's free memory, or maxmemory-clients)",
		"id", s.id, "addr", s.address(), "name", s.shown.nameText(), "limit_bytes", c.Max)
	c.Buf, c.Overflow, s.closing = c.Buf[:start], false, true
}

// applyOutputLimits reads client-output-buffer-limit and maxmemory-clients.
func (srv *Server) applyOutputLimits() {
	limits := srv.conf.Text("client-output-buffer-limit")
	srv.knobs.normal.Store(conf.NewBufferLimit(limits, "normal"))
	srv.knobs.pubsub.Store(conf.NewBufferLimit(limits, "pubsub"))
	digits, percent := strings.CutSuffix(srv.conf.Text("maxmemory-clients"), "%")
	most, _ := strconv.ParseInt(digits, 10, 64) // package conf has validated the value
	if percent {
		most *= srv.conf.Int("maxmemory") / 100
	}
	if most == 0 {
		most = math.MaxInt64
	}
	srv.knobs.clientMemory.Store(most)
	srv.updateOutputBudget()
}

// updateOutputBudget adjusts the budget to the memory that the keys leave free.
func (srv *Server) updateOutputBudget() {
	free := int64(outputBudgetDefault)
	if srv.env.OutputMemory != nil {
		free = srv.env.OutputMemory()
	}
	srv.output.Limit.Store(min(free, srv.knobs.clientMemory.Load()))
}

// OutputBudget implements wire.Buffering. A replica needs no budget, because it is sent more data only after it has
// read the previous data.
func (s *session) OutputBudget() *wire.Budget {
	if s.syncing.Follows() {
		return nil
	}
	return &s.worker.server.output
}

// outputLimit returns the client-output-buffer-limit of the client's class.
func (s *session) outputLimit() *conf.BufferLimit {
	if s.subs.any() || s.monitors {
		return s.worker.server.knobs.pubsub.Load()
	}
	return s.worker.server.knobs.normal.Load()
}

// replicaOutputLimit returns how many bytes of changes may wait for a new replica. As in Redis, that is
// at least the replication backlog.
func (srv *Server) replicaOutputLimit() int {
	hard := conf.NewBufferLimit(srv.conf.Text("client-output-buffer-limit"), "slave").Hard()
	if hard == 0 {
		hard = max(srv.output.Limit.Load(), outputBudgetDefault)
	}
	return int(max(hard, srv.conf.Int("repl-backlog-size"), replicaOutputMin))
}

// replicaOutputMin leaves room for the blocks in which changes are queued.
const replicaOutputMin = 16 << 20

// OutputWaits implements wire.Buffering.
func (s *session) OutputWaits(bytes, nowMS int64) bool {
	s.shown.output.Store(bytes)
	if s.syncing.Follows() || !s.outputLimit().Over(bytes, nowMS, &s.outputSinceMS) {
		return true
	}
	s.logOutputLimit(bytes)
	return false
}

// OutputDropped implements wire.Buffering.
func (s *session) OutputDropped(bytes int64) {
	srv := s.worker.server
	srv.env.Logger.Warn("Client closed: it does not read its replies, and the memory for unread replies is used up (the node's free memory, or maxmemory-clients)",
		"id", s.id, "addr", s.address(), "name", s.shown.nameText(), "unread_bytes", bytes, "limit_bytes", srv.output.Limit.Load())
}

// logOutputLimit logs that a client is closed for exceeding its output limit. Any goroutine may call it.
func (s *session) logOutputLimit(bytes int64) {
	s.worker.server.env.Logger.Warn("Client closed for overcoming of output buffer limits (client-output-buffer-limit)",
		"id", s.id, "addr", s.address(), "name", s.shown.nameText(), "unread_bytes", bytes)
}
