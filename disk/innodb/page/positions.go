package page

import (
	"bytes"
	"encoding/binary"
)

// A PositionField is the offset of a binary log position in the transaction system page:
//
//	0    4  magic (TRX_SYS_MYSQL_LOG_MAGIC_N)
//	4    8  byte offset in the log file
//	12 512  the file's name, ended by NUL
//
// Three panda-specific words follow MasterPosition, in space that InnoDB does not use: the applier's mark, a copy of
// the page's transaction ID, and a replica's log index plus one. Every server raises the transaction ID, so the positions
// are stale if the copy differs from that ID.
type PositionField int

const (
	BinlogPosition PositionField = DataOffset + Size - 1000 // TRX_SYS_MYSQL_LOG_INFO
	MasterPosition PositionField = DataOffset + Size - 2000 // TRX_SYS_MYSQL_MASTER_LOG_INFO

	// PositionNameMax is the longest file name that a position can hold.
	PositionNameMax = 511

	positionMagic   = 873422344
	positionNameAt  = 4 + 8
	positionSize    = positionNameAt + PositionNameMax + 1
	applierMarkAt   = int(MasterPosition) + positionSize
	positionStampAt = applierMarkAt + 8
	replicaIndexAt  = positionStampAt + 8
)

// LoadPositions makes the positions in a draft of the transaction system page valid, with the words that accompany them.
func (d *Draft) LoadPositions() { d.Load(int(MasterPosition), int(BinlogPosition)+positionSize) }

func positionsAreCurrent(p []byte) bool {
	return u64(p, positionStampAt) != 0 && u64(p, positionStampAt) == NextTransaction(p)
}

// Position returns a stored position. The name is empty if there is none, or if it is stale.
func Position(p []byte, at PositionField) (name string, offset uint64) {
	if !positionsAreCurrent(p) || u32(p, int(at)) != positionMagic {
		return "", 0
	}
	text, _, _ := bytes.Cut(p[at+positionNameAt:at+positionSize], []byte{0})
	return string(text), u64(p, int(at)+4)
}

// SetPosition stores a position, or clears it if the name is empty. It discards stale positions.
func SetPosition(p []byte, at PositionField, name string, offset uint64) {
	if !positionsAreCurrent(p) {
		clear(p[BinlogPosition : BinlogPosition+positionSize])
		clear(p[MasterPosition : replicaIndexAt+8])
		binary.BigEndian.PutUint64(p[positionStampAt:], NextTransaction(p))
	}
	field := p[at : at+positionSize]
	clear(field)
	if name != "" {
		binary.BigEndian.PutUint32(field, positionMagic)
		binary.BigEndian.PutUint64(field[4:], offset)
		copy(field[positionNameAt:positionSize-1], name)
	}
}

// ApplierMark returns the word that was stored with MasterPosition, or 0 if the position is stale.
func ApplierMark(p []byte) uint64 {
	if !positionsAreCurrent(p) {
		return 0
	}
	return u64(p, applierMarkAt)
}

// SetApplierMark stores a word with MasterPosition, which must have been set first.
func SetApplierMark(p []byte, mark uint64) { binary.BigEndian.PutUint64(p[applierMarkAt:], mark) }

// AdvanceNextTransaction is SetNextTransaction for a server that maintains the positions. Positions that were current
// stay current.
func AdvanceNextTransaction(p []byte, n uint64) {
	if positionsAreCurrent(p) {
		binary.BigEndian.PutUint64(p[positionStampAt:], n)
	}
	SetNextTransaction(p, n)
}

// ReplicaIndex returns the log index that was stored with BinlogPosition. ok is false if there is none, or if it is stale.
func ReplicaIndex(p []byte) (index uint64, ok bool) {
	if !positionsAreCurrent(p) || u64(p, replicaIndexAt) == 0 {
		return 0, false
	}
	return u64(p, replicaIndexAt) - 1, true
}

// SetReplicaIndex stores a log index with BinlogPosition, which must have been set first.
func SetReplicaIndex(p []byte, index uint64) { binary.BigEndian.PutUint64(p[replicaIndexAt:], index+1) }
