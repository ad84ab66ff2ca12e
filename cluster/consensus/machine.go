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
// The group calls Apply, Lead, Drain, StepDown, Sync, ChooseSources and InstallCopy from one goroutine. They may take
// long, since Raft continues meanwhile. Applied, Copied and WriteCopy may be called at any time.
type StateMachine interface {
	// Applied returns the index of the last proposal that the data contains, which is 0 for a new group. If the data is
	// not usable, the replica keeps its log and its vote, serves nothing and fetches a copy.
	Applied() (index uint64, usable bool)
	// Copied returns what Applied returned when the data was installed as a copy, or 0. It survives a restart.
	Copied() uint64
	// Apply applies proposals in order. Each must advance Applied and be stored atomically with its index, synced or
	// not. Indexes have gaps. Data is read-only, and valid only during the call. After an error the group reads
	// Applied, and fetches a copy or retries later.
	Apply(entries []Entry) error
	// Lead is called when all proposals of earlier terms are applied. From then on until StepDown, the state machine
	// proposes in this term and applies its own proposals. StepDown follows even after an error.
	Lead(term uint64) error
	// Drain announces a planned transfer, and gives open transactions a short time to end. StepDown follows.
	Drain()
	// StepDown returns when the proposals that succeeded are applied and everything else is rolled back.
	StepDown()
	// Sync makes the data durable, and returns the index that would survive a power failure.
	Sync() (index uint64, err error)
	// WriteCopy sends the data, as of the call or later, to another replica's InstallCopy.
	WriteCopy(ctx context.Context, stream io.ReadWriter) error
	// ChooseSources returns the nodes to ask for a copy, in order. Unless some replicas are known to be wrong, those are the
	// voters that the group proposes.
	ChooseSources(ctx context.Context, proposed []route.NodeID) ([]route.NodeID, error)
	// InstallCopy durably replaces the data.
	InstallCopy(ctx context.Context, from route.NodeID, stream io.ReadWriter) error
}
