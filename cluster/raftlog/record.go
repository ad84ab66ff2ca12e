package raftlog

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"time"
)

const (
	kindHeader = 1 + iota
	kindEntry
	kindEnd

	recordHeadSize = 4 + 4 + 1
	entryHeadSize  = 8 + 8 + 1
	headerHeadSize = len(headerMagic) + 4*8
	endHeadSize    = len(endMagic) + 8

	headerMagic = "pandarl1"
	endMagic    = "bEnd"
)

var (
	le         = binary.LittleEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// beginRecord appends a record header. After the payload has been appended, sealRecord completes the header.
func beginRecord(dst []byte, kind byte) []byte { return append(dst, 0, 0, 0, 0, 0, 0, 0, 0, kind) }

func sealRecord(record []byte, seed uint32) {
	le.PutUint32(record[4:], uint32(len(record)-recordHeadSize))
	le.PutUint32(record, crc32.Update(seed, castagnoli, record[4:]))
}

// parseRecord returns the record at the start of src. `size` is 0 if there is no intact record.
func parseRecord(src []byte, seed uint32) (kind byte, payload []byte, size int) {
	if len(src) < recordHeadSize || src[8] == 0 || int64(le.Uint32(src[4:])) > int64(len(src)-recordHeadSize) {
		return 0, nil, 0
	}
	size = recordHeadSize + int(le.Uint32(src[4:]))
	if le.Uint32(src) != crc32.Update(seed, castagnoli, src[4:size]) {
		return 0, nil, 0
	}
	return src[8], src[recordHeadSize:size:size], size
}

func appendEntry(dst []byte, e Entry, seed uint32) []byte {
	start := len(dst)
	dst = le.AppendUint64(le.AppendUint64(beginRecord(dst, kindEntry), e.Index), e.Term)
	dst = append(append(dst, e.Type), e.Data...)
	sealRecord(dst[start:], seed)
	return dst
}

func parseEntry(src []byte, seed uint32) (e Entry, size int) {
	kind, payload, size := parseRecord(src, seed)
	if kind != kindEntry || len(payload) < entryHeadSize {
		return e, 0
	}
	return Entry{Index: le.Uint64(payload), Term: le.Uint64(payload[8:]), Type: payload[16], Data: payload[entryHeadSize:]}, size
}

func appendEnd(dst []byte, number uint64, state []byte, seed uint32) []byte {
	start := len(dst)
	dst = append(le.AppendUint64(append(beginRecord(dst, kindEnd), endMagic...), number), state...)
	sealRecord(dst[start:], seed)
	return dst
}

func parseEnd(src []byte, seed uint32) (number uint64, state []byte, size int) {
	kind, payload, size := parseRecord(src, seed)
	if kind != kindEnd || len(payload) < endHeadSize {
		return 0, nil, 0
	}
	return le.Uint64(payload[len(endMagic):]), payload[endHeadSize:], size
}

// holdsBatchAfter reports whether src contains, at any offset, the end record of a batch whose number is higher than
// the given one.
func holdsBatchAfter(src []byte, number uint64, seed uint32) bool {
	for at := recordHeadSize; at < len(src); at++ {
		skip := bytes.Index(src[at:], []byte(endMagic))
		if skip < 0 {
			break
		}
		at += skip
		if found, _, size := parseEnd(src[at-recordHeadSize:], seed); size > 0 && found > number {
			return true
		}
	}
	return false
}

// A header is the first record of a segment.
type header struct {
	owner   uint64
	oldest  uint64 // segments with a lower sequence number are obsolete
	first   uint64 // index of the segment's first entry
	created time.Time
	terms   terms
}

func appendHeader(dst []byte, h header) []byte {
	start := len(dst)
	dst = append(beginRecord(dst, kindHeader), headerMagic...)
	for _, n := range [...]uint64{h.owner, h.oldest, h.first, uint64(h.created.UnixMilli())} {
		dst = le.AppendUint64(dst, n)
	}
	for _, p := range h.terms {
		dst = le.AppendUint64(le.AppendUint64(dst, p.Index), p.Term)
	}
	sealRecord(dst[start:], 0)
	return dst
}

func parseHeader(src []byte) (h header, size int) {
	kind, payload, size := parseRecord(src, 0)
	if kind != kindHeader || len(payload) < headerHeadSize+16 {
		return h, 0
	}
	fields := payload[len(headerMagic):]
	h = header{owner: le.Uint64(fields), oldest: le.Uint64(fields[8:]), first: le.Uint64(fields[16:]), created: time.UnixMilli(int64(le.Uint64(fields[24:])))}
	for rest := payload[headerHeadSize:]; len(rest) >= 16; rest = rest[16:] {
		h.terms = append(h.terms, Position{le.Uint64(rest), le.Uint64(rest[8:])})
	}
	return h, size
}
