package lua

import "hash/maphash"

// stringObject is a string. A State has one for each distinct sequence of bytes.
type stringObject struct {
	bytes   []byte
	next    *stringObject // in its bucket
	hash    uint32        // chooses the bucket; seeded
	keyHash uint32        // see hashKey; 0 until the string is used as a key
	handle  uint32
}

const minBuckets = 1 << 12

// NewBytes returns a Lua string that holds a copy of b.
func (s *State) NewBytes(b []byte) Value {
	hash := uint32(maphash.Bytes(s.seed, b))
	for o := s.buckets[int(hash)&(len(s.buckets)-1)]; o != nil; o = o.next {
		if o.hash == hash && string(o.bytes) == string(b) {
			return tagged(tagString, o.handle)
		}
	}
	s.charge(stringBytes + s.bytePool.capacity(len(b)))
	if len(s.strings.free) == 0 && len(s.strings.objects) >= len(s.buckets) {
		s.rebuildBuckets(2 * len(s.buckets))
	}
	o, h := s.strings.alloc()
	bucket := &s.buckets[int(hash)&(len(s.buckets)-1)]
	o.bytes, o.next, o.hash, o.keyHash, o.handle = s.bytePool.get(len(b)), *bucket, hash, 0, h
	copy(o.bytes, b)
	*bucket = o
	return tagged(tagString, h)
}

// NewString is NewBytes for a Go string.
func (s *State) NewString(text string) Value { return s.Finish(append(s.Buffer(), text...)) }

// Bytes returns the bytes of a string. They must not be changed, and are valid until v is collected.
func (s *State) Bytes(v Value) []byte { return s.strings.objects[v.handle()].bytes }

// rebuildBuckets distributes the strings over n buckets.
func (s *State) rebuildBuckets(n int) {
	s.buckets = make([]*stringObject, n)
	for h, o := range s.strings.objects {
		if s.strings.states[h] != slotFree {
			bucket := &s.buckets[int(o.hash)&(n-1)]
			o.next, *bucket = *bucket, o
		}
	}
}

func (s *State) releaseString(o *stringObject) {
	link := &s.buckets[int(o.hash)&(len(s.buckets)-1)]
	for *link != o {
		link = &(*link).next
	}
	*link = o.next
	s.usedBytes -= stringBytes + s.bytePool.put(o.bytes)
	o.bytes, o.next = nil, nil
}

// keyHash returns hashKey of a string.
func (s *State) keyHash(v Value) uint32 {
	o := s.strings.objects[v.handle()]
	if o.keyHash == 0 {
		o.keyHash = hashKey(o.bytes)
	}
	return o.keyHash
}

// hashKey is the hash of a string as a table key. It has no seed, so that every State traverses a table in the same
// order, which is also the order of Lua 5.1 in C.
func hashKey[T string | []byte](text T) uint32 {
	h := uint32(len(text))
	for i := len(text) - 1; i >= 0; i-- {
		h ^= h<<5 + h>>2 + uint32(text[i])
	}
	return h
}
