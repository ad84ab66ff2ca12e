package redis

import (
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A LoadingServer answers clients while the server loads its data and no event loop runs yet. It accepts on copies
// of the listeners, replies LOADING as Redis does, and reports progress in INFO. It uses one goroutine per listener
// and per connection. Close ends them all; clients then reconnect to the event loops.
type LoadingServer struct {
	Authenticate func(name, password string) bool // nil: no password is required
	Percent      func() float64                   // the progress of loading
	Version      string                           // the Redis version to report

	began   time.Time
	mu      sync.Mutex
	closers []interface{ Close() error }
	closed  bool
	running sync.WaitGroup
}

const (
	errLoading       = "LOADING Redis is loading the dataset in memory"
	errLoadingNoAuth = "NOAUTH Authentication required."

	loadingRequestMax = 64 << 10 // enough for a client that only gets LOADING
	loadingIdleMax    = time.Minute
)

// Serve takes ownership of ln and accepts connections on it.
func (h *LoadingServer) Serve(ln net.Listener) {
	if h.began.IsZero() {
		h.began = time.Now()
	}
	if !h.own(ln) {
		return
	}
	h.running.Go(func() { // exits when ln is closed
		for {
			conn, err := ln.Accept()
			if err != nil {
				return
			}
			if h.own(conn) {
				h.running.Go(func() { h.serveConn(conn) }) // exits when conn is closed
			}
		}
	})
}

// The method `own` registers c to be closed by Close. If Close has already been called, it closes c and returns false.
func (h *LoadingServer) own(c interface{ Close() error }) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		c.Close()
		return false
	}
	h.closers = append(h.closers, c)
	return true
}

// Close ends all connections.
func (h *LoadingServer) Close() {
	h.mu.Lock()
	h.closed = true
	for _, c := range h.closers {
		c.Close()
	}
	h.mu.Unlock()
	h.running.Wait()
}

func (h *LoadingServer) serveConn(conn net.Conn) {
	defer conn.Close()
	in, buf := resp.Request{MaxBulk: loadingRequestMax, MaxQuery: loadingRequestMax}, make([]byte, 0, 4096)
	known := h.Authenticate == nil
	var out resp.Writer
	for {
		n, whole, err := in.Parse(buf)
		if err != nil {
			return
		}
		buf = buf[:copy(buf, buf[n:])]
		if whole {
			if len(in.Args) > 0 && command.IsHTTP(in.Args[0]) {
				return
			}
			if len(in.Args) > 0 {
				h.answer(&out, in.Args, &known)
			}
			in.Done()
			continue
		}
		if len(out.Buf) > 0 {
			if _, err := conn.Write(out.Buf); err != nil {
				return
			}
			out.Buf = out.Buf[:0]
		}
		if len(buf) == cap(buf) {
			buf = append(buf, make([]byte, len(buf))...)[:len(buf)]
		}
		_ = conn.SetDeadline(time.Now().Add(loadingIdleMax)) // Read reports a broken connection
		n, err = conn.Read(buf[len(buf):cap(buf)])
		if err != nil {
			return
		}
		buf = buf[:len(buf)+n]
	}
}

func (h *LoadingServer) answer(out *resp.Writer, args [][]byte, known *bool) {
	is := func(name string) bool { return command.Equal(args[0], name) }
	switch {
	case is("auth") && (len(args) == 2 || len(args) == 3) && h.Authenticate != nil:
		name := "default"
		if len(args) == 3 {
			name = string(args[1])
		}
		if !h.Authenticate(name, string(args[len(args)-1])) {
			out.Error("WRONGPASS invalid username-password pair or user is disabled.")
			return
		}
		*known = true
		out.Simple("OK")
	case !*known:
		out.Error(errLoadingNoAuth)
	case is("info"):
		out.BulkString(h.info())
	case is("select"), is("client"):
		out.Simple("OK")
	default:
		out.Error(errLoading)
	}
}

// info returns the INFO fields that clients and monitoring tools look for.
func (h *LoadingServer) info() string {
	share, took := h.Percent(), time.Since(h.began).Seconds()
	left := 1.0
	if share > 0 {
		left = max(1, took*(100-share)/share)
	}
	return strings.ReplaceAll(fmt.Sprintf("# Server\nredis_version:%s\nredis_mode:standalone\n\n# Persistence\nloading:1\nasync_loading:0\nloading_start_time:%d\n"+
		"loading_loaded_perc:%.2f\nloading_eta_seconds:%.0f\n\n# Replication\nrole:master\n", h.Version, h.began.Unix(), share, left), "\n", "\r\n")
}
