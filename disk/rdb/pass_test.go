package rdb

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"testing"
)

// beginLimited begins a dump whose backlog may take 1 MB.
func beginLimited(k *keyspace, out io.Writer) *Pass {
	p := saverOf(k, "").Keyspace.Begin(out, false)
	p.backlog.bytesMax = 1 << 20
	p.backlog.w.Plain = true
	return p
}

func finish(p *Pass) error { return p.Finish(false, func(int64, Progress) bool { return true }) }

func (k *keyspace) putField(t *testing.T, key string, field int, value []byte) {
	k.Lock([]byte(key), nowMS)
	defer k.Unlock()
	h, err := k.EditHash([]byte(key))
	must(t, err)
	_, err = h.Put(fmt.Append(nil, field), value)
	must(t, err)
}

// Dumps whose readers have stalled share one memory limit, which also covers keys created after the dumps began.
func TestStalledDumpsTakeBoundedMemory(t *testing.T) {
	k := newKeyspace(t)
	passes := []*Pass{beginLimited(k, io.Discard), beginLimited(k, io.Discard)}
	for i := range 40_000 {
		k.putField(t, fmt.Sprint("new", i), 0, nil)
		if used := passes[0].snapshot.MemoryBytes() + passes[1].snapshot.MemoryBytes(); used > 1<<20+1024 {
			t.Fatalf("%d bytes after %d keys", used, i)
		}
	}
	for _, p := range passes {
		if err := finish(p); !errors.Is(err, ErrBacklog) {
			t.Errorf("the dump ended with %v", err)
		}
	}
	must(t, finish(beginLimited(k, io.Discard)))
}

func TestDumpOutlivesTheChangeOfALargeKey(t *testing.T) {
	k, value := newKeyspace(t), make([]byte, 1000)
	for i := range 3000 {
		k.putField(t, "large", i, value)
	}
	k.putField(t, "small", 0, value)
	var dump bytes.Buffer
	p := beginLimited(k, &dump)
	k.putField(t, "large", -1, value)
	k.putField(t, "small", -1, value)
	must(t, finish(p))
	r, err := NewReader(&dump, nil)
	must(t, err)
	loaded := newKeyspace(t)
	loaded.load(t, r)
	for key, want := range map[string]int{"large": 3000, "small": 1} {
		loaded.Lock([]byte(key), nowMS)
		if h, _ := loaded.ReadHash([]byte(key)); h.Len() != want {
			t.Errorf("%s has %d fields", key, h.Len())
		}
		loaded.Unlock()
	}
}
