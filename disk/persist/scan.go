package persist

import (
	"time"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
)

// A RecordWriter receives `count` complete records, whose bytes may span several pieces. It must not retain the pieces.
type RecordWriter interface {
	AppendPieces(pieces [][]byte, count int) error
}

// Scan writes a snapshot of a store as records, while clients continue to change the store. The store does not have to
// be persistent. The snapshot is consistent only after all effects have been replayed on top of it, starting from a
// point before the scan. fetchTier is Config.FetchTier. Scan calls `proceed` between steps, and returns ErrClosed if
// `proceed` returns false.
func Scan(store *slab.Store, stream *effects.Stream, fetchTier func([]TierFetch), out RecordWriter, proceed func() bool) error {
	k := &Keyspace{config: Config{Mode: ModeLog, FetchTier: fetchTier}, store: store, stream: stream}
	w := walk{k: k, out: out, batch: stream.NewBatch(), cursor: slab.Cursor{Whole: true}}
	defer w.batch.Clear()
	if err := w.run(func(time.Duration) bool { return proceed() }); err != nil {
		return err
	}
	return w.write() // the values that the last step fetched from the tier
}
