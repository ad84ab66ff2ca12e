package migration

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// source is the server that is being replicated.
type source struct {
	endpoint Endpoint
	start    int64 // offset at the dump
	dump     *spool
	commands *spool
	total    atomic.Int64 // size of the dump; 0: unknown
	applied  atomic.Int64 // bytes of commands applied so far
	port     int
	progress *Progress
	asked    chan struct{} // the source has requested an acknowledgement

	syncLog func() error
	syncs   struct {
		sync.Mutex
		wanted  int64 // the offset to sync the log up to
		running bool
		done    atomic.Int64 // the offset up to which the log is synced; 0: none
	}
}

const (
	ackEvery   = time.Second
	retryEvery = time.Second
	retryFor   = time.Minute
	// defaultQuiet is Redis's default repl-timeout. TCP keepalive cannot replace it: a hung process still answers the
	// probes, and none are sent while an acknowledgement is in flight.
	defaultQuiet = time.Minute
)

func newSource(c *Config, p *Progress) *source {
	s := &source{endpoint: c.Source, port: c.Port, progress: p, asked: make(chan struct{}, 1), syncLog: c.SyncLog}
	s.endpoint.Quiet = cmp.Or(s.endpoint.Quiet, defaultQuiet)
	return s
}

// offset returns the replication offset up to which data has arrived.
func (s *source) offset() int64 { return s.start + s.commands.came() }

// begin asks for the dump.
func (s *source) begin(ctx context.Context) (*link, error) {
	l, err := s.endpoint.dialContext(ctx)
	if err != nil {
		return nil, err
	}
	text, err := s.sync(ctx, l, "?", -1)
	if err != nil {
		l.Close()
		return nil, err
	}
	words := strings.Fields(text)
	if len(words) != 3 || words[0] != "FULLRESYNC" {
		l.Close()
		return nil, fmt.Errorf("%w: it replied %.100q", ErrSource, text)
	}
	s.progress.SourceID.Store(&words[1])
	if s.start, err = strconv.ParseInt(words[2], 10, 64); err != nil {
		l.Close()
		return nil, fmt.Errorf("%w: it replied %.100q", ErrSource, text)
	}
	return l, nil
}

func (s *source) sync(ctx context.Context, l *link, id string, from int64) (reply string, err error) {
	defer l.closeWhenDone(ctx)()
	port := s.port
	if s.endpoint.AnnouncedPort != 0 {
		port = s.endpoint.AnnouncedPort
	}
	greetings := [][]string{{"REPLCONF", "listening-port", strconv.Itoa(port)}, {"REPLCONF", "capa", "eof", "capa", "psync2"}}
	if ip := s.endpoint.AnnouncedIP; ip != "" {
		greetings = append(greetings, []string{"REPLCONF", "ip-address", ip})
	}
	for _, words := range greetings {
		if _, err := l.ask(words...); err != nil {
			return "", fmt.Errorf("%w: %w", ErrSource, err)
		}
	}
	// Valkey 9 sends expiring hash fields only to a replica that announces that version. Other servers answer the
	// announcement with an error.
	_, _ = l.ask("REPLCONF", "version", "9.0.0")
	if reply, err = l.ask("PSYNC", id, strconv.FormatInt(from, 10)); err != nil {
		err = fmt.Errorf("%w: %w", ErrSource, err)
	}
	return reply, err
}

// run receives until ctx ends or the connection cannot be resumed.
func (s *source) run(ctx context.Context, l *link, note func(string)) {
	err := s.receiveDump(ctx, l)
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	if s.dump.end(cmp.Or(err, io.EOF)); err != nil {
		l.Close()
	}
	for err == nil {
		err = s.receive(ctx, l)
		l.Close()
		if ctx.Err() != nil {
			break
		}
		note(fmt.Sprintf("the connection to the source is interrupted (%v)", err))
		l, err = s.again(ctx)
		if err == nil {
			note("replication from the source has resumed")
		}
	}
	if ctx.Err() != nil {
		err = io.EOF
	}
	s.commands.end(err)
}

// again reconnects, and asks the source to resume after the last byte received.
func (s *source) again(ctx context.Context) (l *link, err error) {
	for deadline := time.Now().Add(retryFor); ; {
		if l, err = s.endpoint.dialContext(ctx); err == nil {
			var text string
			if text, err = s.sync(ctx, l, *s.progress.SourceID.Load(), s.offset()+1); err == nil {
				if words := strings.Fields(text); len(words) > 0 && words[0] == "CONTINUE" {
					if len(words) > 1 {
						s.progress.SourceID.Store(&words[1])
					}
					return l, nil
				}
				l.Close()
				return nil, ErrLost
			}
			l.Close()
			if lacksMaster(err) {
				deadline = time.Now().Add(retryFor)
			}
		}
		if time.Now().After(deadline) {
			return nil, fmt.Errorf("the source has been unreachable for %v: %w", retryFor, err)
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(retryEvery):
		}
	}
}

// lacksMaster reports whether the source has refused PSYNC because it is a replica that has lost its master. It sends
// no pings meanwhile, but can resume when its master is back.
func lacksMaster(err error) bool {
	return errors.Is(err, errRefused) && (strings.Contains(err.Error(), ": NOMASTERLINK ") || strings.Contains(err.Error(), ": MASTERDOWN "))
}

// receiveDump spools the dump, which has either an announced length or an end marker.
func (s *source) receiveDump(ctx context.Context, l *link) error {
	defer l.closeWhenDone(ctx)()
	head, err := l.line()
	if err != nil {
		return err
	}
	if mark, ok := strings.CutPrefix(head, "$EOF:"); ok {
		return s.receiveTo(l, []byte(mark))
	}
	n, err := strconv.ParseInt(strings.TrimPrefix(head, "$"), 10, 64)
	if err != nil || head[0] != '$' || n < 0 {
		return fmt.Errorf("%w: it replied %.100q", ErrSource, head)
	}
	s.total.Store(n)
	_, err = io.CopyN(s.dump, l.in, n)
	return err
}

// receiveTo reads until the data ends with the marker. The source sends nothing after the marker until it gets an
// acknowledgement.
func (s *source) receiveTo(l *link, mark []byte) error {
	var last []byte
	b := make([]byte, 64<<10)
	for {
		n, err := l.in.Read(b)
		if _, err := s.dump.Write(b[:n]); err != nil {
			return err
		}
		last = append(last, b[max(0, n-len(mark)):n]...)
		last = last[max(0, len(last)-len(mark)):]
		if bytes.Equal(last, mark) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// receive spools the commands, and acknowledges the offset to the source.
func (s *source) receive(ctx context.Context, l *link) error {
	s.progress.Linked.Store(true)
	defer func() {
		if s.progress.Following.Load() {
			s.progress.LostAt.Store(new(time.Now()))
		}
		s.progress.Linked.Store(false)
	}()
	ctx, stop := context.WithCancel(ctx)
	acknowledged := make(chan struct{})
	go func() { // ends when `stop` is signaled
		defer close(acknowledged)
		ticks := time.NewTicker(ackEvery)
		defer ticks.Stop()
		for {
			if err := s.acknowledge(l); err != nil {
				l.Close()
				return
			}
			select {
			case <-ctx.Done():
				l.Close()
				return
			case <-s.asked:
			case <-ticks.C:
			}
		}
	}()
	_, err := io.Copy(s.commands, l.in)
	stop()
	<-acknowledged
	if err == nil {
		err = errors.New("it was closed")
	}
	return err
}

func (s *source) acknowledgeSoon() {
	select {
	case s.asked <- struct{}{}:
	default: // an acknowledgement is already pending
	}
}

// syncSoon syncs the target's log in the background and then notifies the source, where clients may be blocked in
// WAITAOF. The target must have applied all commands received so far.
func (s *source) syncSoon() {
	x := &s.syncs
	x.Lock()
	defer x.Unlock()
	if x.wanted = s.start + s.applied.Load(); s.syncLog == nil || x.running {
		return
	}
	x.running = true
	go func() { // ends when the log is synced up to x.wanted, or when a sync fails
		x.Lock()
		defer x.Unlock()
		for err := error(nil); err == nil && x.done.Load() < x.wanted; {
			offset := x.wanted
			x.Unlock()
			if err = s.syncLog(); err == nil {
				x.done.Store(offset)
				s.acknowledgeSoon()
			}
			x.Lock()
		}
		x.running = false
	}()
}

func (s *source) acknowledge(l *link) error {
	words := []string{"REPLCONF", "ACK", strconv.FormatInt(s.start+s.applied.Load(), 10)}
	if synced := s.syncs.done.Load(); synced > 0 {
		words = append(words, "FACK", strconv.FormatInt(synced, 10))
	}
	_, err := l.Write(resp.AppendRequest(nil, words...))
	return err
}
