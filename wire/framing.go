package wire

import "sync"

const (
	// recordMax is the most output in one TLS record.
	recordMax = 16 << 10
	// framingEnds is the number of recent writes whose end positions a Framing remembers.
	framingEnds = 64
)

// A Framing maps a connection's plaintext output to the bytes of the TLS records that carry it. The connection's loop
// reports both, and any goroutine may query it.
type Framing struct {
	mu     sync.Mutex
	total  FramingOffset
	ends   *[framingEnds]FramingOffset // a ring; nil until Begin
	writes uint
}

// A FramingOffset is a position in a connection's records, and in its output.
type FramingOffset struct{ Sealed, Output uint64 }

// AddSealed counts the bytes of records, before the socket gets them.
func (f *Framing) AddSealed(n int) {
	f.mu.Lock()
	f.total.Sealed += uint64(n)
	f.mu.Unlock()
}

// AddOutput counts output whose records have all been counted.
func (f *Framing) AddOutput(n int) {
	f.mu.Lock()
	if f.total.Output += uint64(n); f.ends != nil {
		f.ends[f.writes%framingEnds] = f.total
		f.writes++
	}
	f.mu.Unlock()
}

// Begin returns the current position. Readable may then be called for later positions.
func (f *Framing) Begin() FramingOffset {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ends == nil {
		f.ends = new([framingEnds]FramingOffset)
	}
	return f.total
}

// Readable returns how much output a peer can decrypt after it has received sealed bytes of records. The result is
// exact at the end of a recent write. Otherwise it is a lower bound, because a partial record yields nothing.
func (f *Framing) Readable(sealed uint64) (output uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	other := f.total.Sealed - f.total.Output + recordMax
	output = max(sealed, other) - other
	for _, end := range f.ends {
		if end.Sealed <= sealed {
			output = max(output, end.Output)
		}
	}
	return output
}
