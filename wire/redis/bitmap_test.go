package redis

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// Large strings are stored in pieces. The bit commands must give Redis's answers across the boundaries between pieces.
func TestBitCommandsOnLargeStrings(t *testing.T) {
	p, random := newPair(t), rand.New(rand.NewPCG(1, 2))
	sizes := []int{0, 100, 16 << 10, 40_000, 64 << 10, 64<<10 + 1, 150_001}
	key := func() string { return fmt.Sprint("k", random.IntN(4)) }
	bit := func() string { return fmt.Sprint(max(0, 8*sizes[random.IntN(len(sizes))]+random.IntN(140)-70)) }
	for range 40 {
		fill := []string{"\x00", "\xff", "\x5a\x01\x80"}[random.IntN(3)]
		size := sizes[random.IntN(len(sizes))]
		p.ask([]string{"SET", key(), strings.Repeat(fill, size)[:size]})
		p.ask([]string{"BITFIELD", key(), "INCRBY", "i61", bit(), "-12345", "GET", "u33", bit(), "SET", "u7", bit(), "99", "GET", "i64", bit()})
		p.ask([]string{"BITOP", []string{"AND", "OR", "XOR"}[random.IntN(3)], key(), key(), key(), key()}[:4+random.IntN(3)])
		p.ask([]string{"BITOP", "NOT", key(), key()})
		p.ask([]string{"GET", key()})
		for range 10 {
			p.ask([]string{"BITCOUNT", key(), bit(), bit(), "BIT"})
			p.ask([]string{"BITPOS", key(), fmt.Sprint(random.IntN(2)), bit(), bit(), "BIT"})
		}
	}
}
