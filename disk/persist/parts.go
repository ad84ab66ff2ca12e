package persist

import (
	"bytes"

	"github.com/pandabeardb/panda/slab"
)

// partBytes is how much of a container is packed while its shard is locked. That takes 0.1 to 0.3 ms.
const partBytes = 256 << 10

// part is a container that the snapshot has copied only partly. Changes made to it in the meantime are replayed from
// the log after the snapshot.
type part struct {
	db    uint16
	kind  byte // the container's type, from its first byte
	key   []byte
	stamp uint64 // stamp of the first part, which all parts carry
	from  []byte
}

// addContainer collects a container. The caller holds the shard lock. Without a log to repair concurrent changes, the
// container is collected at once. So is a list.
func (w *walk) addContainer(it slab.Item) {
	if !w.k.logs() || !it.MayChangeBetweenParts() {
		w.bytes += int64(w.batch.AddWhole(it, it.Stamp()))
		return
	}
	next, size := w.batch.AddPacked(it, it.Stamp(), nil, partBytes)
	w.bytes += int64(size)
	if next != nil {
		w.parts = append(w.parts, part{it.DB(), it.Segment(0)[0], bytes.Clone(it.Key()), it.Stamp(), next})
	}
}

// addParts collects the remaining parts of containers. It skips a container that has been deleted or replaced, because
// the log records that change.
func (w *walk) addParts(handle *slab.Handle) error {
	for i := range w.parts {
		p := &w.parts[i]
		key := handle.Key(p.db, p.key)
		for p.from != nil {
			if w.full() {
				if err := w.write(); err != nil {
					return err
				}
			}
			from := p.from
			p.from = nil
			handle.Look(&key, noExpiryMS, func(it slab.Item) {
				if !it.IsObject() || it.Segment(0)[0] != p.kind {
					return
				}
				next, size := w.batch.AddPacked(it, p.stamp, from, partBytes)
				w.bytes += int64(size)
				p.from = next
			})
		}
	}
	w.parts = w.parts[:0]
	return nil
}
