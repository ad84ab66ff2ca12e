package disk

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/diskfs/go-diskfs/partition/gpt"
)

const (
	mib        = 1 << 20
	laterBegin = 64 * mib
	laterSize  = 256 * mib // several times the size of a version, to allow for growth
	dataBegin  = laterBegin + laterSize
	diskMin    = 1 << 30
	growMin    = 64 * mib // growing by less is not worth rewriting the table

	// Names of the partitions. dataName is also the label of the data file system.
	bootName  = "panda"
	laterName = "panda-later"
	dataName  = "panda-data"
	newSuffix = "-new" // marks a partition that has not been formatted yet
)

// extended is the partition type (XBOOTLDR) that systemd-boot searches for versions, in addition to its own partition.
const extended gpt.Type = "BC13C2FF-59E6-4262-A352-B275FD6F7172"

// A table is a disk's partition table, including changes not yet written.
type table struct {
	gpt     *gpt.Table
	sector  uint64
	size    uint64 // disk size in bytes
	changed bool
}

// readTable reads a disk's partition table. A blank disk gives an empty table.
func readTable(disk *os.File, sector int) (*table, error) {
	size, err := disk.Seek(0, io.SeekEnd)
	if err != nil {
		return nil, err
	}
	t := &table{sector: uint64(sector), size: uint64(size)}
	if t.gpt, err = gpt.Read(disk, sector, sector); err == nil && !t.gpt.RecoveredFromBackup {
		return t, nil
	}
	first := make([]byte, mib)
	if _, e := disk.ReadAt(first, 0); e != nil {
		return nil, e
	}
	if len(bytes.Trim(first, "\x00")) == 0 {
		t.gpt = &gpt.Table{}
		return t, nil
	}
	if err == nil {
		if _, data := t.find(dataName); data != nil { // a power failure left the primary table half written, and the kernel reads only that copy
			t.changed = true
			return t, nil
		}
		err = errors.New("its partition table is damaged")
	}
	return nil, fmt.Errorf("%s is in use and has no panda partition, so it is left alone (%w)", disk.Name(), err)
}

// find returns a partition and its number, counted from 1, or nil if there is none.
func (t *table) find(name string) (number int, p *gpt.Partition) {
	for _, p := range t.gpt.Partitions {
		if p.Type != gpt.Unused && strings.TrimSuffix(p.Name, newSuffix) == name {
			return p.Index, p
		}
	}
	return 0, nil
}

// end returns the offset just past the last byte that a partition may use.
func (t *table) end() uint64 { return (t.size - mib) / mib * mib }

// add adds an unformatted partition. It fails if a foreign partition is in the way.
func (t *table) add(name string, kind gpt.Type, begin, end uint64) error {
	if _, p := t.find(name); p != nil || end > t.end() {
		return nil
	}
	number := 1
	for _, p := range t.gpt.Partitions {
		if p.Type != gpt.Unused && p.Start*t.sector < end && (p.End+1)*t.sector > begin {
			return fmt.Errorf("partition %d occupies the place of %s, and is left alone", p.Index, name)
		}
		number = max(number, p.Index+1)
	}
	t.gpt.Partitions = append(t.gpt.Partitions, &gpt.Partition{Index: number, Start: begin / t.sector, End: end/t.sector - 1, Type: kind, Name: name + newSuffix})
	t.changed = true
	return nil
}

// layOut adds the missing partitions, and grows the data partition.
func (t *table) layOut(disk io.ReaderAt) (err error) {
	begin := uint64(mib)
	if _, boot := t.find(bootName); boot != nil {
		begin = dataBegin
		err = t.add(laterName, extended, laterBegin, laterBegin+laterSize)
	}
	err = errors.Join(err, t.add(dataName, gpt.LinuxFilesystem, begin, t.end()))
	_, data := t.find(dataName)
	if data == nil {
		return err
	}
	if fs, err := readExt4(disk, int64(data.Start*t.sector)); err == nil && fs.label == dataName && data.Name != dataName {
		data.Name, t.changed = dataName, true // left by an earlier image or an interrupted boot
	}
	last := t.end()/t.sector - 1
	for _, p := range t.gpt.Partitions {
		if p.Type != gpt.Unused && p.Start > data.Start {
			last = min(last, p.Start-1)
		}
	}
	if last > data.End+growMin/t.sector {
		data.End, t.changed = last, true
	}
	return err
}

// write writes the table to both ends of the disk.
func (t *table) write(disk *os.File) error {
	for _, p := range t.gpt.Partitions {
		p.Size = (p.End - p.Start + 1) * t.sector
	}
	// Build a new table, because a table that was read from the disk records the disk's old size.
	t.gpt = &gpt.Table{LogicalSectorSize: int(t.sector), PhysicalSectorSize: int(t.sector), GUID: t.gpt.GUID, ProtectiveMBR: true, Partitions: t.gpt.Partitions}
	t.changed = false
	return errors.Join(t.gpt.Write(disk, int64(t.size)), disk.Sync())
}

// ext4 holds fields of an ext4 superblock.
type ext4 struct {
	label string
	size  uint64
}

func readExt4(disk io.ReaderAt, at int64) (fs ext4, err error) {
	const block, magicAt, labelAt, highAt = 1024, 0x38, 0x78, 0x150
	b := make([]byte, block)
	if _, err := disk.ReadAt(b, at+block); err != nil {
		return fs, err
	}
	if binary.LittleEndian.Uint16(b[magicAt:]) != 0xef53 {
		return fs, errors.New("no ext4 file system found")
	}
	fs.label = strings.TrimRight(string(b[labelAt:labelAt+16]), "\x00")
	blocks := uint64(binary.LittleEndian.Uint32(b[4:])) | uint64(binary.LittleEndian.Uint32(b[highAt:]))<<32
	fs.size = blocks << (10 + min(binary.LittleEndian.Uint32(b[0x18:]), 6))
	return fs, nil
}
