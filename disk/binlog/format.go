package binlog

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"strings"
)

const (
	formatVersion     = 4
	serverVersionSize = 50
	createdOffset     = HeaderSize + 2 + serverVersionSize
	checksumSize      = 4
	checksumCRC32     = 1 // BINLOG_CHECKSUM_ALG_CRC32
)

// postHeaderSizes holds the post-header size of each of 5.5's event types, from type 1 on.
var postHeaderSizes = [...]byte{56, 13, 0, 8, 0, 18, 0, 4, 4, 4, 4, 18, 0, 0, 84, 0, 4, 26, 8, 0, 0, 0, 8, 8, 8, 2, 0}

// newerPostHeaderSizes holds those of 8.4, which has 0 for the types that it no longer knows.
var newerPostHeaderSizes = [...]byte{0, 13, 0, 8, 0, 0, 0, 0, 4, 0, 4, 0, 0, 0, 99, 0, 4, 26, 8, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 10, 10, 10,
	42, 42, 0, 18, 52, 0, 10, 40, 0, 0}

// A Format is a format description, the first event of every file.
type Format struct {
	ServerVersion string
	Created       uint32 // non-zero in the first file after a server start, to signal that temporary tables are gone
	Origin        Origin
	Checksum      bool // the following events end in a CRC-32
}

// AppendFormat appends 5.5's format description.
func AppendFormat(dst []byte, h Header, serverVersion string, created uint32) []byte {
	var version [serverVersionSize]byte
	copy(version[:serverVersionSize-1], serverVersion)
	start := len(dst)
	dst = append(append16(appendHeader(dst, h, FormatEvent), formatVersion), version[:]...)
	dst = append(append32(dst, created), HeaderSize)
	return endEvent(append(dst, postHeaderSizes[:]...), start)
}

// AppendNewerFormat appends 8.4's format description as the first event of a file. The event itself always has a
// checksum, which is computed without FlagInUse.
func AppendNewerFormat(dst []byte, h Header, serverVersion string, created uint32, checksum bool) []byte {
	event, algorithm := AppendFormat(nil, h, serverVersion, created), byte(0)
	if checksum {
		algorithm = checksumCRC32
	}
	event = append(append(event[:len(event)-len(postHeaderSizes)], newerPostHeaderSizes[:]...), algorithm)
	SetEnd(event, uint32(len(Magic)+len(event)+checksumSize))
	SetFlags(event, h.Flags&^FlagInUse)
	event = AddChecksum(event)
	SetFlags(event, h.Flags)
	return append(dst, event...)
}

// IsIntact reports whether an event has the right checksum, or needs none.
func (f Format) IsIntact(event []byte) bool {
	end := len(event) - checksumSize
	return !f.Checksum || end >= HeaderSize && crc32.ChecksumIEEE(event[:end]) == binary.LittleEndian.Uint32(event[end:])
}

// Trim returns an event without its checksum, for parsing. Unlike StripChecksum, it neither verifies nor modifies the
// event.
func (f Format) Trim(event []byte) []byte {
	if !f.Checksum || len(event) < HeaderSize+checksumSize || TypeOfEvent(event) == FormatEvent {
		return event
	}
	return event[:len(event)-checksumSize]
}

// ClearCreated clears the creation time of a format description, so that a slave keeps its temporary tables.
func ClearCreated(event []byte) { clear(event[createdOffset : createdOffset+4]) }

// ParseFormat reads a format description. It returns an error if this package would misread events of that format.
func ParseFormat(event []byte) (Format, error) {
	d := decodeBody(event)
	version := d.uint16()
	name, padding, _ := bytes.Cut(d.bytes(serverVersionSize), []byte{0})
	f := Format{ServerVersion: string(name), Origin: parseOrigin(padding), Created: d.uint32()}
	headerSize := d.uint8()
	if describesChecksum(f.ServerVersion) {
		sizes := d.bytes(len(d.rest) - 1 - checksumSize)
		f.Checksum = d.uint8() == checksumCRC32
		d.rest = sizes
	}
	if err := d.err(FormatEvent); err != nil {
		return f, err
	}
	if version != formatVersion || headerSize != HeaderSize {
		return f, fmt.Errorf("%w: binary log version %d with headers of %d bytes is not supported", ErrCorrupt, version, headerSize)
	}
	for _, t := range []EventType{QueryEvent, RotateEvent, ExecuteLoadEvent, TableMapEvent, WriteRowsEvent} {
		if int(t) <= len(d.rest) && d.rest[t-1] != postHeaderSizes[t-1] && d.rest[t-1] != newerPostHeaderSizes[t-1] {
			return f, fmt.Errorf("%w: the %s events of server %s are not supported", ErrCorrupt, t, f.ServerVersion)
		}
	}
	return f, nil
}

// describesChecksum reports whether a server's format descriptions end in a checksum algorithm and a checksum.
func describesChecksum(serverVersion string) bool {
	var major, minor, patch int
	fmt.Sscanf(serverVersion, "%d.%d.%d", &major, &minor, &patch)
	version := major*10000 + minor*100 + patch
	return version >= 50601 || version >= 50300 && strings.Contains(serverVersion, "MariaDB")
}

// StripChecksum verifies an event's checksum and removes it in place, so that the event looks like one from a log
// without checksums. For a format description event, f must be the Format parsed from that event.
func (f Format) StripChecksum(event []byte) ([]byte, error) {
	if !f.Checksum {
		return event, nil
	}
	end := len(event) - checksumSize
	if end < HeaderSize {
		return nil, fmt.Errorf("%w: it has no checksum", ErrCorrupt)
	}
	if EventType(event[typeOffset]) == FormatEvent { // a master changes this event's fields when it sends the event
		event[end-1] = 0
		return event, nil
	}
	if !f.IsIntact(event) {
		return nil, fmt.Errorf("%w: its checksum is wrong", ErrCorrupt)
	}
	SetSize(event[:end])
	return event[:end], nil
}
