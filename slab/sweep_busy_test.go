package slab

import (
	"testing"
	"time"
)

// TestTicksDoNotWaitForShards checks that ticks skip locked shards, which a script on another loop may hold for a long
// time.
func TestTicksDoNotWaitForShards(t *testing.T) {
	s, err := New(Config{LimitBytes: MinLimit, Loops: 2, Shards: 4, StartMS: testStartMS, Evict: true})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	s.evicting.Store(true)
	for _, crawl := range []bool{false, true} {
		if crawl {
			s.crawler.passes.Add(1)
		}
		var x Held
		s.Handle(0).LockEvery(&x)
		ticked := make(chan struct{})
		go func() {
			s.Handle(1).Tick(testStartMS)
			close(ticked)
		}()
		select {
		case <-ticked:
		case <-time.After(10 * time.Second):
			t.Error("a tick waits for a shard")
		}
		x.Unlock()
		<-ticked
	}
}
