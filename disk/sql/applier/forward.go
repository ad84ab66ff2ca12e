package applier

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// forwardedBytesMax is the size at which the collected row events are forwarded without waiting for the end of their
// statement.
const forwardedBytesMax = 4 << 20

// A Forwarder is a Host whose server is one shard of a cluster. Its RunQuery, Commit and Rollback cover the other shards
// too, and it calls Applier.BeforeForward before it gives them work.
type Forwarder interface {
	// ShardOf returns the shard of a database, and whether that shard is on another server.
	ShardOf(schema string) (shard int, elsewhere bool, err error)
	ForwardRows(shard int, rows *ForwardedRows) error
	// ForwardRestart drops the temporary tables in the other shards, because the master has restarted.
	ForwardRestart() error
}

// ForwardedRows are row events with their table maps, for another shard. They have passed the filters.
type ForwardedRows struct {
	Events     []byte
	Rewrites   [][2]string
	SkipErrors ErrorSet
	TimeZone   string // for Host.SetTimeZone
	Mode       WriterMode
}

// Apply applies the events in the shard that holds the affected tables.
func (f *ForwardedRows) Apply(host RowHost, o RowOptions) error {
	o.Filter, o.SkipErrors, o.Foreign = Filter{Rewrites: f.Rewrites}, f.SkipErrors, true
	rows := NewRowApplier(host, o)
	rows.mode = f.Mode
	return rows.ApplyAll(f.Events, nil)
}

// EventEnd returns the position after the event that is being applied.
func (a *Applier) EventEnd() disk.LogPosition { return a.next }

// BeforeForward records that the current group has work in another shard. That work can be rolled back only together
// with all groups that wait for the commit. If it returns an error, the caller must not send the work.
func (a *Applier) BeforeForward() error {
	if a.outcome.splitsEvent {
		a.outcome.refusal = errSplitsEvent // slave_skip_errors must not hide it
		return errSplitsEvent
	}
	a.forwarded, a.forwardedDDL = true, a.forwardedDDL || a.outcome.isSoleDDL
	return nil
}

// AfterLostLink records that the current group fails because a shard cannot be reached. A shard stores the position of DDL
// together with its effect, and skips the statement the second time. After any other error, the DDL may be incomplete.
func (a *Applier) AfterLostLink() { a.mayResend = a.forwardedDDL }

// errSplitsEvent refuses DDL that would make another shard commit in the middle of a compressed transaction. The shard
// would store the position of the whole transaction, and skip the remaining rows.
var errSplitsEvent = errno.New(errno.NotSupportedYet, "replicating DDL within a compressed transaction into a spread database")

// errRepeatSingly makes the caller repeat the waiting groups, without workers or with a commit for each.
var errRepeatSingly = errno.New(errno.LockDeadlock)

// mayUndoAlone returns an error if rolling back the current group would also roll back the complete groups.
func (a *Applier) mayUndoAlone() error {
	if a.forwarded && a.merged > 0 || a.HasUsedWorkers() {
		return errRepeatSingly
	}
	return nil
}

// outgoingRows are the collected events for one shard.
type outgoingRows struct {
	shard  int
	events []byte
	mapped []*mappedTable // tables whose maps are among the events
}

// locate finds the shard of a table that has passed the filters. If the table is in another shard, locate keeps the
// table map event for forwarding.
func (r *RowApplier) locate(m *mappedTable, event []byte) (err error) {
	if m.elsewhere = false; r.forwarder == nil || m.filtered {
		return nil
	}
	if m.shard, m.elsewhere, err = r.forwarder.ShardOf(m.Schema); m.elsewhere {
		m.event = append(m.event[:0], event...)
	}
	return err
}

// collect adds a row event to the events that wait to be sent to its table's shard.
func (r *RowApplier) collect(m *mappedTable, event []byte) error {
	i := slices.IndexFunc(r.outgoing, func(o outgoingRows) bool { return o.shard == m.shard })
	if i < 0 {
		i, r.outgoing = len(r.outgoing), append(r.outgoing, outgoingRows{shard: m.shard})
	}
	o := &r.outgoing[i]
	if !slices.Contains(o.mapped, m) {
		o.events, o.mapped = append(o.events, m.event...), append(o.mapped, m)
	}
	if o.events = append(o.events, event...); len(o.events) < forwardedBytesMax {
		return nil
	}
	return r.forward()
}

// forward sends the collected events to their shards.
func (r *RowApplier) forward() error {
	outgoing := r.outgoing
	r.outgoing = nil
	for _, o := range outgoing {
		err := r.forwarder.ForwardRows(o.shard, &ForwardedRows{Events: o.events, Rewrites: r.options.Filter.Rewrites, SkipErrors: r.options.SkipErrors, Mode: r.mode})
		if err == nil {
			continue
		}
		cause, at := r.host.MySQLError(err), r.applier.next
		return failure(cause, "Could not execute row events on table %s.%s in shard %d; %s, Error_code: %d; the event's master log %s, end_log_pos %d",
			o.mapped[0].Schema, o.mapped[0].Name, o.shard, cause.Text, cause.Code, at.File, at.Offset)
	}
	return nil
}
