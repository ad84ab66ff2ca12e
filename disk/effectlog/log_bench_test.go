package effectlog

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// typical returns a set record with a 16-byte key and a 64-byte value.
func typical() record.Record {
	return record.Record{Kind: record.KindSet, Stamp: 77<<14 | 5, ExpiryMS: 1_800_000_000_000, Flags: 1,
		Key: []byte("key:000000000001"), Value: make([]byte, 64)}
}

// onDisk returns a folder in TMPDIR, which should be on a real disk.
func onDisk(b *testing.B) dio.FS {
	disk, err := dio.Folder(b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	return disk
}

// BenchmarkSync models fsync=always: it syncs each group, for several group sizes.
func BenchmarkSync(b *testing.B) {
	for _, overwrite := range []bool{false, true} {
		for _, records := range []int{1, 30, 500} {
			b.Run(fmt.Sprintf("overwrite=%v/records=%d", overwrite, records), func(b *testing.B) {
				w, err := NewWriter(onDisk(b), ".", &Tail{}, Options{SegmentBytes: 8 << 20, Overwrite: overwrite})
				if err != nil {
					b.Fatal(err)
				}
				defer w.Close()
				r := typical()
				one := record.Chunk{Records: records}
				for range records {
					one.Pieces = append(one.Pieces, record.Append(nil, &r))
				}
				var took []time.Duration
				group := Group(0)
				for b.Loop() {
					group++
					begun := time.Now()
					if err := errors.Join(w.Write(group, []record.Chunk{one}), w.Sync()); err != nil {
						b.Fatal(err)
					}
					took = append(took, time.Since(begun))
				}
				slices.Sort(took)
				b.ReportMetric(float64(took[len(took)/2].Microseconds()), "p50-µs")
				b.ReportMetric(float64(took[len(took)*99/100].Microseconds()), "p99-µs")
				b.ReportMetric(float64(took[len(took)-1].Microseconds()), "max-µs")
			})
		}
	}
}

// BenchmarkWrite models fsync=no: it writes as fast as the disk allows.
func BenchmarkWrite(b *testing.B) {
	w, err := NewWriter(onDisk(b), ".", &Tail{}, Options{})
	if err != nil {
		b.Fatal(err)
	}
	defer w.Close()
	c := largeChunk(1 << 18)
	b.SetBytes(c.Size())
	b.ReportAllocs()
	group := Group(0)
	for b.Loop() {
		group++
		if err := w.Write(group, []record.Chunk{c}); err != nil {
			b.Fatal(err)
		}
		if group%1024 == 0 {
			if err := w.Forget(group - 1024); err != nil {
				b.Fatal(err)
			}
		}
	}
}

// largeChunk returns about `size` bytes of typical records.
func largeChunk(size int) record.Chunk {
	r := typical()
	var c record.Chunk
	var all []byte
	for ; len(all) < size; c.Records++ {
		all = record.Append(all, &r)
	}
	c.Pieces = [][]byte{all}
	return c
}

// BenchmarkRead reads, verifies and decodes every record.
func BenchmarkRead(b *testing.B) {
	disk := onDisk(b)
	w, err := NewWriter(disk, ".", &Tail{}, Options{})
	if err != nil {
		b.Fatal(err)
	}
	c := largeChunk(1 << 18)
	for group := Group(1); group <= 4096; group++ { // 1 GiB
		if err := w.Write(group, []record.Chunk{c}); err != nil {
			b.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		b.Fatal(err)
	}
	for _, decode := range []bool{false, true} {
		b.Run(fmt.Sprintf("decode=%v", decode), func(b *testing.B) {
			b.SetBytes(4096 * c.Size())
			records := 0
			for b.Loop() {
				_, err := Read(disk, ".", ReadOptions{}, func(batch *Batch) error {
					records += batch.Count
					for rest := batch.Records; decode && len(rest) > 0; {
						_, n := record.ParseChecked(rest)
						rest = rest[n:]
					}
					return nil
				})
				if err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(records)/b.Elapsed().Seconds()/1e6, "Mrecords/s")
		})
	}
}
