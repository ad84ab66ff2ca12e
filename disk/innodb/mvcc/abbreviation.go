package mvcc

// An abbreviation holds the first bytes of a key. It decides most comparisons without a look at the key itself.
type abbreviation struct {
	bits uint64
	mask uint64 // the valid bits
}

// abbreviate stops at the first field that is missing, NULL, or not in Index.BytewiseWidths.
func (x *Index) abbreviate(key [][]byte) (a abbreviation) {
	free := uint(64)
	for i := 0; i < min(len(key), len(x.BytewiseWidths)) && len(key[i]) == x.BytewiseWidths[i]; i++ {
		for _, b := range key[i][:min(len(key[i]), int(free/8))] {
			free -= 8
			a.bits |= uint64(b) << free
		}
	}
	a.mask = ^uint64(0) << free
	return a
}

// differs reports whether the bits of two abbreviations order their keys.
func (a abbreviation) differs(b abbreviation) bool { return (a.bits^b.bits)&a.mask&b.mask != 0 }
