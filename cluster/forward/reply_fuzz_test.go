package forward

import (
	"bytes"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"testing"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

func merge(how mergeKind, protocol Protocol, replies ...[]byte) []byte {
	var parts []*part
	for _, reply := range replies {
		parts = append(parts, &part{call: link.Call{Reply: reply}, merge: how, skip: 2, target: link.Target{Protocol: uint8(protocol)}})
	}
	var out wire.Out
	writeRedis(&out, parts)
	return out.Buf
}

// FuzzRedisReplies merges any replies of two nodes in each way. A reply that is computed from them must be one whole
// value, and must be an error if one of them is incomplete.
func FuzzRedisReplies(f *testing.F) {
	for _, reply := range []string{
		":3\r\n", "*1\r\n$1\r\na\r\n", "*1\r\n_\r\n", "*2\r\n$1\r\nc\r\n:2\r\n", "*2\r\n$2\r\n17\r\n*1\r\n$1\r\nk\r\n", "+OK\r\n+QUEUED\r\n*1\r\n:1\r\n",
		"-ERR no\r\n", "*1\r\n=1\r\na\r\n", "*1\r\n$9223372036854775807\r\n",
	} {
		f.Add([]byte(reply), []byte(reply), true)
		f.Add([]byte(reply), []byte(reply[:len(reply)-3]), false)
	}
	f.Fuzz(func(t *testing.T, a, b []byte, modern bool) {
		protocol := map[bool]Protocol{false: Redis2, true: Redis3}[modern]
		for _, how := range []mergeKind{mergeSame, mergeList, mergeSkip} { // these pass the bytes on
			merge(how, protocol, a, b)
		}
		for _, how := range []mergeKind{mergeSum, mergeArray, mergeKeys, mergeCounts, mergeUnion, mergeScan} {
			replies := [][]byte{a, b}
			if how == mergeScan {
				replies = replies[1:]
			}
			merged := merge(how, protocol, replies...)
			if merged[0] == '-' {
				continue
			}
			for _, reply := range append(replies, merged) {
				if _, n, err := resp.ParseValue(reply); n != len(reply) {
					t.Fatalf("merge %d makes %q of %q: %v", how, merged, replies, err)
				}
			}
		}
	})
}

func TestMergedRepliesKeepTheProtocolVersion(t *testing.T) {
	for protocol, null := range map[Protocol]string{Redis2: "$-1\r\n", Redis3: "_\r\n"} {
		if have := merge(mergeArray, protocol, []byte("*1\r\n$1\r\na\r\n"), []byte("*1\r\n"+null)); string(have) != "*2\r\n$1\r\na\r\n"+null {
			t.Errorf("MGET answers %q", have)
		}
	}
}

var valueLine = regexp.MustCompile(`^VALUE ([a-d]) [^ ]* ([0-9]*)[^\n]*\n`)

// FuzzValues merges any replies of two nodes to a multi-key get. The result must consist of whole values, in the order
// of the keys, and then of END or one error.
func FuzzValues(f *testing.F) {
	const reply = "VALUE a 0 2 77\r\nxy\r\nVALUE c 5 0\r\n\r\nEND\r\n"
	for size := range len(reply) + 1 {
		f.Add([]byte(reply[:size]), []byte("VALUE d 0 1\r\nz\r\nEND\r\n"))
	}
	f.Add([]byte("VALUE a 0 18446744073709551617\r\nx\r\nEND\r\n"), []byte("SERVER_ERROR out of memory\r\n"))
	f.Add(fmt.Appendf(nil, "VALUE a 0 %d\r\n%*s\r\nEND\r\n", wire.PinMin, wire.PinMin, ""), listEnd)
	f.Fuzz(func(t *testing.T, first, second []byte) {
		parts := []*part{
			{call: link.Call{Reply: first}, text: []byte("get a c\r\n"), multiGet: multiGet{verb: 3, order: []keyRun{{0, 1}, {1, 1}, {0, 1}, {1, 1}}}},
			{call: link.Call{Reply: second}, text: []byte("get b d\r\n"), multiGet: multiGet{verb: 3}},
		}
		var out wire.Out
		writeMultiGet(&out, parts)
		rest := bytes.Join(out.AppendVectors(nil, math.MaxInt), nil)
		for last := byte(0); ; {
			m := valueLine.FindSubmatch(rest)
			if m == nil {
				break
			}
			size, _ := strconv.Atoi(string(m[2]))
			if rest = rest[len(m[0]):]; m[1][0] <= last || size > len(rest) || !bytes.HasPrefix(rest[size:], []byte("\r\n")) {
				t.Fatalf("%q is followed by %q", m[0], rest)
			}
			rest, last = rest[size+2:], m[1][0]
		}
		isPassedOn := len(rest) > 0 && !bytes.HasPrefix(rest, valueHead) && (bytes.HasSuffix(first, rest) || bytes.HasSuffix(second, rest))
		if !bytes.Equal(rest, listEnd) && string(rest) != textMalformed && !isPassedOn {
			t.Fatalf("the reply ends with %q", rest)
		}
	})
}
