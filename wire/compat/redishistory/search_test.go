package redishistory

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"math"
	"slices"
	"strings"
)

// history records the clients' requests and the frames that they received. Times are the values of one counter.
type history struct {
	clients  []clientHistory
	notifies bool // keyspace events are on
}

type clientHistory struct {
	requests []request
	frames   []frame
}

type request struct {
	args   []string
	inner  []request // the commands inside an EXEC or a script
	reply  string    // set for a request that changes nothing and always has the same reply
	sentAt int64
}

// frame is a reply or a message.
type frame struct {
	text       string
	receivedAt int64
}

// search is a depth-first search for an order of the requests. It visits each state once.
type search struct {
	history *history
	seed    maphash.Seed
	visited map[uint64]struct{}
	deepest state
}

// statesMax bounds a search to a few seconds.
const statesMax = 1 << 20

type verdict uint8

const (
	linearizable verdict = iota
	impossible
	undecided // too many requests have overlapped
)

// check reports whether a single thread could have produced the history. If not, it describes where the best order
// fails.
func (h *history) check() (v verdict, why string) {
	x := search{history: h, seed: maphash.MakeSeed(), visited: map[uint64]struct{}{}}
	switch {
	case x.explore(&state{hasBallast: true}):
		return linearizable, ""
	case len(x.visited) >= statesMax:
		return undecided, ""
	}
	return impossible, x.describe(&x.deepest)
}

func (x *search) explore(from *state) bool {
	digest := maphash.Comparable(x.seed, *from)
	if _, again := x.visited[digest]; again || len(x.visited) >= statesMax {
		return false
	}
	x.visited[digest] = struct{}{}
	if from.progress() > x.deepest.progress() {
		x.deepest = *from
	}
	clients, done := x.candidates(from)
	var choices []*step
	for _, client := range clients {
		s := x.advance(from, client)
		if s.wrong == "" && s.onlyRead(from, client) { // running a read-only request now excludes no valid order
			return x.explore(&s.state)
		}
		if s.wrong == "" {
			choices = append(choices, s)
		}
	}
	if done || slices.ContainsFunc(choices, func(s *step) bool { return x.explore(&s.state) }) {
		return true
	}
	for key, when := range from.expires {
		if when != soon {
			continue
		}
		expired := *from
		if expired.values[key], expired.expires[key] = "", never; x.explore(&expired) {
			return true
		}
	}
	return false
}

func (s *state) progress() (n int32) {
	for _, c := range s.clients {
		n += c.requests + c.frames
	}
	return n
}

func (s *state) isBlocked(client int) bool { return strings.ContainsRune(s.blocked, rune(client)) }

// candidates returns the clients that may act next, the most urgent first. A request must take effect after every frame
// that was received before the request was sent. The result `done` reports that all frames are explained.
func (x *search) candidates(s *state) (clients []int, done bool) {
	nextFrameAt := func(client int) int64 {
		if frames, i := x.history.clients[client].frames, s.clients[client].frames; int(i) < len(frames) {
			return frames[i].receivedAt
		}
		return math.MaxInt64
	}
	horizon := int64(math.MaxInt64)
	for client := range x.history.clients {
		horizon = min(horizon, nextFrameAt(client))
	}
	done = horizon == math.MaxInt64
	for client, c := range x.history.clients {
		next := int(s.clients[client].requests)
		if s.isBlocked(client) || next < len(c.requests) && c.requests[next].sentAt < horizon {
			clients, done = append(clients, client), false
		}
	}
	slices.SortFunc(clients, func(a, b int) int { return cmp.Compare(nextFrameAt(a), nextFrameAt(b)) })
	return clients, done
}

// advance runs a client's next request, or lets its blocked request time out.
func (x *search) advance(from *state, client int) *step {
	s := &step{state: *from, history: x.history}
	if s.isBlocked(client) {
		s.unblock(client, null)
	} else {
		s.run(client)
	}
	return s
}

// onlyRead reports whether the step's request is certain to change nothing, given the reply that it received.
func (s *step) onlyRead(from *state, client int) bool {
	r := &s.history.clients[client].requests[s.clients[client].requests-1]
	return from.isBlocked(client) || r.reply != "" || r.isRead() || r.args[0] == "select"
}

var reads = strings.Fields("get mget lrange xrange hgetall smembers zrange keys dbsize exists expiretime pubsub dump")

func (r *request) isRead() bool {
	if r.args[0] == "eval" {
		return !slices.ContainsFunc(r.inner, func(inner request) bool { return !inner.isRead() })
	}
	return slices.Contains(reads, r.args[0])
}

func (x *search) describe(s *state) string {
	var b strings.Builder
	fmt.Fprintf(&b, "after the longest order found, the keys %q in the two databases hold %q, and the blocked clients are %v", keyNames, s.values, []byte(s.blocked))
	candidates, _ := x.candidates(s)
	for client, c := range x.history.clients {
		at := s.clients[client]
		fmt.Fprintf(&b, "\nclient %d %+v", client, at)
		for _, r := range c.requests[max(0, at.requests-2):min(int(at.requests)+2, len(c.requests))] {
			fmt.Fprintf(&b, "\n  sent at %d: %s", r.sentAt, r)
		}
		for _, f := range c.frames[at.frames:min(int(at.frames)+3, len(c.frames))] {
			fmt.Fprintf(&b, "\n  unexplained, received at %d: %s", f.receivedAt, f.text)
		}
		if slices.Contains(candidates, client) {
			fmt.Fprintf(&b, "\n  if this request ran next: %s", x.advance(s, client).wrong)
		}
	}
	return b.String()
}

func (r request) String() string {
	if r.inner != nil {
		return fmt.Sprint(r.args[0], r.inner)
	}
	return list(r.args...)
}
