package migration

import (
	"bufio"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A sink takes the requests that rebuild the source's data.
type sink interface {
	// send queues a request, and must not retain the slice. The argument `about` describes the request in errors.
	send(about string, request []byte) error
	// ask is like send, but passes the reply to the callback `answer`, unless the reply is an error. The callback runs
	// before settle returns, possibly on another goroutine.
	ask(about string, request []byte, answer func(resp.Value)) error
	// flush sends what is queued; settle also waits for the replies.
	flush() error
	settle() error
	// finish waits for all replies and closes the connections.
	finish() error
	refusals() (n int64, first, lost string)
	// servers returns the masters that have the keys.
	servers() []Endpoint
}

// A pending request awaits its reply.
type pending struct {
	about  string
	answer func(resp.Value) // may be nil
}

// refusalCount counts the errors among a target's replies.
type refusalCount struct {
	mu    sync.Mutex
	count int64
	first string
	lost  string // the first error indicating that the target cannot hold the data

	queued []string // descriptions of the open transaction's commands; used only by `look`
}

// receive handles the reply to a request.
func (r *refusalCount) receive(p pending, v resp.Value) {
	if r.look(p.about, v); p.answer != nil && v.Kind != '-' && v.Kind != '!' {
		p.answer(v)
	}
}

// look counts the errors in a reply, including those of commands within a transaction.
func (r *refusalCount) look(about string, v resp.Value) {
	if v.Kind == '+' && string(v.Text) == "QUEUED" {
		r.queued = append(r.queued, about)
	}
	if (v.Kind == '-' || v.Kind == '!') && about != "PING" {
		r.mu.Lock()
		if r.count++; r.first == "" {
			r.first = about + ": " + string(v.Text)
		}
		if r.lost == "" && command.LostWrite(v) != "" {
			r.lost = about + ": " + string(v.Text)
		}
		r.mu.Unlock()
	}
	if about == "EXEC" {
		for i, part := range v.Values[:min(len(v.Values), len(r.queued))] {
			r.look(r.queued[i], part)
		}
		r.queued = r.queued[:0]
	}
}

func (r *refusalCount) refusals() (n int64, first, lost string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.count, r.first, r.lost
}

// target is the single server that receives the data. Requests are pipelined, with a limit on outstanding replies.
type target struct {
	*link
	endpoint Endpoint
	out      *bufio.Writer
	waiting  chan pending
	ended    chan struct{}
	sent     int64
	heard    atomic.Int64 // replies received

	refusalCount

	mu  sync.Mutex
	err error // of the connection
}

const waitingMax = 1024

// openTarget connects to the target, and to all its nodes if it is a Redis Cluster.
func openTarget(e *Endpoint, overwrite bool) (sink, error) {
	l, err := e.dial()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrTarget, err)
	}
	if l.isClusterNode() {
		return openClusterTarget(e, l, overwrite)
	}
	if err := checkEmpty(l, overwrite); err != nil {
		l.Close()
		return nil, fmt.Errorf("%w: %w", ErrTarget, err)
	}
	t := &target{link: l, endpoint: *e, out: bufio.NewWriterSize(l, 256<<10), waiting: make(chan pending, waitingMax), ended: make(chan struct{})}
	go t.replies() // ends when `finish` is called or the connection closes
	return t, nil
}

func checkEmpty(l *link, overwrite bool) error {
	size, err := l.ask("DBSIZE")
	if err != nil || overwrite {
		return err
	}
	if info, _ := l.info("keyspace"); size != "0" || info.keys() > info.part("db0", "keys") { // INFO, if permitted, covers the other databases
		return ErrNotEmpty
	}
	return nil
}

func (t *target) flush() error {
	if err := t.out.Flush(); err != nil {
		return t.failure(err)
	}
	return nil
}

func (t *target) servers() []Endpoint { return []Endpoint{t.endpoint} }

func (t *target) send(about string, request []byte) error { return t.ask(about, request, nil) }

func (t *target) ask(about string, request []byte, answer func(resp.Value)) error {
	select {
	case t.waiting <- pending{about, answer}:
	default: // flush first, or the buffered requests would never be answered
		if err := t.out.Flush(); err != nil {
			return t.failure(err)
		}
		select {
		case t.waiting <- pending{about, answer}:
		case <-t.ended:
			return t.failure(io.ErrUnexpectedEOF)
		}
	}
	t.sent++
	if _, err := t.out.Write(request); err != nil {
		return t.failure(err)
	}
	return nil
}

// settle returns when the target has executed all requests sent so far.
func (t *target) settle() error {
	if err := t.out.Flush(); err != nil {
		return t.failure(err)
	}
	for t.heard.Load() < t.sent {
		select {
		case <-t.ended:
			return t.failure(io.ErrUnexpectedEOF)
		case <-time.After(settleEvery):
		}
	}
	return nil
}

const settleEvery = 50 * time.Microsecond

func (t *target) failure(err error) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.err != nil {
		err = t.err
	}
	return fmt.Errorf("%w: %w", ErrTarget, err)
}

// replies reads the target's replies, and counts the errors.
func (t *target) replies() {
	defer close(t.ended)
	for p := range t.waiting {
		v, err := t.value()
		if err != nil {
			t.mu.Lock()
			t.err = err
			t.mu.Unlock()
			t.Close()
			return
		}
		t.receive(p, v)
		t.heard.Add(1)
	}
}

// finish waits for all replies.
func (t *target) finish() error {
	err := t.out.Flush()
	close(t.waiting)
	<-t.ended
	t.Close()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.err != nil {
		err = t.err
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrTarget, err)
	}
	return nil
}
