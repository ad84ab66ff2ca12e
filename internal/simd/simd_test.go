package simd

import (
	"bytes"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"testing"
)

// forEachInput calls f at every supported level, for every length up to 600. It passes f a function that returns
// random, unaligned bytes.
func forEachInput(t *testing.T, f func(t *testing.T, n int, random func(n int) []byte)) {
	defer func(best level) { selected = best }(selected)
	for _, selected = range supported() {
		t.Run(fmt.Sprint("level", selected), func(t *testing.T) {
			source := rand.NewChaCha8([32]byte{1})
			for n := range 600 {
				f(t, n, func(n int) []byte {
					b := make([]byte, n+n%13)
					_, _ = source.Read(b)
					return b[n%13:]
				})
			}
		})
	}
}

func TestCombine(t *testing.T) {
	forEachInput(t, func(t *testing.T, n int, random func(int) []byte) {
		for op := And; op <= Not; op++ {
			a, b := random(n+blockBytes), random(n)
			want := bytes.Clone(a)
			for i := range n {
				want[i] = [...]byte{And: a[i] & b[i], Or: a[i] | b[i], Xor: a[i] ^ b[i], Not: ^a[i]}[op]
			}
			if Combine(op, a[:n], a, b); !bytes.Equal(a, want) {
				t.Fatalf("operation %d on %d bytes is wrong", op, n)
			}
		}
	})
}

func TestOnesCount(t *testing.T) {
	forEachInput(t, func(t *testing.T, n int, random func(int) []byte) {
		for _, b := range [][]byte{random(n), random(5 * n), bytes.Repeat([]byte{255}, 7*n)} {
			want := 0
			for _, x := range b {
				want += bits.OnesCount8(x)
			}
			if got := OnesCount(b); got != want {
				t.Fatalf("%d bytes have %d ones, want %d", len(b), got, want)
			}
		}
	})
}

func TestSpan(t *testing.T) {
	forEachInput(t, func(t *testing.T, n int, _ func(int) []byte) {
		b := bytes.Repeat([]byte{byte(n)}, 600)
		b[n] ^= 1 << (n % 8)
		if inside, whole := Span(b, byte(n)), Span(b[:n], byte(n)); inside != n || whole != n {
			t.Fatalf("spans of %d and %d bytes, want %d", inside, whole, n)
		}
	})
}

func TestRegisters(t *testing.T) {
	forEachInput(t, func(t *testing.T, n int, random func(int) []byte) {
		packed, registers, unpacked := random(3*n), random(4*n), make([]byte, 4*n)
		for bit := range 8 * len(packed) {
			unpacked[bit/6] |= packed[bit/8] >> (bit % 8) & 1 << (bit % 6)
		}
		want := make([]byte, 4*n)
		for i := range registers {
			registers[i] &= 63
			want[i] = max(registers[i], unpacked[i])
		}
		merged, wantMerged := random(3*n+blockBytes), make([]byte, 3*n)
		Pack(merged, registers)
		Pack(wantMerged, want)
		wantMerged = append(wantMerged, merged[3*n:]...)
		if MaxPacked(merged[:3*n], packed); !bytes.Equal(merged, wantMerged) {
			t.Fatalf("MaxPacked of %d registers is wrong", 4*n)
		}
		if MaxUnpacked(registers, packed); !bytes.Equal(registers, want) {
			t.Fatalf("MaxUnpacked of %d registers is wrong", 4*n)
		}
		got := make([]byte, 3*n+blockBytes)
		if Pack(got, unpacked); !bytes.Equal(got, append(packed, make([]byte, blockBytes)...)) {
			t.Fatalf("Pack of %d registers is wrong", 4*n)
		}
	})
}

func TestCRC16(t *testing.T) {
	forEachInput(t, func(t *testing.T, n int, random func(int) []byte) {
		b, want := random(n), uint16(0)
		for _, x := range b {
			want ^= uint16(x) << 8
			for range 8 {
				want = want<<1 ^ want>>15*0x1021
			}
		}
		if got, check := CRC16(b), CRC16([]byte("123456789")); got != want || check != 0x31c3 {
			t.Fatalf("the CRC of %d bytes is %#x, want %#x; the check value is %#x", n, got, want, check)
		}
	})
}
