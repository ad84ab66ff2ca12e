package spill

import (
	"bufio"
	"encoding/binary"
	"hash/maphash"
	"io"
	"os"
)

// A Set remembers byte strings by 128-bit hashes, first in a map and then in a hash table in a temporary file.
type Set struct {
	space  Space
	seeds  [2]maphash.Seed
	recent map[fingerprint]struct{} // the first members, while they fit
	file   *os.File                 // 1<<bits buckets, selected by the leading bits of a fingerprint
	bits   int
	bucket [setBucketBytes]byte
}

// A fingerprint is the hash of a member. Its second word is always odd, so a zero marks the end of a bucket's members.
type fingerprint [2]uint64

const (
	fingerprintBytes = 16
	setBucketBytes   = 128 * fingerprintBytes
	setMapEntryBytes = 48
)

// NewSet returns an empty Set.
func NewSet(space Space) *Set {
	return &Set{space: space, seeds: [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}, recent: map[fingerprint]struct{}{}}
}

// Add adds a member, and reports whether it is new. Members of different kinds are never equal.
func (s *Set) Add(kind int, member []byte) (added bool, err error) {
	p := fingerprint{maphash.Bytes(s.seeds[0], member), (maphash.Bytes(s.seeds[1], member)+uint64(kind))<<1 | 1}
	if _, known := s.recent[p]; known {
		return false, nil
	}
	if len(s.recent)*setMapEntryBytes < s.space.Memory {
		s.recent[p] = struct{}{}
		return true, nil
	}
	if added, err = s.addToFile(p); err != nil {
		err = toMySQLError(s.space.Dir, err)
	}
	return added, err
}

func fingerprintAt(b []byte) fingerprint {
	return fingerprint{binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[8:])}
}

func (s *Set) addToFile(p fingerprint) (added bool, err error) {
	if s.file == nil {
		if s.file, err = s.space.createFile(); err != nil {
			return false, err
		}
		err = s.file.Truncate(setBucketBytes)
	}
	for ; err == nil; err = s.double() {
		offset := int64(p[0]>>(64-s.bits)) * setBucketBytes
		if _, err = s.file.ReadAt(s.bucket[:], offset); err != nil {
			break
		}
		for at := 0; at < setBucketBytes; at += fingerprintBytes {
			switch slot := s.bucket[at : at+fingerprintBytes]; fingerprintAt(slot) {
			case p:
				return false, nil
			case fingerprint{}:
				binary.LittleEndian.PutUint64(slot, p[0])
				binary.LittleEndian.PutUint64(slot[8:], p[1])
				_, err = s.file.WriteAt(slot, offset+int64(at))
				return true, err
			}
		}
	}
	return false, err
}

// The method `double` splits every bucket by the next bit, in one sequential pass.
func (s *Set) double() error {
	larger, err := s.space.createFile()
	if err != nil {
		return err
	}
	old := s.file
	defer old.Close()
	in, out := bufio.NewReaderSize(io.NewSectionReader(old, 0, setBucketBytes<<s.bits), fileBufferBytes), bufio.NewWriterSize(larger, fileBufferBytes)
	s.file, s.bits = larger, s.bits+1
	for range 1 << (s.bits - 1) {
		if _, err = io.ReadFull(in, s.bucket[:]); err != nil {
			return err
		}
		var halves [2 * setBucketBytes]byte
		ends := [2]int{0, setBucketBytes}
		for rest := s.bucket[:]; len(rest) > 0 && fingerprintAt(rest)[1] != 0; rest = rest[fingerprintBytes:] {
			half := fingerprintAt(rest)[0] >> (64 - s.bits) & 1
			ends[half] += copy(halves[ends[half]:], rest[:fingerprintBytes])
		}
		out.Write(halves[:]) // Flush reports an error
	}
	return out.Flush()
}

// Close releases the file. s may be nil.
func (s *Set) Close() {
	if s != nil && s.file != nil {
		s.file.Close()
	}
}
