package link

import (
	"sync"
	"sync/atomic"
)

// A Registry lists connections by descriptor, so that the node can close connections whose replies must not be sent.
// The zero value is empty.
type Registry struct {
	mu      sync.Mutex
	loops   map[int]int // the loop of each connection, by descriptor
	cutting atomic.Bool
}

// Add registers a loop's connection.
func (r *Registry) Add(loop, fd int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.loops == nil {
		r.loops = map[int]int{}
	}
	r.loops[fd] = loop
}

// Remove unregisters a connection.
func (r *Registry) Remove(fd int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.loops, fd)
}

// Each calls f for each connection. f must not block.
func (r *Registry) Each(f func(loop, fd int)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for fd, loop := range r.loops {
		f(loop, fd)
	}
}

// Cut closes the connections that have pending output. It calls `nudge` for each connection. While Cut runs, the
// sessions report that they are killed, so netio closes them. The callback `done` must wait until the loops have
// handled the nudges.
func (r *Registry) Cut(nudge func(loop, fd int), done func()) {
	r.cutting.Store(true)
	r.mu.Lock()
	for fd, loop := range r.loops {
		nudge(loop, fd)
	}
	r.mu.Unlock()
	done()
	r.cutting.Store(false)
}

// Cutting reports whether Cut is in progress.
func (r *Registry) Cutting() bool { return r.cutting.Load() }
