package ports

import (
	"net"
	"testing"
)

// TestFind checks that ports are free and are never returned twice.
func TestFind(t *testing.T) {
	seen := map[int]bool{}
	for range 50 {
		port, err := Find()
		if err != nil {
			t.Fatal(err)
		}
		if seen[port] {
			t.Fatalf("port %d was returned twice", port)
		}
		seen[port] = true
	}
	l, err := net.Listen("tcp", Address(t))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if isFree(l.Addr().(*net.TCPAddr).Port) {
		t.Error("a port with a listener was reported as free")
	}
}
