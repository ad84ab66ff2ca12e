package backup

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/pandabeardb/panda/slab/effects/record"
)

// The kinds of frames, on connections and in key files.
const (
	frameMessage = 'J' // JSON
	frameError   = 'E' // text; the last frame of a connection
	frameScan    = 'S' // records of a scan
	frameChanges = 'C' // the records of one group
	frameGroup   = 'T' // the time at which a group was closed, in nanoseconds since 1970, followed by the group's records
	frameData    = 'D' // the next bytes of the tables' files, or of the binary log
	frameItems   = 'I' // items to restore: records in which containers are encoded as Redis DUMP payloads
)

const frameHeaderBytes = 5

var errProtocol = errors.New("unexpected data on the backup connection")

func writeFrame(w io.Writer, kind byte, payload []byte) error {
	if len(payload) > math.MaxUint32 {
		return errors.New("one group of changes exceeds 4 GB")
	}
	if _, err := w.Write(binary.LittleEndian.AppendUint32([]byte{kind}, uint32(len(payload)))); err != nil {
		return err
	}
	_, err := w.Write(payload)
	return err
}

func writeMessage(w io.Writer, message any) error {
	text, err := json.Marshal(message)
	if err != nil {
		return err
	}
	return writeFrame(w, frameMessage, text)
}

type frameReader struct {
	in      *bufio.Reader
	payload bytes.Buffer // grows as data arrives, so that the length in a header need not be trusted
}

func newFrameReader(r io.Reader) *frameReader {
	return &frameReader{in: bufio.NewReaderSize(r, 64<<10)}
}

// next returns a frame, which is valid until the next call. An error frame is returned as an error.
func (r *frameReader) next() (kind byte, payload []byte, err error) {
	var header [frameHeaderBytes]byte
	if _, err := io.ReadFull(r.in, header[:]); err != nil {
		return 0, nil, err
	}
	r.payload.Reset()
	if _, err := io.CopyN(&r.payload, r.in, int64(binary.LittleEndian.Uint32(header[1:]))); err == io.EOF {
		return 0, nil, io.ErrUnexpectedEOF
	} else if err != nil {
		return 0, nil, err
	}
	if header[0] == frameError {
		return 0, nil, errors.New(r.payload.String())
	}
	return header[0], r.payload.Bytes(), nil
}

func (r *frameReader) readMessage(message any) error {
	kind, payload, err := r.next()
	if err != nil {
		return err
	}
	if kind != frameMessage {
		return errProtocol
	}
	return json.Unmarshal(payload, message)
}

// eachRecord checks each record, and passes the record and its bytes to `visit`.
func eachRecord(records []byte, visit func(r *record.Record, encoded []byte) error) error {
	var r record.Record
	for len(records) > 0 {
		var n int
		var err error
		if r, n, err = record.Parse(records); err != nil {
			return err
		} else if n == 0 {
			return fmt.Errorf("%w: it is cut short", record.ErrDamaged)
		}
		if err := visit(&r, records[:n]); err != nil {
			return err
		}
		records = records[n:]
	}
	return nil
}
