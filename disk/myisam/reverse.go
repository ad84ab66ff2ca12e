package myisam

// ScansInReverse marks the table as a disk.ReverseScanner.
func (t *table) ScansInReverse() {}

// The method `previous` is the counterpart of `next` for a descending scan.
func (w *keyWay) previous() (pointer []byte, err error) {
	if err := w.tree.trimForReading(); err != nil {
		return nil, err
	}
	key, err := w.tree.last(func(key []byte) bool {
		if w.last != nil {
			return w.tree.order(key, w.last) < 0
		}
		d := w.tree.bound(key, w.high)
		return d < 0 || d == 0 && (!w.highOpen || len(w.high) == 0)
	})
	if w.done = err != nil || key == nil; !w.done && len(w.low) > 0 {
		d := w.tree.bound(key, w.low)
		w.done = d < 0 || d == 0 && w.lowOpen
	}
	if w.done {
		return nil, err
	}
	w.last = append(w.last[:0], key...)
	return w.last[len(w.last)-w.tree.store.header.Base.PointerBytes:], nil
}
