package memcache

import (
	"bytes"

	"github.com/pandabeardb/panda/wire/memcache/ascii"
	base "github.com/pandabeardb/panda/wire/worker"
)

// seenLine locates the line that contains a key of the loop's Ahead.
type seenLine struct {
	at  int // the line's position, given as the capacity of the input slice that starts there
	len int // including the \n; 0 if the key is not the line's first
}

const (
	aheadBytes     = 4096 // input scanned for upcoming keys: 32 sets of 100 bytes
	aheadLine      = 512  // this many bytes without a newline are taken to be part of a large value
	commandNameMax = 7    // length of "prepend" and "replace", the longest commands that are followed by a key
)

// prefetchLines prefetches the keys of the lines at the start of the input. It returns the number of bytes scanned.
func (w *worker) prefetchLines(in []byte) (seen int) {
	a := &w.Ahead
	a.Count, a.Next = 0, 0
	in = in[:min(len(in), aheadBytes)]
	for a.Count < base.AheadMax && seen < len(in) {
		end := bytes.IndexByte(in[seen:min(len(in), seen+aheadLine)], '\n')
		if end < 0 {
			break
		}
		line := in[seen : seen+end]
		seen += end + 1
		name := bytes.IndexByte(line[:min(len(line), commandNameMax+1)], ' ')
		if name > 0 {
			w.lines[a.Count] = seenLine{cap(line), end + 1}
			rest := line[name+1:]
			if line[0] == 'g' && line[1] == 'a' { // gat, gats: an expiry comes first
				rest = rest[bytes.IndexByte(rest, ' ')+1:]
			}
			rest = w.expectKey(rest)
			if line[0] == 'g' && len(rest) > 0 {
				w.expectKeys(rest)
			}
		}
	}
	if a.Count > 1 {
		w.Prefetch()
	}
	return max(seen, 1)
}

// prefetchList prefetches the next keys of a multi-key get.
func (w *worker) prefetchList(list []byte) {
	w.Ahead.Count, w.Ahead.Next = 0, 0
	w.expectKeys(list)
	w.Prefetch()
}

// expectKeys adds the keys of a list to Ahead.
func (w *worker) expectKeys(list []byte) {
	for w.Ahead.Count < base.AheadMax && len(list) > 0 {
		w.lines[w.Ahead.Count].len = 0
		list = w.expectKey(list)
	}
}

// expectKey adds the key at the start of `text` to Ahead, and returns the rest of `text`.
func (w *worker) expectKey(text []byte) (rest []byte) {
	key, rest := text, []byte(nil)
	if end := bytes.IndexByte(text, ' '); end >= 0 {
		key, rest = text[:end], text[end+1:]
	} else if n := len(text); n > 0 && text[n-1] == '\r' {
		key = text[:n-1]
	}
	if n := len(key); n > 0 && n <= ascii.MaxKey {
		w.Expect(key)
	}
	return rest
}

// line returns the first line of the input. If the line's key was prefetched, the line's length is already known.
func (w *worker) line(in []byte) (line []byte, n int) {
	a := &w.Ahead
	if a.Next >= a.Count || w.lines[a.Next].at != cap(in) || w.lines[a.Next].len == 0 {
		return ascii.Line(in)
	}
	n = w.lines[a.Next].len
	end := n - 1
	if end > 0 && in[end-1] == '\r' {
		end--
	}
	return in[:end], n
}
