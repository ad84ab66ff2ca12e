package object

import (
	"encoding/binary"
	"testing"
	"time"
)

// BenchmarkLongestHold reports the longest lock hold while a large set grows (to ten million members with -benchtime
// 10000000x), is deleted or expires, and is freed by ticks. It runs three times and takes the minimum for each step,
// which filters out noise from the machine.
func BenchmarkLongestHold(b *testing.B) {
	const rounds = 3
	began := time.Now()
	for _, end := range []string{"delete", "expire"} {
		b.Run(end, func(b *testing.B) {
			var steps []int64
			longest := map[string]int64{}
			for round := range rounds {
				at, last := 0, int64(time.Since(began))
				holdSteps(b, end, func(what string) {
					now := int64(time.Since(began))
					if round == 0 {
						steps = append(steps, now-last)
					} else if at < len(steps) {
						steps[at] = min(steps[at], now-last)
					}
					if round == rounds-1 && at < len(steps) {
						longest[what] = max(longest[what], steps[at])
					}
					at++
					last = int64(time.Since(began))
				})
			}
			for what, ns := range longest {
				b.ReportMetric(float64(ns), what+"-max-ns")
			}
		})
	}
}

// holdSteps builds a set, and then deletes it or lets it expire. It calls `done` after each step that locks keys.
func holdSteps(b *testing.B, end string, done func(what string)) {
	s, name, member, at := newSpace(b, 2<<30), []byte("set"), make([]byte, 8), int64(now)
	held := func(what string, f func()) {
		s.Lock(name, at)
		f()
		s.Unlock()
		done(what)
	}
	for i := range b.N {
		binary.LittleEndian.PutUint64(member, uint64(i)*0x9e3779b97f4a7c15)
		held("add", func() { x, _ := s.EditSet(name); x.Add(member) })
	}
	if end == "delete" {
		held(end, func() { s.Remove(name) })
	} else {
		held(end, func() { s.Expire(name, at+1); at += 2 })
		held(end, func() { s.Exists(name) })
	}
	for quiet, used := 0, int64(0); quiet < 20; quiet++ { // until ticks free no more memory
		s.h.Tick(at)
		done("tick")
		at += 100
		if now := s.store.Stats().UsedBytes; now != used {
			quiet, used = 0, now
		}
	}
}
