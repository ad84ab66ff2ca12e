package disk

import (
	"cmp"
	"errors"
	"io"
)

// A LogPosition is a place in a binary log: a file's name without its directory, and a byte offset.
type LogPosition struct {
	File   string
	Offset uint64
}

// Compare orders two positions of one log. File names differ only in their number, which can grow beyond its
// zero-padded width.
func (p LogPosition) Compare(q LogPosition) int {
	return cmp.Or(cmp.Compare(len(p.File), len(q.File)), cmp.Compare(p.File, q.File), cmp.Compare(p.Offset, q.Offset))
}

// A SourcePosition says how much of its master's binary log a slave has applied.
type SourcePosition struct {
	LogPosition
	Mark uint64 // stored for the applier, which uses it to record work that cannot be committed atomically with the position
}

// A CommitRecord describes a transaction to a CommitLog, as a sequence of binary log events.
type CommitRecord interface {
	io.WriterTo
	// Atomic reports whether the record is valid only if the engine commits. The log's end is then stored with that
	// commit. Other records describe changes that cannot be rolled back.
	Atomic() bool
	// Placed receives the position at which the record ends.
	Placed(end LogPosition)
}

// A CommitLog receives each batch of commits before the engine makes it durable. It is a LocalLog or a ReplicatedLog.
// The engine follows a successful Append with Publish, Discard or Abandon.
type CommitLog interface {
	// Append writes the records and returns the end of the log. After an error none of them is in the log.
	Append(records []CommitRecord) (end LogPosition, err error)
	// Publish tells the log that the batch is committed and visible.
	Publish()
	// Discard tells the log that the batch was rolled back.
	Discard()
	// Abandon tells the log that only crash recovery can determine whether the batch is committed.
	Abandon(cause error)
}

// A LocalLog is a CommitLog whose commit point is in the engine. The engine makes one call at a time, except that Publish
// can run during the Append of the next batch.
type LocalLog interface {
	CommitLog
	// Seal precedes Publish. It tells the log that the batch will not be discarded. The previous batch is published.
	Seal()
}

// A ReplicatedLog is a CommitLog whose Append is the commit point: it returns once a majority of replicas has the
// batch. The engine then stores Index with the rows and does not wait for its own disk. It makes one call at a time, and
// checks a batch before Append.
type ReplicatedLog interface {
	CommitLog
	// NoteSource adds a slave's position to the batch of the next Append. That batch may have no records.
	NoteSource(p SourcePosition)
	// Index returns the index of the last entry that was appended.
	Index() uint64
}

// ErrBypassesLog means that a commit on a replica has changed rows without a record for the ReplicatedLog.
var ErrBypassesLog = errors.New("a replica's tables can be changed only through its log")

// ErrCommitUnknown means that a batch is or may be in a ReplicatedLog, although the engine has not committed it.
var ErrCommitUnknown = errors.New("the outcome of the commit is unknown")

// A ReplicatedPipeline is a CommitPipeline that accepts a ReplicatedLog.
type ReplicatedPipeline interface {
	CommitPipeline
	// StoredIndex returns the index that was committed last. ok is false if there is none, or if a server that does
	// not maintain the index has used the directory since.
	StoredIndex() (index uint64, ok bool, err error)
}

// CommitOptions are what a commit carries besides its rows.
type CommitOptions struct {
	Record      CommitRecord    // for the CommitLog; nil: the commit is not logged
	Source      *SourcePosition // stored atomically with the rows; nil: unchanged
	DelayedSync bool            // as in TransactionOptions
}

// A LoggedCommitter is a Transaction whose commit can carry CommitOptions, even if it has changed no row.
type LoggedCommitter interface {
	CommitWith(o CommitOptions) error
}

// A CommitPipeline is the serial stage through which all commits of a data directory pass. It is safe for concurrent
// use.
type CommitPipeline interface {
	// SetLog attaches the log. It must be called before the first commit that has a record.
	SetLog(log CommitLog)
	// StoredPositions returns the positions that were committed last. Both are zero if a server that does not
	// maintain them has used the directory since.
	StoredPositions() (log LogPosition, source SourcePosition, err error)
	// Commit commits only the given options, without any rows.
	Commit(o CommitOptions) error
	// Sync makes all commits durable.
	Sync() error
	// Pause makes all commits durable and calls `do` between two batches. `do` may call `store` to record the end of the
	// log durably.
	Pause(do func(store func(end LogPosition) error) error) error
}
