package effectlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// reseal recomputes the checksum of a segment header.
func reseal(block []byte) {
	binary.LittleEndian.PutUint32(block[8:], crc32.Checksum(block[12:dio.BlockSize], castagnoli))
}

// FuzzRead checks that Read terminates on any corrupted segment and visits only valid records, and that the tail it
// finds can be repaired and extended.
func FuzzRead(f *testing.F) {
	disk := diotest.New()
	w, err := NewWriter(disk, ".", &Tail{}, small)
	if err != nil {
		f.Fatal(err)
	}
	writeGroups(w, 1, 6)
	w.Sync()
	kept := diotest.Tears(0)[2]
	f.Add([]byte{}, uint16(0), true)
	f.Add([]byte{0, 1, 0xff, 3, 0, 1}, uint16(9000), false)
	f.Fuzz(func(t *testing.T, changes []byte, size uint16, resealed bool) {
		after := disk.Crash(kept)
		file, err := after.Open("0000000000000001.log", 0)
		must(t, err)
		if size > 0 {
			must(t, file.Truncate(int64(size)))
		}
		b := readFile(t, after, "0000000000000001.log")
		for ; len(changes) >= 3; changes = changes[3:] {
			if at := int(changes[0])<<8 | int(changes[1]); at < len(b) {
				b[at] = changes[2]
			}
		}
		if resealed {
			resealAll(b)
		}
		must(t, second(file.WriteAt(b, 0)))
		for _, options := range []ReadOptions{{}, {Salvage: func(*DamageError) {}}} {
			tail, err := Read(after, ".", options, func(batch *Batch) error { return wholeRecords(batch) })
			var damage *DamageError
			if err != nil {
				if !errors.As(err, &damage) {
					t.Fatal(err)
				}
				continue
			}
			if options.Salvage == nil && tail.Group < 1<<60 {
				must(t, prolongsAnything(after.Crash(kept), tail))
			}
		}
	})
}

// resealAll recomputes the checksums of all frame headers.
func resealAll(b []byte) {
	if len(b) >= dio.BlockSize {
		reseal(b)
	}
	for at := dio.BlockSize; at+frameHead <= len(b); at += dio.BlockSize {
		if head := b[at : at+frameHead]; bytes.HasPrefix(head, []byte("PNDFRAM1")) {
			binary.LittleEndian.PutUint32(head[8:], crc32.Checksum(head[12:], castagnoli))
		}
	}
}

func wholeRecords(b *Batch) error {
	rest, n := b.Records, 0
	for ; len(rest) > 0; n++ {
		_, size, err := record.Parse(rest)
		if err != nil {
			return err
		}
		rest = rest[size:]
	}
	if n != b.Count {
		return ErrFrame
	}
	return nil
}

func prolongsAnything(disk *diotest.FS, tail *Tail) error {
	if err := Repair(disk, ".", tail); err != nil {
		return err
	}
	w, err := NewWriter(disk, ".", tail, small)
	if err != nil {
		return err
	}
	if err := errors.Join(writeGroups(w, tail.Group+1, tail.Group+2), w.Close()); err != nil {
		return err
	}
	end, err := Read(disk, ".", ReadOptions{}, wholeRecords)
	last := tail.Group + 2
	for len(chunksOf(last)) == 0 { // a group without effects leaves no trace
		last--
	}
	if err == nil && end.Group != max(last, tail.Group) {
		err = ErrGap
	}
	return err
}
