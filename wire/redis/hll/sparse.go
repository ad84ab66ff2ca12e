package hll

import "slices"

// A sparse value is updated and counted run by run, without expanding it to 16,384 registers.

// An update increases the value of a register. It holds the register's number, shifted left by 8, and the new value.
type update uint32

func (u update) register() int { return int(u >> 8) }
func (u update) value() uint8  { return uint8(u) }

// appendUpdates appends the updates for elements, sorted by register. It keeps only the highest update of each
// register.
func appendUpdates(updates []update, elements [][]byte) []update {
	for _, element := range elements {
		at, v := register(element)
		updates = append(updates, update(at)<<8|update(v))
	}
	slices.Sort(updates)
	n := 0
	for i, u := range updates {
		if i+1 == len(updates) || updates[i+1].register() != u.register() {
			updates[n] = u
			n++
		}
	}
	return updates[:n]
}

// emptyRuns are the runs of a value without elements.
var emptyRuns = []byte{0x40 | (count-1)>>8, (count - 1) & 0xff}

// isCovered reports whether no update would raise its register.
func isCovered(runs []byte, updates []update) bool {
	end, v := 0, uint8(0)
	for _, u := range updates {
		for end <= u.register() {
			if len(runs) == 0 {
				return false
			}
			n, value, size := run(runs)
			end, v, runs = end+n, value, runs[size:]
		}
		if u.value() > v || end > count {
			return false
		}
	}
	return true
}

// appendUpdated appends the sparse value that results from applying the updates to the runs. It returns false if the
// runs are damaged, or if the result would exceed the given length or cannot use the sparse encoding.
func appendUpdated(dst, runs []byte, updates []update, most int) ([]byte, bool) {
	w, at := runWriter{b: head(dst, sparse)}, 0
	for len(runs) > 0 {
		n, v, size := run(runs)
		end := at + n
		if end > count {
			return dst, false
		}
		for ; len(updates) > 0 && updates[0].register() < end; updates = updates[1:] {
			u := updates[0]
			w.add(u.register()-at, v)
			w.add(1, max(v, u.value()))
			at = u.register() + 1
		}
		w.add(end-at, v)
		at, runs = end, runs[size:]
	}
	w.flush()
	return w.b, at == count && w.highest <= sparseValueMax && len(w.b)-len(dst) <= most+headSize
}

// runWriter appends runs, and merges adjacent runs with equal values.
type runWriter struct {
	b          []byte
	n          int // the length of the pending run
	v, highest uint8
}

func (w *runWriter) add(n int, v uint8) {
	if n > 0 && v != w.v {
		w.flush()
		w.v, w.highest = v, max(w.highest, v)
	}
	w.n += n
}

func (w *runWriter) flush() {
	switch n := w.n; {
	case w.v > 0:
		for ; n > 0; n -= 4 {
			w.b = append(w.b, 0x80|(w.v-1)<<2|uint8(min(n, 4)-1))
		}
	case n > 64:
		w.b = append(w.b, 0x40|uint8((n-1)>>8), uint8(n-1))
	case n > 0:
		w.b = append(w.b, uint8(n-1))
	}
	w.n = 0
}

// addRuns counts the registers of a sparse value, and reports whether it is intact.
func (h *histogram) addRuns(runs []byte) bool {
	total := 0
	for len(runs) > 0 {
		n, v, size := run(runs)
		h[v] += n
		total, runs = total+n, runs[size:]
	}
	return total == count
}

// mergeRuns raises each register to at least its value in the runs, and records the changes in h. It returns false if
// the runs are damaged.
func (r *registers) mergeRuns(runs []byte, h *histogram) bool {
	at := 0
	for len(runs) > 0 {
		n, v, size := run(runs)
		if at+n > count {
			return false
		}
		for i := at; v > 0 && i < at+n; i++ {
			if old := r[i]; old < v {
				h[old]--
				h[v]++
				r[i] = v
			}
		}
		at, runs = at+n, runs[size:]
	}
	return at == count
}
