package consensus

import (
	"encoding/binary"

	pb "go.etcd.io/raft/v3/raftpb"
)

func appendNumbers(dst []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		dst = binary.AppendUvarint(dst, n)
	}
	return dst
}

func appendBytes(dst, b []byte) []byte { return append(appendNumbers(dst, uint64(len(b))), b...) }

func boolNumber(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}

// appendConfig encodes a configuration. Groups never demote a voter, and they always leave joint consensus explicitly.
func appendConfig(dst []byte, c *pb.ConfState) []byte {
	for _, ids := range [...][]uint64{c.GetVoters(), c.GetVotersOutgoing(), c.GetLearners()} {
		dst = appendNumbers(appendNumbers(dst, uint64(len(ids))), ids...)
	}
	return dst
}

// A decoder reads what the append functions wrote. After malformed input it returns zeros and sets `bad`.
type decoder struct {
	rest []byte
	bad  bool
}

func (d *decoder) number() uint64 {
	n, size := binary.Uvarint(d.rest)
	if size <= 0 {
		d.rest, d.bad = nil, true
		return 0
	}
	d.rest = d.rest[size:]
	return n
}

func (d *decoder) numbers(targets ...*uint64) {
	for _, target := range targets {
		*target = d.number()
	}
}

// count reads the length of a list whose elements take at least `size` bytes each.
func (d *decoder) count(size int) int {
	n := d.number()
	if n > uint64(len(d.rest)/size) {
		d.rest, d.bad = nil, true
		return 0
	}
	return int(n)
}

func (d *decoder) bytes() []byte {
	n := d.count(1)
	if n == 0 {
		return nil
	}
	b := d.rest[:n:n]
	d.rest = d.rest[n:]
	return b
}

func (d *decoder) config() *pb.ConfState {
	c := &pb.ConfState{AutoLeave: new(false)}
	for _, ids := range [...]*[]uint64{&c.Voters, &c.VotersOutgoing, &c.Learners} {
		for range d.count(1) {
			*ids = append(*ids, d.number())
		}
	}
	return c
}
