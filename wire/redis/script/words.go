package script

import (
	"github.com/pandabeardb/panda/wire/redis/lua"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// words is the memory for the arguments of commands. The arguments cannot be Lua's own strings, because the server
// reads the names of changed keys when the script has ended, and the collector may have reused those strings by then.
type words struct {
	text    []byte
	list    [][]byte
	spilled bool // a block has been filled since the last reset
}

const (
	// wordBlockBytes is the size of a block of text. A full block is left to Go's collector.
	wordBlockBytes = 64 << 10
	maxSpilledWord = 256 // once a script has filled a block, longer words are allocated separately, so that adjacent keys do not keep them alive
	maxNumberBytes = 32
	maxKeptWords   = 1024
)

// newList returns room for n words, which is valid until the next call.
func (w *words) newList(n int) [][]byte {
	if n > maxKeptWords {
		return make([][]byte, n)
	}
	if cap(w.list) < n {
		w.list = make([][]byte, 2*n)
	}
	w.dropList()
	w.list = w.list[:n]
	return w.list[:n:n]
}

// dropList lets Go's collector free the large words of the last list.
func (w *words) dropList() { clear(w.list) }

// reset lets new words overwrite the old ones.
func (w *words) reset() { w.text, w.spilled = w.text[:0], false }

func (w *words) reserve(n int) (start int) {
	if cap(w.text)-len(w.text) < n || w.text == nil {
		w.text, w.spilled = make([]byte, 0, wordBlockBytes), w.text != nil
	}
	return len(w.text)
}

func (w *words) copy(b []byte) []byte {
	if len(b) > wordBlockBytes/2 || w.spilled && len(b) > maxSpilledWord {
		return append([]byte(nil), b...)
	}
	start := w.reserve(len(b))
	w.text = append(w.text, b...)
	return w.text[start:len(w.text):len(w.text)]
}

// number formats a number with enough digits to read it back exactly.
func (w *words) number(f float64, redis70 bool) []byte {
	start := w.reserve(maxNumberBytes)
	if redis70 {
		w.text = lua.AppendNumber(w.text, f, 17)
	} else {
		w.text = resp.AppendShortest(w.text, f+0) // -0 becomes 0
	}
	return w.text[start:len(w.text):len(w.text)]
}
