package page

import "encoding/binary"

// A log file begins with 4 blocks: the file header, the first checkpoint, an unused block and the second
// checkpoint. Log blocks of 512 bytes follow, each with a 12-byte header, records and a 4-byte checksum.
const (
	LogBlock       = 512
	LogHead        = 4 * LogBlock
	LogBlockStart  = 12
	logBlockSum    = 4
	LogBlockEnd    = LogBlock - logBlockSum // where a block's records end
	LogBlockData   = LogBlockEnd - LogBlockStart
	firstOfFlush   = 1 << 31
	numberMask     = 0x3fffffff
	checkpointSum1 = 288
	checkpointSum2 = 292
)

// CheckpointOffsets are the offsets of the two checkpoints in the first log file.
var CheckpointOffsets = [2]int{LogBlock, 3 * LogBlock}

// A Checkpoint is the log position at which recovery starts.
type Checkpoint struct {
	Number uint64
	LSN    uint64
	Offset int64 // position of the LSN in the concatenated log files; stored modulo CheckpointWrap
}

// CheckpointWrap is the size at which a checkpoint's offset wraps. In a larger log, which Percona Server and MariaDB can
// create, only the block's number tells which of the possible offsets is meant.
const CheckpointWrap = 1 << 32

// ParseCheckpoint parses a checkpoint. ok reports whether its checksums are valid.
func ParseCheckpoint(b []byte) (c Checkpoint, ok bool) {
	if len(b) < LogBlock {
		return c, false
	}
	c = Checkpoint{u64(b, 0), u64(b, 8), int64(u32(b, 16))}
	return c, u32(b, checkpointSum1) == Fold(b[:checkpointSum1]) && u32(b, checkpointSum2) == Fold(b[8:checkpointSum2])
}

// A LogBlockHead is the header of a log block.
type LogBlockHead struct {
	Number     uint32
	Flush      bool // the first block of a write
	Length     int  // bytes in use, including the header
	FirstGroup int  // offset of the first record group that starts here; 0: none
	Checkpoint uint32
}

// ParseLogBlock parses a block's header. ok reports whether its checksum is valid.
func ParseLogBlock(b []byte) (h LogBlockHead, ok bool) {
	if len(b) < LogBlock {
		return h, false
	}
	n := u32(b, 0)
	h = LogBlockHead{n &^ firstOfFlush, n&firstOfFlush != 0, u16(b, 4), u16(b, 6), u32(b, 8)}
	return h, h.Length <= LogBlock && LogChecksum(b) == u32(b, LogBlock-logBlockSum)
}

// PutCheckpoint updates an existing checkpoint block to c.
func PutCheckpoint(b []byte, c Checkpoint) {
	binary.BigEndian.PutUint64(b, c.Number)
	binary.BigEndian.PutUint64(b[8:], c.LSN)
	binary.BigEndian.PutUint32(b[16:], uint32(c.Offset))
	binary.BigEndian.PutUint32(b[checkpointSum1:], Fold(b[:checkpointSum1]))
	binary.BigEndian.PutUint32(b[checkpointSum2:], Fold(b[8:checkpointSum2]))
}

// SetLogLength sets the number of bytes in use in a block, including its header.
func SetLogLength(b []byte, n int) { binary.BigEndian.PutUint16(b[4:], uint16(n)) }

// SetFirstGroup sets the offset of the block's first record group, unless it is already set.
func SetFirstGroup(b []byte, at int) {
	if u16(b, 6) == 0 {
		binary.BigEndian.PutUint16(b[6:], uint16(at))
	}
}

// FinishLogBlock sets a block's number, which is derived from its LSN, and its checksum.
func FinishLogBlock(b []byte, lsn, checkpoint uint64, flush bool) {
	n := LogNumber(lsn)
	if flush {
		n |= firstOfFlush
	}
	binary.BigEndian.PutUint32(b, n)
	binary.BigEndian.PutUint32(b[8:], uint32(checkpoint))
	binary.BigEndian.PutUint32(b[LogBlockEnd:], LogChecksum(b))
}

// LogNumber returns the number of the block that contains an LSN. Numbers run from 1 to 2^30.
func LogNumber(lsn uint64) uint32 { return uint32(lsn/LogBlock)&numberMask + 1 }

// LogChecksum computes the checksum in a block's last 4 bytes. Each byte is added once as it is and once shifted by
// its position modulo 25; the top bit is dropped before the last byte. Bytes with the same shift are summed first,
// eight at a time.
func LogChecksum(b []byte) uint32 {
	const every, lanes = 25, 0x00ff00ff00ff00ff
	b = b[:LogBlock-logBlockSum]
	var even0, even1, even2, odd0, odd1, odd2 uint64 // a 16-bit sum for each byte position, in registers
	behind := uint32(0)
	for ; len(b) > every; b = b[every:] {
		w0, w1, w2 := binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[8:]), binary.LittleEndian.Uint64(b[16:])
		even0, even1, even2 = even0+w0&lanes, even1+w1&lanes, even2+w2&lanes
		odd0, odd1, odd2 = odd0+w0>>8&lanes, odd1+w1>>8&lanes, odd2+w2>>8&lanes
		behind += uint32(b[every-1])
	}
	fold := func(sums uint64, place uint) uint32 {
		a, b, c, d := uint32(uint16(sums)), uint32(sums)>>16, uint32(uint16(sums>>32)), uint32(sums>>48)
		return a + b + c + d + (a+b<<2+c<<4+d<<6)<<place
	}
	sum := 1 + behind + behind<<(every-1) + fold(even0, 0) + fold(odd0, 1) + fold(even1, 8) + fold(odd1, 9) + fold(even2, 16) + fold(odd2, 17)
	last := len(b) - 1
	for i, c := range b[:last] {
		sum += uint32(c) + uint32(c)<<i
	}
	return sum&0x7fffffff + uint32(b[last]) + uint32(b[last])<<last
}

var (
	logHeadParts       = []part{{4, "group"}, {8, "begins at LSN"}, {4, "file"}}
	logCheckpointParts = []part{{8, "checkpoint"}, {8, "LSN"}, {4, "at"}, {4, "bytes of the buffer"}, {8, "archived up to"}}
	logBlockParts      = []part{{4, "number (highest bit: written first)"}, {2, "bytes in use"}, {2, "first group of records at"}, {4, "checkpoint"}}
)

// LogNotes annotates the header of a block in a log file.
func LogNotes(b []byte, block int64) []Note {
	switch block {
	case 0:
		return appendParts(nil, b, 0, logHeadParts)
	case 1, 3:
		return appendParts(nil, b, 0, logCheckpointParts)
	}
	return appendParts(nil, b, 0, logBlockParts)
}

// The header of a new log, and the remaining checkpoint fields.
const (
	FirstLSN         = 16*LogBlock + LogBlockStart
	checkpointBuffer = 20
	checkpointOlder  = 24 // the archived LSN; archiving is not used
	checkpointMagic  = 300
	checkpointMark   = 1441231243
	logBufferBytes   = 8 << 20
)

// NewLog initializes the header of the first log file, with checkpoints at an LSN in its first block.
func NewLog(head []byte, lsn uint64) {
	binary.BigEndian.PutUint64(head[4:], lsn-lsn%LogBlock)
	for i, at := range CheckpointOffsets {
		b := head[at : at+LogBlock]
		PutUint32(b[checkpointBuffer:], logBufferBytes)
		binary.BigEndian.PutUint64(b[checkpointOlder:], 1<<64-1)
		PutUint32(b[checkpointMagic:], checkpointMark)
		PutCheckpoint(b, Checkpoint{uint64(i), lsn, LogHead + int64(lsn%LogBlock)})
	}
}
