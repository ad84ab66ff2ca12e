package frm

import (
	"encoding/binary"
	"fmt"

	"github.com/pandabeardb/panda/disk"
)

// A Partition is an entry of a partitioned table's .par file.
type Partition struct {
	File   string // the suffix after #P# in its file names
	Engine string
}

// A .par file consists of 4-byte words whose XOR is zero: the number of words, the checksum, the number of partitions,
// one engine byte per partition, the length of the names, and the names.
const (
	parWord    = 4
	parSum     = 4
	parCount   = 8
	parEngines = 12
)

func parWords(n int) int { return (n + parWord - 1) / parWord * parWord }

func exclusiveOr(data []byte) (sum uint32) {
	for i := 0; i+parWord <= len(data); i += parWord {
		sum ^= binary.LittleEndian.Uint32(data[i:])
	}
	return sum
}

// ParsePartitions reads a .par file.
func ParsePartitions(data []byte) (partitions []Partition, err error) {
	damaged := fmt.Errorf("%w: the list of partitions", ErrDamaged)
	if len(data) < parEngines+parWord || len(data)%parWord != 0 || exclusiveOr(data) != 0 {
		return nil, damaged
	}
	count := int(binary.LittleEndian.Uint32(data[parCount:]))
	names := parEngines + parWords(count) + parWord
	if count > len(data) || names > len(data) {
		return nil, damaged
	}
	r := &reader{data: data[names:]}
	for i := range count {
		partitions = append(partitions, Partition{string(r.until(0)), disk.EngineName(data[parEngines+i])})
	}
	if r.failed {
		return nil, damaged
	}
	return partitions, nil
}

// AppendPartitions appends a .par file, as MySQL 5.5 writes it.
func AppendPartitions(dst []byte, partitions []Partition) []byte {
	var engines, names []byte
	for _, p := range partitions {
		engines = append(engines, disk.EngineNumber(p.Engine))
		names = append(append(names, p.File...), 0)
	}
	start := len(dst)
	dst = u32(u32(u32(dst, 0), 0), len(partitions))
	dst = append(append(dst, engines...), make([]byte, parWords(len(engines))-len(engines))...)
	dst = append(u32(dst, len(names)), names...)
	dst = append(dst, make([]byte, parWords(len(names))-len(names))...)
	file := dst[start:]
	binary.LittleEndian.PutUint32(file, uint32(len(file)/parWord))
	binary.LittleEndian.PutUint32(file[parSum:], exclusiveOr(file))
	return dst
}
