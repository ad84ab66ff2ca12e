package page

const ownedMin = 4 // minimum records per directory slot, except for the first and last slots

// Delete removes a record, which must not be the page's only one. `previous` is its predecessor, and l has the
// fields that Records needs.
func (d *Draft) Delete(l *Layout, previous, origin int) error {
	p, f := d.Data, formatOf(d.Data)
	start, end, err := d.LoadRecord(l, origin)
	if err != nil {
		return err
	}
	d.loadDirectory()
	d.noteRemoval(d.loadHeader(previous), origin)
	owner, slot := origin, 0
	for f.owned(p, owner) == 0 {
		owner = d.next(owner)
	}
	for slots := Slots(p); Slot(p, slot) != owner; slot++ {
		if slot >= slots {
			return ErrList
		}
	}
	owned := f.owned(p, owner) - 1
	f.setNext(p, previous, f.next(p, origin))
	if owner == origin {
		owner = previous
		put16(p, slotOffset(slot), owner)
	}
	f.setOwned(p, owner, owned)
	f.setOwned(p, origin, 0)
	free := u16(p, freeOffset)
	if free == 0 { // end of the list
		put16(p, origin-2, 0)
	} else {
		f.setNext(p, origin, free)
	}
	put16(p, freeOffset, origin)
	put16(p, garbageOffset, u16(p, garbageOffset)+end-start)
	put16(p, recordsOffset, u16(p, recordsOffset)-1)
	put16(p, lastInsertOffset, 0)
	if owned < ownedMin {
		d.balance(slot)
	}
	return nil
}

// balance fixes a directory slot with too few records, by taking a record from the next slot or merging the two slots.
func (d *Draft) balance(slot int) {
	p, f := d.Data, formatOf(d.Data)
	slots := Slots(p)
	if slot == 0 || slot == slots-1 {
		return
	}
	owner, next := d.loadHeader(Slot(p, slot)), d.loadHeader(Slot(p, slot+1))
	owned, others := f.owned(p, owner), f.owned(p, next)
	if others > ownedMin {
		f.setOwned(p, owner, 0)
		owner = d.next(owner)
		f.setOwned(p, owner, owned+1)
		f.setOwned(p, next, others-1)
		put16(p, slotOffset(slot), owner)
		return
	}
	f.setOwned(p, owner, 0)
	f.setOwned(p, next, owned+others)
	copy(p[slotOffset(slots-2):slotOffset(slot-1)], p[slotOffset(slots-1):slotOffset(slot)])
	put16(p, slotOffset(slots-1), 0)
	put16(p, slotsOffset, slots-1)
}

// recordBounds returns the start and end of a record, including its list of field lengths.
func (l *Layout) recordBounds(p []byte, origin int) (start, end int, err error) {
	if !Compact(p) {
		return redundantExtent(p, origin)
	}
	if start, end, err = l.extent(p, origin); Level(p) > 0 {
		end += childBytes
	}
	return start, end, err
}

// SetChild changes the page that a node pointer refers to. l has the key fields.
func (l *Layout) SetChild(p []byte, origin int, child uint32) error {
	_, end, err := l.recordBounds(p, origin)
	if err == nil {
		PutUint32(p[end-childBytes:], child)
	}
	return err
}

// RecordBytes returns the total size of a page's records.
func RecordBytes(p []byte) int {
	return u16(p, heapTopOffset) - formatOf(p).heap - u16(p, garbageOffset)
}

// Overwrite replaces a record in place if the new one has the same size, and reports whether it did.
func (d *Draft) Overwrite(l *Layout, origin int, record []byte, extra int) (done bool, err error) {
	p := d.Data
	start, end, err := d.LoadRecord(l, origin)
	if err != nil || end-start != len(record) || origin-start != extra {
		return false, err
	}
	head := formatOf(p).head
	copy(p[start:origin-head], record)
	copy(p[origin:end], record[extra:])
	p[origin-head] = p[origin-head]&^infoDeleted | record[extra-head]&infoDeleted
	if !Compact(p) { // the field count is the same, but the flag for 1-byte offsets may differ
		p[origin-3] = p[origin-3]&^1 | record[extra-3]&1
	}
	return true, nil
}
