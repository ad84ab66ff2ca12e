package migration

import (
	"bufio"
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A sink takes the requests that rebuild the source's data.
type sink interface {
	// send queues a request, which it may not keep. about names it in errors.
	send(about string, request []byte) error
	// flush sends what is queued; settle also waits for the replies.
	flush() error
	settle() error
	// finish waits for all replies and closes the connections.
	finish() error
	refusals() (n int64, first, lost string)
}

// refusalCount counts the errors among a target's replies.
type refusalCount struct {
	mu    sync.Mutex
	count int64
	first string
	lost  string // the first that means that the target cannot hold the data

	queued []string // what the commands of the open transaction are about; only look uses it
}

// look finds errors, also of commands in a transaction.
func (r *refusalCount) look(about string, v resp.Value) {
	switch {
	case v.Kind == '+' && string(v.Text) == "QUEUED":
		r.queued = append(r.queued, about)
	case v.Kind == ':' && string(v.Text) == "0" && strings.HasPrefix(about, extensionOf):
		v = resp.Value{Kind: '-', Text: []byte(errTooLate)}
	}
	if v.Kind == '-' || v.Kind == '!' {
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

// target is the single server that gets the data. Requests go there without waiting for their replies, as long as
// there are not too many of these.
type target struct {
	*link
	out     *bufio.Writer
	waiting chan string // what each reply to come is about
	ended   chan struct{}
	sent    int64
	heard   atomic.Int64 // replies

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
	if info, err := l.ask("INFO", "cluster"); err == nil && strings.Contains(info, "cluster_enabled:1") {
		return openClusterTarget(e, l, overwrite)
	}
	if err := checkEmpty(l, overwrite); err != nil {
		l.Close()
		return nil, fmt.Errorf("%w: %w", ErrTarget, err)
	}
	t := &target{link: l, out: bufio.NewWriterSize(l, 256<<10), waiting: make(chan string, waitingMax), ended: make(chan struct{})}
	go t.replies() // ends with finish, or the connection
	return t, nil
}

func checkEmpty(l *link, overwrite bool) error {
	size, err := l.ask("DBSIZE")
	if err == nil && size != "0" && !overwrite {
		return ErrNotEmpty
	}
	return err
}

func (t *target) flush() error {
	if err := t.out.Flush(); err != nil {
		return t.failure(err)
	}
	return nil
}

// send sends a request. about is for its error.
func (t *target) send(about string, request []byte) error {
	select {
	case t.waiting <- about:
	default: // the replies to what stands in out would never come
		if err := t.out.Flush(); err != nil {
			return t.failure(err)
		}
		select {
		case t.waiting <- about:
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

// settle returns when the target has done all that was sent.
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

// replies reads them, and counts errors.
func (t *target) replies() {
	defer close(t.ended)
	for about := range t.waiting {
		v, err := t.value()
		if err != nil {
			t.mu.Lock()
			t.err = err
			t.mu.Unlock()
			t.Close()
			return
		}
		t.look(about, v)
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
