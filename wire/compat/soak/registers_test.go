package soak

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"sync"
)

const (
	registerCount = 100
	// One value in four is large, so that two hours of writes fill several segments of every log.
	smallBytesMax = 600
	largeBytesMax = 256 << 10
)

// valueOf returns what a version of a key stores. Every tenth version is a deletion, which has the empty value.
func valueOf(key string, version int) string {
	if version%10 == 0 {
		return ""
	}
	word := fmt.Sprint(key, ".", version, ".")
	sum, size := int(crc32.ChecksumIEEE([]byte(word))>>1), smallBytesMax
	if sum%4 == 0 {
		size = largeBytesMax
	}
	return strings.Repeat(word, 1+sum/4%size/len(word))
}

// A register is what the only writer of a key knows about it.
type register struct {
	key     string
	issued  int   // the highest version that was sent
	current int   // the version that was last acknowledged or read
	pending []int // versions without a reply, which may take effect at any later time
}

// registers are the keys of one client.
type registers struct {
	mu   sync.Mutex
	list []register
}

func newRegisters(prefix string) *registers {
	r := &registers{list: make([]register, registerCount)}
	for i := range r.list {
		r.list[i].key = fmt.Sprint(prefix, "-", i)
	}
	return r
}

// check reads a key, and calls report if the value is neither the current nor a pending one.
func (r *registers) check(s store, i int, report func(string, ...any)) error {
	got, err := s.get(r.list[i].key)
	if err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	k := &r.list[i]
	if got == valueOf(k.key, k.current) {
		return nil
	}
	if at := slices.IndexFunc(k.pending, func(v int) bool { return got == valueOf(k.key, v) }); at >= 0 {
		k.current = k.pending[at]
		k.pending = slices.Delete(k.pending, at, at+1)
	} else {
		report("read %.40q (%d bytes), which does not fit %+v", got, len(got), *k)
	}
	return nil
}

// write stores the next version of a key.
func (r *registers) write(s store, i int) error {
	k := &r.list[i]
	r.mu.Lock()
	k.issued++
	k.pending = append(k.pending, k.issued)
	r.mu.Unlock()
	if err := s.put(k.key, valueOf(k.key, k.issued)); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	k.current, k.pending = k.issued, k.pending[:len(k.pending)-1]
	return nil
}

func (r *registers) snapshot() []register {
	r.mu.Lock()
	defer r.mu.Unlock()
	list := slices.Clone(r.list)
	for i := range list {
		list[i].pending = slices.Clone(list[i].pending)
	}
	return list
}

// heldBetween reports whether a key can have had a value between two snapshots of its register.
func heldBetween(before, after register, value string) bool {
	versions := append([]int{before.current}, before.pending...)
	for v := before.issued + 1; v <= after.issued; v++ {
		versions = append(versions, v)
	}
	return slices.ContainsFunc(versions, func(v int) bool { return value == valueOf(before.key, v) })
}
