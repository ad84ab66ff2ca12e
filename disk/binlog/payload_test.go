package binlog

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/klauspost/compress/zstd"
)

func TestPayload(t *testing.T) {
	events := AppendXID(AppendQuery(nil, Header{}, &Query{Text: []byte("BEGIN")}), Header{}, 7)
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1))
	if err != nil {
		t.Fatal(err)
	}
	var p PayloadReader
	read := func(body []byte) (all []byte, err error) {
		event := slices.Concat(appendHeader(nil, Header{}, PayloadEvent), []byte{payloadMethod, 1, methodZstd, payloadSize, 1, byte(len(body)), payloadEnd}, body)
		err = p.Read(event, func(event []byte) error { all = append(all, event...); return nil })
		return all, err
	}
	body := encoder.EncodeAll(events, nil)
	for size := 5; size < len(body); size++ {
		if _, err := read(body[:size]); !errors.Is(err, ErrCorrupt) {
			t.Errorf("%d of %d bytes: %v", size, len(body), err)
		}
	}
	if got, err := read(body); err != nil || !bytes.Equal(got, events) {
		t.Errorf("got %x, %v", got, err)
	}
}
