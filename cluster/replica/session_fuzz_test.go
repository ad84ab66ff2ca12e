package replica

import (
	"encoding/binary"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/slab/effects/record"
	"github.com/pandabeardb/panda/slab/object"
)

// FuzzRecords applies a frame with any record, which has a valid checksum and the slot of its key. The frame must be
// answered, and must not keep the next one from being answered.
func FuzzRecords(f *testing.F) {
	r, store := newReceiver(f, func(env *Env) { env.Store.UseObjects(object.NewKeeper(env.Store, object.NewShared(), 1)) })
	for kind := range uint8(16) {
		f.Add(kind, uint8(0), uint64(kind), uint32(0), []byte("k"), record.AppendMark(nil, 5<<slotBits))
		f.Add(kind, uint8(record.TypePacked), uint64(kind)+16, uint32(1), []byte("k"), []byte{1})
	}
	f.Fuzz(func(t *testing.T, kind, typ uint8, seq uint64, db uint32, key, value []byte) {
		change := record.Record{Kind: record.Kind(kind), Type: record.Type(typ), Stamp: seq<<slotBits | uint64(route.Slot(key)), DB: db, Key: key, Value: value}
		for _, records := range [][]byte{record.Append(nil, &change), set(store, 1, "a", "b")} {
			if reply := play(r, frame(frameRecords, records), 1<<20); reply == "" || reply == "closed" {
				t.Fatalf("%+v: the reply is %q", change, reply)
			}
		}
	})
}

// FuzzDeliveries checks that a list of deliveries, from a frame or from the log, is accepted only if its entries encode
// to the same bytes.
func FuzzDeliveries(f *testing.F) {
	list := appendSettled(appendDelivery(appendSettled(nil, allDeliveries), 7, Delivery{DB: 1, Source: 2, Key: []byte("k"), Element: []byte("e")}), 7)
	for size := range len(list) + 1 {
		f.Add(list[:size])
	}
	f.Fuzz(func(t *testing.T, list []byte) {
		var again []byte
		ok := parseDeliveries(list, func(id uint64, d *Delivery) {
			if d == nil {
				again = appendSettled(again, id)
			} else {
				again = appendDelivery(again, id, *d)
			}
		})
		if ok != slices.Equal(again, list) {
			t.Fatalf("%q is read as %q, %v", list, again, ok)
		}
	})
}

// FuzzChecksumReply compares any reply with the checksums of two empty slots. A slot may count as equal only if the
// reply has its sequence and checksum.
func FuzzChecksumReply(f *testing.F) {
	r, _ := newReceiver(f)
	var slots slotSet
	slots.add(1)
	slots.add(route.Slots - 1)
	own, now := r.newChecksummer(&slots, 0), make([]uint64, route.Slots)
	whole := own.append(nil)
	for _, reply := range [][]byte{whole, whole[:len(whole)-1], whole[:7], binary.LittleEndian.AppendUint64(slices.Clone(whole[:len(whole)-8]), 1), []byte(replyLagging)} {
		f.Add(reply)
	}
	f.Fuzz(func(t *testing.T, reply []byte) {
		c := compared{differ: map[route.NodeID]*slotSet{}}
		c.addReply(2, &slots, own, now, reply)
		matching := 0
		for at := 8; at+checksumBytes <= min(len(reply), len(whole)); at += checksumBytes {
			if slices.Equal(reply[at:at+checksumBytes], whole[at:at+checksumBytes]) {
				matching++
			}
		}
		if c.Equal > matching {
			t.Fatalf("%d slots count as equal, and %d match", c.Equal, matching)
		}
	})
}
