package redis

// minScriptBytes is the memory that a script may use on any node, even one that is full of keys.
const minScriptBytes = 64 << 20

// scriptMemoryLimit returns how much memory this loop's interpreter may use: the node's limit minus the memory of the
// keys and of the other loops' interpreters. At least a quarter of the limit is granted, because the keys of a cache
// always fill the node's memory. Like unread replies, the interpreter lives on Go's heap, and never gets more than the
// host has free for that heap.
func (w *worker) scriptMemoryLimit() int64 {
	srv := w.server
	stats := srv.counts.store.Load()
	limit := stats.LimitBytes
	if configured := srv.conf.Int("maxmemory"); configured > 0 {
		limit = configured
	}
	room := max(limit-stats.Bytes, limit/4)
	if srv.env.OutputMemory != nil {
		room = min(room, srv.env.OutputMemory())
	}
	others := srv.scriptHeapBytes() - w.heapBytes.Load()
	return max(room-others, minScriptBytes)
}

// scriptHeapBytes returns the memory of all interpreters, as of their loops' last ticks.
func (srv *Server) scriptHeapBytes() (bytes int64) {
	for _, w := range srv.workers {
		bytes += w.heapBytes.Load()
	}
	return bytes
}

// tidyScripts frees flushed scripts and deleted libraries, and publishes the interpreter's size.
func (w *worker) tidyScripts() {
	w.scripts.Tidy(&w.server.scripts)
	if w.machine != nil {
		w.machine.Tidy(&w.server.scripts, &w.server.libraries)
		w.heapBytes.Store(int64(w.machine.MemoryBytes()))
	}
}
