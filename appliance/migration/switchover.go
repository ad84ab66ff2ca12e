package migration

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// The end of an import: it receives all that the source has done so far, or says that it cannot.

// wanted receives when the source need not be followed any more. An error says that changes may be missing.
func (m *migration) wanted(ctx context.Context) <-chan error {
	c, wanted := m.config, make(chan error, 1)
	go func() { // ends when the target has what it is to have, or the process ends
		if !c.Once {
			<-ctx.Done()
		}
		switch {
		case errors.Is(context.Cause(ctx), ErrAbandoned):
			wanted <- ErrAbandoned
		case !c.Replace:
			wanted <- m.receiveLastChanges()
		default:
			wanted <- nil
		}
	}()
	return wanted
}

// receiveLastChanges pauses the source if that is wanted, and waits for all that it has done so far.
func (m *migration) receiveLastChanges() error {
	c := m.config
	var before []string
	if c.Pause > 0 {
		m.pausedAt.Store(new(time.Now()))
		before = []string{"CLIENT", "PAUSE", strconv.FormatInt(c.Pause.Milliseconds(), 10), "WRITE"}
	}
	hasArrived, err := m.askHowFar(before)
	switch {
	case err != nil && c.Pause == 0 && (c.Once || errors.Is(err, errRefused)): // a dump is a complete copy; INFO may be forbidden
		c.Note(fmt.Sprintf("the source does not say how far it is (%v)", err))
		return nil
	case err != nil:
		return fmt.Errorf("%w: %w", ErrLastChanges, err)
	}
	for deadline := time.Now().Add(max(c.Pause, replyTimeout)); !hasArrived(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			return fmt.Errorf("%w: they did not arrive in time", ErrLastChanges)
		}
	}
	return nil
}

// askHowFar sends the source a request, if there is one, and returns a test for the arrival of its changes up to then.
func (m *migration) askHowFar(before []string) (hasArrived func() bool, err error) {
	source := &m.config.Source
	info, err := source.info("replication", before...)
	if err != nil {
		return nil, err
	}
	if info["master_link_status"] == "down" {
		m.config.Note("the source is a replica that has lost its master, and may lack that one's last writes")
	}
	if !source.isPanda() {
		to := info.number("master_repl_offset")
		return func() bool { return m.source.offset() >= to }, nil
	}
	l, err := source.dial()
	if err != nil {
		return nil, err
	}
	defer l.Close()
	asked, replicas := m.ackRequests.Load(), info["connected_slaves"]
	count, err := l.ask("WAIT", replicas, strconv.FormatInt((replyTimeout-5*time.Second).Milliseconds(), 10))
	if n, _ := strconv.ParseInt(count, 10, 64); err == nil && n < info.number("connected_slaves") {
		err = fmt.Errorf("only %d of the source's %s replicas have confirmed them", n, replicas)
	}
	return func() bool { return m.ackRequests.Load() > asked }, err // so this import was one of them
}

// isPanda reports whether a source is panda, whose offset leaves out the changes that it has not sent yet, and may be
// that of another replica.
func (e *Endpoint) isPanda() bool {
	info, _ := e.info("server")
	return strings.HasPrefix(info["redis_build_id"], "panda")
}

// checkPauseHeld fails if the source has taken writes again before the import has ended.
func (m *migration) checkPauseHeld() error {
	if at := m.pausedAt.Load(); at == nil || time.Since(*at) < m.config.Pause {
		return nil
	}
	info, err := m.config.Source.info("replication")
	if err != nil || info.number("master_repl_offset") > m.source.offset() || m.config.Source.isPanda() {
		return fmt.Errorf("%w: the pause was over before the import, and the source may have taken more", ErrLastChanges)
	}
	return nil
}
