package lexer

import (
	"math/rand/v2"
	"testing"
)

func TestPlainLen(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 20000 {
		text, quote := make([]byte, r.IntN(40)), `'"`[r.IntN(2)]
		for i := range text {
			if text[i] = byte(r.IntN(0x80)); r.IntN(20) == 0 {
				text[i] = []byte{quote, '\\', byte(r.Int())}[r.IntN(3)]
			}
		}
		want := 0
		for want < len(text)/8*8 && text[want] < 0x80 && text[want] != quote && text[want] != '\\' {
			want++
		}
		if have := plainLen(text, quote); have != want {
			t.Fatalf("%q, quote %c: got %d, want %d", text, quote, have, want)
		}
	}
}
