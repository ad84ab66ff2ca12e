package binlog

import (
	"bytes"
	"slices"
	"testing"

	"github.com/klauspost/compress/zstd"
)

// FuzzContainers reads its input as each format that holds several parts: a compressed transaction, a stream of events,
// cascade records and the changes of a JSON document. The parts must be whole, and must not exceed the input.
func FuzzContainers(f *testing.F) {
	xid := AppendXID(nil, Header{}, 7)
	compressor, _ := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1))
	for method, body := range map[string][]byte{"\x01\x00": compressor.EncodeAll(xid, nil), "\x03\xfc\xff\x00": xid} {
		f.Add(slices.Concat(xid[:HeaderSize], []byte("\x02"+method), []byte{payloadSize, 1, byte(len(body)), payloadEnd}, body))
	}
	f.Add(slices.Concat(make([]byte, cascadeOffsetSize), xid, xid))
	f.Add(slices.Concat(xid, xid))
	f.Add(slices.Concat(xid[:sizeOffset], []byte{0, 0, 0, 0x20}, xid[sizeOffset+4:]))
	f.Add([]byte("\x00\x03$.a\x02\x04\x01\x02\x03$.b"))
	var payloads PayloadReader
	f.Fuzz(func(t *testing.T, data []byte) {
		var events []byte
		collect := func(event []byte) error {
			if _, rest, err := CutEvent(event); err != nil || len(rest) > 0 {
				t.Fatalf("%q is not one event: %v", event, err)
			}
			events = append(events, event...)
			return nil
		}
		in := &boundedReader{bytes.NewReader(data), t}
		if err := ReadEvents(in, collect); !bytes.HasPrefix(data, events) || err == nil && len(events) != len(data) {
			t.Fatalf("the stream is read as %q, %v", events, err)
		}
		payloads.Read(data, collect)
		if c, rest, err := CutCascade(data); err == nil && !bytes.Equal(slices.Concat(c.TableMap, c.Rows, rest), data[cascadeOffsetSize:]) {
			t.Fatalf("the cascade is %+v", c)
		}
		if diff, rest, err := CutJSONDiff(data); err == nil && len(diff.Path)+len(diff.Value)+len(rest) >= len(data) {
			t.Fatalf("the change is %+v", diff)
		}
	})
}

// A boundedReader fails the test if its caller allocates a large buffer for bytes that do not come.
type boundedReader struct {
	*bytes.Reader
	t *testing.T
}

func (r *boundedReader) Read(p []byte) (int, error) {
	if len(p) > firstReadBytes && r.Size() < firstReadBytes {
		r.t.Fatalf("a buffer of %d bytes for an input of %d", len(p), r.Size())
	}
	return r.Reader.Read(p)
}
