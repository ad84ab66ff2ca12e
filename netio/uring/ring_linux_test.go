package uring

import (
	"slices"
	"testing"

	"golang.org/x/sys/unix"
)

func TestResultsInOrder(t *testing.T) {
	r, err := Open()
	if IsRefusal(err) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(pair[0])
	defer unix.Close(pair[1])
	for round := range 3 * Entries { // both rings wrap, and submissions have every size
		sent, received := make([]byte, 1+round%(Entries-3)), make([]byte, Entries)
		for i := range sent {
			sent[i] = byte(round + i)
		}
		r.Send(pair[0], sent)
		r.Receive(-1, received)
		want := []int32{int32(len(sent)), -int32(unix.EBADF)}
		for i := range sent {
			r.Receive(pair[1], received[i:i+1])
			want = append(want, 1)
		}
		r.Receive(pair[1], received)
		want = append(want, -int32(unix.EAGAIN))
		if got := r.Submit(); !slices.Equal(got, want) || !slices.Equal(received[:len(sent)], sent) {
			t.Fatalf("round %d: results %d, want %d; received %d", round, got, want, received)
		}
	}
}
