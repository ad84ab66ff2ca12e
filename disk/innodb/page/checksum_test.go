package page

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

// TestBatchedChecksums checks that batched page checksums equal those computed singly.
func TestBatchedChecksums(t *testing.T) {
	random := rand.NewChaCha8([32]byte{1})
	pages := make([][]byte, 21)
	for i := range pages {
		pages[i] = make([]byte, Size)
		random.Read(pages[i])
	}
	for n := range len(pages) + 1 {
		sums := make([]uint32, n)
		NewChecksums(pages[:n], sums)
		for i, sum := range sums {
			if sum != NewChecksum(pages[i]) {
				t.Errorf("page %d of %d: the batched checksum is %#x, the single one %#x", i, n, sum, NewChecksum(pages[i]))
			}
		}
	}
}

// TestFoldPage compares the bit-sliced checksum with the plain loop. Runs of equal bytes give long carries.
func TestFoldPage(t *testing.T) {
	source := rand.NewChaCha8([32]byte{3})
	random, p := rand.New(source), make([]byte, Size)
	for round := range 500 {
		if have, want := foldPage(p), Fold(p[DataOffset:Size-TrailerSize]); have != want {
			t.Fatalf("round %d: %#x, want %#x", round, have, want)
		}
		from := random.IntN(Size)
		switch part := p[from : from+random.IntN(Size-from)+1]; round % 4 {
		case 0:
			source.Read(p)
		case 1:
			p[from] ^= 1 << random.IntN(8)
		default:
			copy(part, bytes.Repeat([]byte{byte(-random.IntN(2))}, len(part)))
		}
	}
}

func BenchmarkNewChecksum(b *testing.B) {
	p := make([]byte, Size)
	b.SetBytes(Size)
	for b.Loop() {
		NewChecksum(p)
	}
}

func BenchmarkNewChecksums(b *testing.B) {
	pages, sums := make([][]byte, 64), make([]uint32, 64)
	for i := range pages {
		pages[i] = make([]byte, Size)
	}
	b.SetBytes(64 * Size)
	for b.Loop() {
		NewChecksums(pages, sums)
	}
}

// TestLogChecksum compares the log checksum with a byte-by-byte computation.
func TestLogChecksum(t *testing.T) {
	random := rand.NewChaCha8([32]byte{2})
	b := make([]byte, LogBlock)
	for range 100 {
		random.Read(b)
		want := uint32(1)
		for i, c := range b[:LogBlock-4] {
			want = want&0x7fffffff + uint32(c) + uint32(c)<<(i%25)
		}
		if have := LogChecksum(b); have != want {
			t.Fatalf("%#x, want %#x", have, want)
		}
	}
}

func BenchmarkLogChecksum(b *testing.B) {
	block := make([]byte, LogBlock)
	b.SetBytes(LogBlock)
	for b.Loop() {
		LogChecksum(block)
	}
}
