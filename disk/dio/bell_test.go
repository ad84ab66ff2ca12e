package dio_test

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/dio"
)

// Every request that is followed by Ring is noticed, either by Wait or through the fallback channel.
func TestBell(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux")
	}
	const (
		limit   = 2 * time.Millisecond
		ringers = 3
		each    = 2000
	)
	var b dio.Bell
	b.Open()
	defer b.Close()
	var asked atomic.Bool
	var heard, unheard atomic.Int64
	reported := make(chan struct{}, 1) // the channel that the keyspace's writer selects on
	next := make(chan struct{}, ringers)
	var all sync.WaitGroup
	for range ringers {
		all.Go(func() {
			for range each {
				if !asked.Swap(true) && !b.Ring() {
					unheard.Add(1)
					select {
					case reported <- struct{}{}:
					default:
					}
				}
				<-next // an answer to this request or to another goroutine's
			}
		})
	}
	done := make(chan struct{})
	go func() { all.Wait(); close(done) }()
	answer := func() {
		asked.Store(false)
		for range ringers {
			select {
			case next <- struct{}{}:
			default:
			}
		}
	}
	for {
		for b.Wait(&asked, limit) {
			heard.Add(1)
			answer()
		}
		select {
		case <-reported:
			answer()
		case <-done:
			if heard.Load() == 0 {
				t.Errorf("Wait never noticed a ring; %d requests arrived through the channel", unheard.Load())
			}
			return
		case <-time.After(20 * time.Second): // a ring was lost
			t.Fatalf("the requests stopped: %d by bell, %d by channel", heard.Load(), unheard.Load())
		}
	}
}

// Wait returns false if there is no request or no bell.
func TestBellWithoutRequest(t *testing.T) {
	var b dio.Bell
	var asked atomic.Bool
	asked.Store(true)
	if b.Ring() || b.Wait(&asked, time.Hour) {
		t.Error("Ring succeeded without a bell")
	}
	b.Open()
	defer b.Close()
	asked.Store(false)
	if b.Wait(&asked, time.Millisecond) {
		t.Error("Wait returned true without a request")
	}
	if b.Ring() {
		t.Error("Ring succeeded without a waiter")
	}
}
