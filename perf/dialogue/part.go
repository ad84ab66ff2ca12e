package dialogue

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"strconv"
)

// A Part is a run of value bytes that is derived from its fields and the key: a header with the fields and a checksum,
// then noise seeded by the checksum. A value has one part, or several after append and prepend.
type Part struct {
	Writer  int
	Version uint64
	Length  int
}

// headMax is the longest header: a key of 60 bytes and four numbers. If a part is too short for its header, the header
// is truncated.
const headMax = 160

func (p Part) sum(key string) uint64 {
	h := fnv.New64a()
	fmt.Fprintf(h, "%s %d %d %d", key, p.Writer, p.Version, p.Length)
	return h.Sum64()
}

// Append appends the part's bytes. The version comes first, so that even short parts contain it. A letter precedes the
// version, because memcached treats a value that begins with a number and a space as numeric.
func (p Part) Append(dst []byte, key string) []byte {
	end := len(dst) + p.Length
	sum := p.sum(key)
	dst = strconv.AppendUint(append(dst, 'v'), p.Version, 10)
	dst = append(append(dst, ' '), key...)
	for _, n := range [...]int{p.Writer, p.Length} {
		dst = strconv.AppendInt(append(dst, ' '), int64(n), 10)
	}
	dst = strconv.AppendUint(append(dst, ' '), sum, 16)
	dst = append(dst, '\n')
	for sum |= 1; len(dst) < end; {
		sum ^= sum << 13
		sum ^= sum >> 7
		sum ^= sum << 17
		dst = binary.LittleEndian.AppendUint64(dst, sum)
	}
	return dst[:end]
}

// VersionOf returns the version of a value's first part, or 0 if the value is too short.
func VersionOf(value []byte) uint64 {
	text, ours := bytes.CutPrefix(value[:min(len(value), 22)], []byte("v"))
	digits, _, whole := bytes.Cut(text, []byte(" "))
	n, err := strconv.ParseUint(string(digits), 10, 64)
	if !ours || !whole || err != nil {
		return 0
	}
	return n
}

// ParsePart parses the header of a single-part value and verifies the whole value. scratch is a buffer for the expected
// bytes.
func ParsePart(value, scratch []byte, key string) (p Part, kept []byte, err error) {
	head, _, ok := bytes.Cut(value[:min(len(value), headMax)], []byte("\n"))
	var name, sum string
	if ok {
		_, err = fmt.Sscanf(string(head), "v%d %s %d %d %s", &p.Version, &name, &p.Writer, &p.Length, &sum)
	}
	if !ok || err != nil {
		return p, scratch, fmt.Errorf("the value has no header: %s", Show(value))
	}
	if name != key || p.Length != len(value) {
		return p, scratch, fmt.Errorf("a value of %d bytes has the header %q", len(value), head)
	}
	kept = p.Append(scratch[:0], key)
	if i := Difference(kept, value); i >= 0 {
		return p, kept, fmt.Errorf("value %q differs from byte %d on", head, i)
	}
	return p, kept, nil
}

// Length returns the total length of the parts.
func Length(parts []Part) (n int) {
	for _, p := range parts {
		n += p.Length
	}
	return n
}

// Append appends the value that consists of the given parts.
func Append(dst []byte, parts []Part, key string) []byte {
	for _, p := range parts {
		dst = p.Append(dst, key)
	}
	return dst
}

// Difference returns the first index at which a and b differ, or -1 if they are equal.
func Difference(a, b []byte) int {
	if bytes.Equal(a, b) {
		return -1
	}
	n := min(len(a), len(b))
	for i := range n {
		if a[i] != b[i] {
			return i
		}
	}
	return n
}

// Show abbreviates bytes for messages.
func Show(b []byte) string {
	const most = 100
	if len(b) <= most {
		return strconv.Quote(string(b))
	}
	return strconv.Quote(string(b[:most])) + "... (" + strconv.Itoa(len(b)) + " bytes)"
}
