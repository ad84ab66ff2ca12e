package wire

import "sync"

const (
	// recordMax is the maximum plaintext size of one TLS record.
	recordMax = 16 << 10
	// framingEnds is the number of recent writes whose end positions a Framing remembers.
	framingEnds = 64
)

// A Framing maps a connection's plaintext output to the bytes of the TLS records that carry it. The connection's loop
// reports both byte counts, and any goroutine may query the Framing.
type Framing struct {
	mu     sync.Mutex
	total  FramingOffset
	ends   *[framingEnds]FramingOffset // a ring; nil until Begin
	writes uint
}

// A FramingOffset is one position in a connection's stream, counted both in bytes of TLS records and in bytes of
// plaintext output.
type FramingOffset struct{ Sealed, Output uint64 }

// AddSealed counts n bytes of TLS records. It is called before they are written to the socket.
func (f *Framing) AddSealed(n int) {
	f.mu.Lock()
	f.total.Sealed += uint64(n)
	f.mu.Unlock()
}

// AddOutput counts n bytes of plaintext output. AddSealed must already have counted all records that carry them.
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

// Readable returns how much output a peer can decrypt after it has received the given number of bytes of TLS records.
// The result is exact at the end of a recent write. Otherwise it is a lower bound, because a partial record yields
// nothing.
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
