package resp

const (
	// BatchMax limits the number of requests in a Batch. Each request needs two cache lines, and a core has 10 to 20 fill
	// buffers.
	BatchMax = 16

	batchBytes = 4 << 10 // how much of the input Fill examines
	batchWords = 128     // the arguments of all requests together
)

// A Batch holds short requests that are complete in the input. They are parsed together, so that the memory for all of
// them can be prefetched before the first one runs. Request.Parse handles all other requests.
type Batch struct {
	words [batchWords][]byte
	ends  [BatchMax]batchEnd
	count int
	next  int // the first request that has not been consumed
}

// batchEnd holds a request's end in Batch.words, and its length in the input.
type batchEnd struct{ words, bytes int }

// Fill parses the requests at the start of the input, and returns their number.
func (b *Batch) Fill(in []byte) int {
	in = in[:min(len(in), batchBytes)]
	count, words := 0, 0
	for ; count < BatchMax; count++ {
		n, at := arrayHeader(in)
		if at == 0 || n > batchWords-words {
			break
		}
		if at = parseWords(b.words[words:words+n], in, at); at == 0 {
			break
		}
		words += n
		b.ends[count], in = batchEnd{words, at}, in[at:]
	}
	b.count, b.next = count, 0
	return count
}

// parseWords fills `words` with the arguments that start at the given offset, and returns the offset of their end. It
// returns 0 if they are incomplete or unusual and must be left to Request.Parse.
func parseWords(words [][]byte, in []byte, at int) int {
	for i := range words {
		if at+shortest > len(in) {
			return 0
		}
		h := (*[shortest]byte)(in[at:])
		size, start := int(h[1]-'0'), at+4
		if h[0] != '$' || size > 9 {
			return 0
		}
		for j := 2; h[j] != '\r'; j++ {
			if size == 0 || h[j]-'0' > 9 || j == shortest-1 {
				return 0
			}
			size, start = 10*size+int(h[j]-'0'), start+1
		}
		if at = start + size + 2; at > len(in) {
			return 0
		}
		words[i] = in[start : at-2 : at-2]
	}
	return at
}

// shortest is the encoded length of an empty argument.
const shortest = len("$0\r\n\r\n")

// arrayHeader reads a request's argument count, if it has at most two digits, and returns the offset after it.
func arrayHeader(in []byte) (words, after int) {
	switch {
	case len(in) < shortest || in[0] != '*' || in[1]-'1' > 8:
		return 0, 0
	case in[2] == '\r':
		return int(in[1] - '0'), 4
	case in[2]-'0' <= 9 && in[3] == '\r':
		return int(in[1]-'0')*10 + int(in[2]-'0'), 5
	}
	return 0, 0
}

// Request returns the arguments of request i, or nil if there is no such request.
func (b *Batch) Request(i int) (args [][]byte) {
	if i >= b.count {
		return nil
	}
	from := 0
	if i > 0 {
		from = b.ends[i-1].words
	}
	return b.words[from:b.ends[i].words:b.ends[i].words]
}

// Next returns the number of the first request that has not been skipped, or -1.
func (b *Batch) Next() int {
	if b.next == b.count {
		return -1
	}
	return b.next
}

// Skip consumes the next request and returns its length in the input.
func (b *Batch) Skip() int {
	b.next++
	return b.ends[b.next-1].bytes
}

// Drop discards the remaining requests, because the input is no longer valid or will be parsed again.
func (b *Batch) Drop() { b.count, b.next = 0, 0 }
