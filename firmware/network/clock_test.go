package network

import (
	"context"
	"encoding/binary"
	"net"
	"testing"
	"time"
)

// timeServer starts an NTP server whose clock is off by the given duration.
func timeServer(t *testing.T, off time.Duration) (address string) {
	t.Helper()
	c, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	go func() {
		for {
			b := make([]byte, 48)
			_, from, err := c.ReadFrom(b)
			if err != nil {
				return
			}
			const since1900 = 2208988800
			answer := make([]byte, 48)
			answer[0], answer[1] = 4<<3|4, 1 // version 4, server mode; stratum 1
			copy(answer[24:], b[40:48])      // the origin timestamp
			now := time.Now().Add(off)
			for _, at := range []int{16, 32, 40} {
				binary.BigEndian.PutUint32(answer[at:], uint32(now.Unix()+since1900))
				binary.BigEndian.PutUint32(answer[at+4:], uint32(uint64(now.Nanosecond())<<32/1e9))
			}
			if _, err := c.WriteTo(answer, from); err != nil {
				return
			}
		}
	}()
	return c.LocalAddr().String()
}

// A large offset steps the clock, and a small one slews it. A server that does not answer is skipped.
func TestClock(t *testing.T) {
	silent, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	silent.Close()
	for off, want := range map[time.Duration]string{time.Hour: "set", -time.Hour: "set", 100 * time.Millisecond: "drift"} {
		ctx, cancel := context.WithCancel(t.Context())
		got := make(chan string, 1)
		is := func(how string) func(time.Duration) error {
			return func(offset time.Duration) error {
				if (offset - off).Abs() > time.Second {
					how = offset.String()
				}
				got <- how
				cancel()
				return nil
			}
		}
		clock := &Clock{Set: is("set"), Drift: is("drift"), Tell: func(string) {}}
		clock.Keep(ctx, []string{silent.LocalAddr().String(), timeServer(t, off)})
		if how := <-got; how != want {
			t.Errorf("off by %s: %s, want %s", off, how, want)
		}
	}
}
