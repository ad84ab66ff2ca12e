package page

import (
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
