package ports

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"runtime"
	"strconv"
	"sync"
	"testing"
)

const (
	first = 12_000
	pairs = 4_000
	tries = 1_000
)

// taken holds this process's port pairs. On Linux, each pair has a socket that tells other processes that the pair is
// taken.
var taken sync.Map

var errNone = errors.New("no two free ports")

// Find returns the first of two consecutive free ports. While this process runs, Find in other processes does not
// return these ports.
func Find() (int, error) {
	for range tries {
		port := first + 2*rand.IntN(pairs)
		if runtime.GOOS == "linux" {
			mark, err := net.Listen("unix", fmt.Sprint("@panda-test-", port))
			if err != nil {
				continue
			}
			taken.Store(port, mark)
		} else if _, before := taken.LoadOrStore(port, true); before {
			continue
		}
		if isFree(port) && isFree(port+1) {
			return port, nil
		}
	}
	return 0, errNone
}

func isFree(port int) bool {
	at := fmt.Sprint("127.0.0.1:", port)
	stream, err := net.Listen("tcp", at)
	if err != nil {
		return false
	}
	stream.Close()
	datagrams, err := net.ListenPacket("udp", at)
	if err != nil {
		return false
	}
	datagrams.Close()
	return true
}

// Free returns a port from Find as a string.
func Free(t testing.TB) string {
	t.Helper()
	port, err := Find()
	if err != nil {
		t.Fatal(err)
	}
	return strconv.Itoa(port)
}

// Address returns a free address on 127.0.0.1.
func Address(t testing.TB) string {
	t.Helper()
	return "127.0.0.1:" + Free(t)
}
