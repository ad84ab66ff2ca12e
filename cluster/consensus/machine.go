package consensus

import (
	"context"
	"io"

	"github.com/pandabeardb/panda/cluster/route"
)

// An Entry is a committed proposal.
type Entry struct {
	Index uint64
	Data  []byte
}

// A StateMachine is the data that a group replicates.
//
// The group calls Apply, Lead, Drain, StepDown, Sync, ChooseSources and InstallCopy from one goroutine. These calls are
// allowed to be slow, since Raft continues meanwhile. Applied, Copied and WriteCopy may be called at any time.
type StateMachine interface {
	// Applied returns the index of the last proposal that the data contains, which is 0 for a new group. If the data is
	// not usable, the replica keeps its log and its vote, serves nothing and fetches a copy.
	Applied() (index uint64, usable bool)
	// Copied returns the applied index at which the data was installed as a copy, or 0. The value survives a restart.
	Copied() uint64
	// Apply applies proposals in order. Each proposal must advance Applied and must be stored atomically with its
	// index, but need not be synced. Indexes are not consecutive. Entry.Data is read-only, and valid only during the
	// call. After an error the group reads Applied, and fetches a copy or retries later.
	Apply(entries []Entry) error
	// Lead is called when all proposals of earlier terms are applied. From then on until StepDown, the state machine
	// proposes in this term and applies its own proposals. StepDown follows even after an error.
	Lead(term uint64) error
	// Drain announces a planned transfer, and gives open transactions a short time to end. StepDown is called next.
	Drain()
	// StepDown returns once all successful proposals are applied and everything else is rolled back.
	StepDown()
	// Sync makes the data durable, and returns the index that would survive a power failure.
	Sync() (index uint64, err error)
	// WriteCopy sends the data to another replica's InstallCopy. The copy is at least as recent as the start of the
	// call.
	WriteCopy(ctx context.Context, stream io.ReadWriter) error
	// ChooseSources returns the nodes to ask for a copy, in order. It returns the proposed voters, unless some replicas
	// are known to have wrong data.
	ChooseSources(ctx context.Context, proposed []route.NodeID) ([]route.NodeID, error)
	// InstallCopy durably replaces the data.
	InstallCopy(ctx context.Context, from route.NodeID, stream io.ReadWriter) error
}
