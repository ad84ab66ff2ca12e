package object

import (
	"syscall"
	"testing"
)

const many = 1_000_000

func fieldName(b []byte, i int) []byte {
	b = append(b[:0], "field:"...)
	for d := 10_000_000; d > 0; d /= 10 {
		b = append(b, byte('0'+i/d%10))
	}
	return b
}

// scatter visits 0..many-1 in a random order.
func scatter(i int) int { return int(uint64(i) * 7919 * 104729 % many) }

// processorNS returns the process's CPU time, which is more reliable than wall time on a busy machine.
func processorNS() int64 {
	var r syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &r)
	return r.Utime.Nano() + r.Stime.Nano()
}

// BenchmarkCommands measures typical commands, each under its own lock, on the containers that earlier commands in the
// list have built. A "new" benchmark adds one entry per iteration.
func BenchmarkCommands(b *testing.B) {
	s, value := newSpace(b, 2<<30), []byte("0123456789abcdef")
	f, added := []byte(nil), 0
	fresh := func() []byte { added++; f = fieldName(f, scatter(added)); return f }
	known := func(i int) []byte { f = fieldName(f, scatter(i%added+1)); return f }
	for _, c := range []struct {
		what, name string
		do         func(k []byte, i int)
	}{
		{"HSET/new", "hash", func(k []byte, _ int) { h, _ := s.EditHash(k); h.Put(fresh(), value) }},
		{"HSET/same", "hash", func(k []byte, i int) { h, _ := s.EditHash(k); h.Put(known(i), value) }},
		{"HGET", "hash", func(k []byte, i int) { h, _ := s.ReadHash(k); h.Get(known(i)) }},
		{"HSET/small", "small", func(k []byte, i int) { h, _ := s.EditHash(k); f = fieldName(f, i%20); h.Put(f, value) }},
		{"SADD/new", "set", func(k []byte, _ int) { x, _ := s.EditSet(k); x.Add(fresh()) }},
		{"ZADD/new", "zset", func(k []byte, i int) { z, _ := s.EditSortedSet(k); z.Put(fresh(), float64(i)) }},
		{"ZADD/same", "zset", func(k []byte, i int) { z, _ := s.EditSortedSet(k); z.Put(known(i), float64(i)) }},
		{"ZSCORE", "zset", func(k []byte, i int) { z, _ := s.ReadSortedSet(k); z.Score(known(i)) }},
		{"ZRANK", "zset", func(k []byte, i int) { z, _ := s.ReadSortedSet(k); z.Rank(known(i)) }},
		{"ZREVRANGE100", "zset", func(k []byte, i int) {
			z, _ := s.ReadSortedSet(k)
			for e := z.Range(z.Len()-1, 100, true); e.Next(); {
				e.Key()
			}
		}},
		{"LPUSH", "list", func(k []byte, _ int) { l, _ := s.EditList(k); l.Push(Head, value) }},
		{"LRANGE100", "list", func(k []byte, i int) {
			l, _ := s.ReadList(k)
			for e := l.Range(l.Len()/2, 100, false); e.Next(); {
				e.Key()
			}
		}},
		{"LPUSH+RPOP", "list", func(k []byte, _ int) { l, _ := s.EditList(k); l.Push(Head, value); l.Pop(Tail) }},
		{"XADD", "stream", func(k []byte, _ int) {
			x, _ := s.EditStream(k)
			id, _ := x.LastID().Next()
			f = AppendField(AppendField(f[:0], []byte("field")), value)
			x.Add(id, f)
		}},
	} {
		b.Run(c.what, func(b *testing.B) {
			name, from := []byte(c.name), processorNS()
			for i := range b.N {
				s.Lock(name, now)
				c.do(name, i)
				s.Unlock()
			}
			b.ReportMetric(float64(processorNS()-from)/float64(b.N), "cpu-ns/op")
			s.Lock(name, now)
			typ, _ := s.Type(name)
			o, _ := s.openAs(name, typ, false)
			b.ReportMetric(float64(o.main.bytes)/float64(o.main.len()), "B/entry")
			s.Unlock()
		})
	}
}
