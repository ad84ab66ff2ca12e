package consensus

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/pandabeardb/panda/cluster/raftlog"
	"github.com/pandabeardb/panda/cluster/route"
)

const (
	// applyBytes is the approximate number of bytes that one call of Apply receives.
	applyBytes = 1 << 20

	// applyDuration is about how long one call of Apply should take. Readers and the leader see progress only
	// between calls.
	applyDuration = 300 * time.Millisecond

	// trimInterval is the time between two checks for segments to trim.
	trimInterval = time.Second
)

type taskKind int

const (
	taskNone taskKind = iota
	taskInspect
	taskApply
	taskLead
	taskDrain
	taskStepDown
	taskCopy
	taskTrim
)

// A task is one call of the state machine. The driver runs one at a time.
type task struct {
	kind     taskKind
	log      *raftlog.Log
	term     uint64 // the term in which to lead
	from, to uint64 // the range of entries to apply; for a trim, task.to is the index to trim at
	count    int    // number of proposals to apply
	started  time.Duration
	sources  []route.NodeID
	request  copyRequest

	err        error
	unreadable bool // err comes from the log
	position        // the state machine's position after the task
}

// A position is what the state machine reports about its data.
type position struct {
	index, copied uint64
	usable        bool
}

func positionOf(machine StateMachine) position {
	index, usable := machine.Applied()
	return position{index, machine.Copied(), usable}
}

// A copyRequest states the conditions that a copy must meet for the replica to continue from it.
type copyRequest struct {
	group          GroupID
	lineage, floor uint64
}

// machineState is the core's view of the state machine.
type machineState struct {
	position
	stale   bool   // position must be read again
	scanned uint64 // the log has no proposal between machineState.index and this index

	running taskKind
	ledTerm uint64 // the term in which the state machine leads; set from the start of Lead to the end of StepDown
	serving bool   // Lead has returned
	copies  int
	pace    time.Duration // time per proposal in the last Apply

	failure error // error of the last task
	retryAt time.Duration
	trimAt  time.Duration
}

func (m *machineState) observe(p position) { m.position, m.scanned = p, p.index }

// floor returns the index that the state machine must have reached to continue from the log.
func (c *core) floor() uint64 {
	if base, _ := c.log.Bounds(); base > c.state.resetIndex {
		return base
	}
	return c.state.resetProposal
}

// hasData reports whether the state machine and the log together hold the group's whole history.
func (c *core) hasData() bool {
	m := &c.machine
	return m.usable && c.halted != ErrForked && c.state.seeded && m.running != taskCopy && (m.ledTerm != 0 || m.index >= c.floor())
}

// fit reports whether the state machine could lead.
func (c *core) fit() bool { return c.hasData() && c.machine.failure == nil && c.stalled == nil }

// servingTerm returns the term in which the state machine serves clients, or 0.
func (c *core) servingTerm() uint64 {
	if l := c.leading; l != nil && l.accepting && c.machine.serving {
		return l.term
	}
	return 0
}

// visible returns the index up to which all proposals are visible in the state machine.
func (c *core) visible() uint64 {
	switch {
	case c.servingTerm() != 0:
		return min(c.state.applied, c.publishedLimit())
	case !c.hasData():
		return 0
	case c.machine.ledTerm != 0:
		return c.machine.scanned
	}
	return max(c.machine.scanned, c.state.resetIndex)
}

// canSupply reports whether the state machine's data would satisfy a request for a copy.
func (c *core) canSupply(r copyRequest) bool {
	return c.state.lineage == r.lineage && c.hasData() && c.visible() >= r.floor
}

// nextTask returns the kind of task that takeTask would return.
func (c *core) nextTask() taskKind {
	m, l := &c.machine, c.leading
	switch {
	case m.running != taskNone:
		return taskNone
	case m.ledTerm != 0 && (l == nil || l.term != m.ledTerm || !l.accepting && len(l.proposals) == 0):
		return taskStepDown
	case m.ledTerm != 0 && l.accepting && l.successor != 0:
		return taskDrain
	case m.ledTerm == 0 && m.stale:
		return taskInspect
	case c.halted != nil || c.state.resetIndex == 0:
		return taskNone
	case c.awake >= m.trimAt && c.hasData():
		if m.trimAt = c.awake + trimInterval; c.trimmable() > 0 {
			m.trimAt = 0
			return taskTrim
		}
	}
	switch {
	case m.ledTerm != 0 || c.awake < m.retryAt:
		return taskNone
	case !c.hasData():
		return taskCopy
	case c.visible() < c.state.applied:
		return taskApply
	case l != nil && l.established && l.successor == 0:
		return taskLead
	}
	return taskNone
}

// takeTask returns the next task, or nil. The driver runs it and calls finishTask.
func (c *core) takeTask() *task {
	kind, m := c.nextTask(), &c.machine
	if kind == taskNone {
		return nil
	}
	t := &task{kind: kind, log: c.log}
	switch kind {
	case taskInspect:
		m.stale = false
	case taskApply:
		t.from, t.to, t.started = c.visible()+1, c.state.applied, c.now()
		t.count = int(applyDuration/max(m.pace, time.Microsecond)) + 1
	case taskLead:
		t.term, m.ledTerm, m.scanned, c.leading.accepting = c.leading.term, c.leading.term, c.visible(), true
	case taskCopy:
		t.sources, t.request = c.copySources(), copyRequest{c.group, c.state.lineage, c.floor()}
	case taskTrim:
		t.to, m.trimAt = c.trimmable(), c.awake+trimInterval
	}
	m.running = kind
	return t
}

// run calls the state machine. The callback `fetch` installs a copy from a node.
func (t *task) run(ctx context.Context, machine StateMachine, fetch func(route.NodeID, copyRequest) error) {
	switch t.kind {
	case taskApply:
		var proposals []Entry
		proposals, t.to, t.err = readProposals(t.log, t.from, t.to, t.count)
		if t.count, t.unreadable = len(proposals), t.err != nil; t.count > 0 {
			t.err = machine.Apply(proposals)
		}
	case taskLead:
		t.err = machine.Lead(t.term)
	case taskDrain:
		machine.Drain()
	case taskStepDown:
		machine.StepDown()
	case taskCopy:
		if t.sources, t.err = machine.ChooseSources(ctx, t.sources); t.err == nil {
			t.err = errNoSource
		}
		for _, source := range t.sources {
			err := fetch(source, t.request)
			if t.err = nil; err == nil {
				break
			}
			t.err = fmt.Errorf("copying from node %d: %w", source, err)
		}
	case taskTrim:
		var synced uint64
		if synced, t.err = machine.Sync(); t.err == nil {
			t.err = t.log.Trim(min(t.to, synced))
		}
	}
	t.position = positionOf(machine)
}

func (c *core) finishTask(t *task) {
	m, l := &c.machine, c.leading
	m.running = taskNone
	if m.ledTerm == 0 && t.position != m.position || t.kind == taskStepDown || t.kind == taskCopy {
		m.observe(t.position)
	}
	switch t.kind {
	case taskApply:
		c.finishApply(t)
	case taskLead:
		m.serving = t.err == nil
		c.noteOutcome(t.err)
	case taskDrain:
		if l != nil && l.term == m.ledTerm {
			l.accepting = false
		}
	case taskStepDown:
		m.ledTerm, m.serving = 0, false
	case taskCopy:
		c.finishCopy(t)
	case taskTrim:
		if t.err != nil {
			c.logger.Warn("cannot trim the Raft log", "err", t.err)
			m.trimAt = c.awake + 10*trimInterval
		}
	}
	if m.ledTerm != 0 && (!t.usable || !m.serving) {
		c.resign()
	}
	if c.halted == nil {
		defer c.catchFault()
		c.advance()
	}
}

func (c *core) finishApply(t *task) {
	switch {
	case t.unreadable && errors.Is(t.err, raftlog.ErrTrimmed):
		return // a snapshot or a restart has replaced the log
	case t.unreadable && errors.Is(t.err, raftlog.ErrDamaged):
		c.state.seeded, c.dirty = false, true // fetch a copy instead of reading the damaged entries
	case t.err == nil && t.log == c.log:
		if c.machine.scanned = max(c.machine.scanned, t.to); t.count > 0 {
			c.machine.pace = (c.now() - t.started) / time.Duration(t.count)
		}
	}
	c.noteOutcome(t.err)
}

func (c *core) finishCopy(t *task) {
	if t.err == nil && !t.usable {
		t.err = ErrUnusable
	}
	if t.err == nil && t.log == c.log {
		c.logger.Info("installed a copy of the data", "index", t.index)
		c.state.seeded, c.dirty = true, true
		c.machine.copies++
	}
	c.noteOutcome(t.err)
}

// noteOutcome pauses the state machine after a failure. The replica keeps its log and its vote.
func (c *core) noteOutcome(err error) {
	m := &c.machine
	if err != nil {
		if m.retryAt = c.awake + retryInterval; (m.failure == nil || m.failure.Error() != err.Error()) && c.halted == nil {
			c.logger.Warn("the replica cannot continue, and will retry", "err", err)
		}
	}
	m.failure = err
}
