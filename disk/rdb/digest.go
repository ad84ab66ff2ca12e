package rdb

import (
	"crypto/sha1"
	"encoding/binary"
	"math"
	"strconv"

	"github.com/pandabeardb/panda/slab/object"
)

// Sum is Redis's digest of a value or of the whole keyspace. Two servers with the same data have the same digest.
type Sum [sha1.Size]byte

// add combines b into the digest so that the order of the parts does not matter.
func (s *Sum) add(b []byte) {
	for i, x := range sha1.Sum(b) {
		s[i] ^= x
	}
}

// mix combines b into the digest so that the order of the parts matters.
func (s *Sum) mix(b []byte) {
	s.add(b)
	*s = sha1.Sum(s[:])
}

// number encodes n as 32 bits in network byte order, as Redis does.
func number(n int) []byte { return binary.BigEndian.AppendUint32(nil, uint32(n)) }

// A ScoreFormat appends a score in the form that the digest uses, which depends on the Redis version.
type ScoreFormat func(dst []byte, score float64) []byte

// SumOf returns the result of DEBUG DIGEST-VALUE for a key.
func SumOf(v *object.View, format ScoreFormat) (s Sum, err error) {
	err = s.value(v, format)
	return s, err
}

func (s *Sum) value(v *object.View, format ScoreFormat) error {
	kind := int(v.Type)
	if v.Type == object.TypeStream {
		kind = 6 // type 5 is a module value
	}
	s.mix(number(kind))
	switch v.Type {
	case object.TypeString:
		b, err := v.ReadString(nil)
		if err != nil {
			return err
		}
		s.mix(b)
	case object.TypeList:
		for e := v.List().Range(0, v.List().Len(), false); e.Next(); {
			s.mix(e.Key())
		}
	case object.TypeSet:
		for e := v.Set().All(); e.Next(); {
			s.add(e.Key())
		}
	case object.TypeSortedSet:
		for e := v.SortedSet().All(); e.Next(); {
			s.pair(e.Key(), format(nil, e.Score()))
		}
	case object.TypeHash:
		for e := v.Hash().All(); e.Next(); {
			s.field(e.Key(), e.Value(), v.Hash().ExpiresAtMS(e.Key()) != 0)
		}
	case object.TypeStream:
		s.stream(v.Stream())
	}
	if v.ExpiresAtMS != 0 {
		s.add([]byte("!!expire!!"))
	}
	return nil
}

func (s *Sum) pair(a, b []byte) { s.field(a, b, false) }

func (s *Sum) field(a, b []byte, expires bool) {
	var one Sum
	one.mix(a)
	one.mix(b)
	if expires {
		one.add([]byte("!!hexpire!!"))
	}
	s.add(one[:])
}

func (s *Sum) stream(x *object.Stream) {
	for e := x.Range(0, x.Len(), false); e.Next(); {
		id := strconv.AppendUint(nil, e.ID().MS, 10)
		s.mix(strconv.AppendUint(append(id, '.'), e.ID().Seq, 10))
		fields := e.Fields()
		for b, ok := fields.Next(); ok; b, ok = fields.Next() {
			s.mix(b)
		}
	}
}

// AppendScore70 is the ScoreFormat of Redis 7.0, which uses C's %.17g.
func AppendScore70(dst []byte, v float64) []byte {
	switch {
	case math.IsInf(v, 1):
		return append(dst, "inf"...)
	case math.IsInf(v, -1):
		return append(dst, "-inf"...)
	}
	return strconv.AppendFloat(dst, v, 'g', 17, 64)
}

// Sum returns the result of DEBUG DIGEST. The caller must have locked all keys.
func (k *Keyspace) Sum(nowMS int64, format ScoreFormat) (all Sum, err error) {
	databases := map[uint16]*Sum{}
	last := uint16(0)
	for w := object.NewWalker(k.Store, k.Objects); err == nil && !w.Next(nowMS, walkBuckets, true, func(v *object.View) bool {
		var one Sum
		one.mix(v.Name)
		if err = one.value(v, format); err != nil {
			return false
		}
		if databases[v.DB] == nil {
			databases[v.DB] = new(Sum)
		}
		databases[v.DB].add(one[:])
		last = max(last, v.DB)
		return true
	}); {
	}
	for db := 0; db <= int(last); db++ {
		if sum := databases[uint16(db)]; sum != nil {
			all.mix(number(db))
			for i := range all {
				all[i] ^= sum[i]
			}
		}
	}
	return all, err
}
