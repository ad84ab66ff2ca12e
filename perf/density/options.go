package density

import (
	"errors"
	"fmt"
	"io"

	"github.com/pandabeardb/panda/perf/peer"
)

// Options say what to measure.
type Options struct {
	Panda     string    // path of the binary
	Memcached string    // path of the memcached binary; empty: search PATH
	Quick     bool      // use small sizes, for development
	Log       io.Writer // progress; nil: none
}

func (o *Options) logf(format string, args ...any) {
	if o.Log != nil {
		fmt.Fprintf(o.Log, format+"\n", args...)
	}
}

// kinds lists the servers that are compared, with panda last.
var kinds = []peer.Kind{peer.Memcached, peer.Panda}

func (o *Options) spec(kind peer.Kind, threads, memoryMB int) peer.Spec {
	s := peer.Spec{Kind: kind, Binary: o.Panda, Threads: threads, MemoryMB: memoryMB}
	if kind == peer.Memcached {
		s.Binary = o.Memcached
	}
	return s
}

// The method `with` starts a server, calls f, and stops the server.
func (o *Options) with(spec peer.Spec, f func(s *peer.Server) error) error {
	s, err := peer.Start(spec)
	if err != nil {
		return err
	}
	return errors.Join(f(s), s.Stop())
}
