package replica

// A node with a log also logs its list of deliveries, as a persist.Journal. Otherwise a process that recovers from the
// log would replay a pop, but would not have the element to put back. The journal's entries have the same format as
// those of a frameDeliveries.

// journalSlack bounds the updates that are logged after a whole list: they may total the list's size plus journalSlack
// bytes.
const journalSlack = 256 << 10

// deliveryJournal holds the delivery entries that have not been logged yet. deliveries.mu guards it.
type deliveryJournal struct {
	changed bool
	entries []byte
	room    int // bytes of updates that may still be added; at 0, the whole list is logged next
}

// add records updates to the list.
func (j *deliveryJournal) add(entries []byte) {
	if j.changed, j.room = true, max(j.room-len(entries), 0); j.room > 0 {
		j.entries = append(j.entries, entries...)
	}
}

// replace records a change that cannot be expressed as updates, so the whole list is logged next.
func (j *deliveryJournal) replace() { j.changed, j.room = true, 0 }

// RestoreJournal implements persist.Journal. It is called before Follow.
func (r *Replicator) RestoreJournal(entries []byte) {
	if r.deliveries.keep(0, entries); r.env.Confirmed == nil {
		r.deliveries.forget()
	}
}

// HasJournalEntries implements persist.Journal.
func (r *Replicator) HasJournalEntries() bool {
	r.deliveries.mu.Lock()
	defer r.deliveries.mu.Unlock()
	return r.deliveries.journal.changed
}

// TakeJournalEntries implements persist.Journal.
func (r *Replicator) TakeJournalEntries(dst []byte) (entries []byte, replaces bool) {
	x, j := &r.deliveries, &r.deliveries.journal
	x.mu.Lock()
	defer x.mu.Unlock()
	if replaces = j.room == 0 || len(x.unsettled)+len(x.kept) == 0; replaces {
		for id, d := range x.unsettled {
			dst = appendDelivery(dst, id, d.Delivery)
		}
		for id, d := range x.kept {
			dst = appendDelivery(dst, id, d)
		}
		if j.room = len(dst) + journalSlack; len(x.unsettled) > 0 && len(x.kept) > 0 { // an update could refer to either list
			j.room = 0
		}
	} else {
		dst = append(dst, j.entries...)
	}
	if j.changed, j.entries = false, j.entries[:0]; cap(j.entries) > unsentKeptMax {
		j.entries = nil
	}
	return dst, replaces
}

// settleAtClose settles the deliveries that this node's own clients have received since the last review, so that the
// next process does not put them back.
func (r *Replicator) settleAtClose() {
	x := &r.deliveries
	x.mu.Lock()
	defer x.mu.Unlock()
	for id, d := range x.unsettled {
		if d.replied && !d.returned && (d.taken || !d.blocking && !d.late) && r.isOwnClient(d.client) && r.env.Confirmed.Load() >= d.barrier &&
			r.env.Receipt(d.client).Bytes >= d.endBytes {
			x.settle(id)
		}
	}
}
