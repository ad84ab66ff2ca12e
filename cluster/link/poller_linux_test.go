package link

import (
	"bytes"
	"math/rand/v2"
	"syscall"
	"testing"
)

// Moving the unsent bytes after each write would stall the loop for a time that is quadratic in a request's length.
func TestLongRequestIsWrittenInPlace(t *testing.T) {
	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(fds[0])
	defer syscall.Close(fds[1])
	want := make([]byte, 16*outKept)
	_, _ = rand.NewChaCha8([32]byte{}).Read(want) // never fails
	queued := bytes.Clone(want)
	c := &Client{polled: &polledConn{fd: fds[0]}, timed: true, out: queued}
	var got []byte
	for buf := make([]byte, readBuffer); len(got) < len(want); {
		c.writeNow()
		n, err := syscall.Read(fds[1], buf)
		if err != nil {
			t.Fatalf("after %d bytes: %v", len(got), err)
		}
		got = append(got, buf[:n]...)
	}
	if !bytes.Equal(got, want) {
		t.Error("other bytes have arrived")
	}
	if !bytes.Equal(queued[:outKept], want[:outKept]) {
		t.Error("the unsent bytes were moved to the start of the buffer")
	}
	if c.out != nil {
		t.Error("the long buffer is kept")
	}
}
