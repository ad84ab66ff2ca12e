package memcache

import (
	"encoding/binary"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

// Trace lines match memcached's (logger.c) byte for byte, with one exception. When a store command fails because the
// item is too large or memory is exhausted, the line has a valid class and connection, whereas memcached prints garbage
// from its stack.

// The names used in trace lines.
var (
	traceCommands = [...]string{
		modeSet: "set", modeAdd: "add", modeReplace: "replace", modeAppend: "append", modePrepend: "prepend", modeCAS: "cas",
		modeNone: "null",
	}
	traceOutcomes = [...]string{
		done: "stored", notStored: "not_stored", exists: "exists", notFound: "not_found", noMemory: "no_memory",
		tooLarge: "too_large",
	}
	traceLookups = [...]string{
		slab.Miss: "not_found", slab.Hit: "found", slab.Flushed: "flushed", slab.Expired: "expired",
	}
	traceReasons = [...]string{
		wire.BySession: "error", wire.ByPeer: "normal", wire.ByError: "error", wire.ByIdle: "idle_timeout", wire.ByStop: "shutdown",
	}
)

// traceLine starts a line, and returns the buffer up to the type field.
func (w *worker) traceLine(s stream) []byte {
	t := &w.trace
	if len(t.lines)+traceLineMax > cap(t.lines) {
		w.traceRoom()
	}
	if len(t.stamp) == 0 {
		t.stamp = appendStamp(t.stamp, time.Now())
	}
	t.at = len(t.lines)
	gid := w.server.trace.number.Add(1)
	b := append(appendTraceHead(t.lines, s, gid), t.stamp...)
	return ascii.AppendUint(b, gid)
}

// traceRoom makes room for a line.
func (w *worker) traceRoom() {
	if cap(w.trace.lines) == 0 {
		w.trace.lines = make([]byte, 0, w.server.traceBuffer())
	} else {
		w.handOver()
	}
}

// traceWrite ends the line that traceLine began.
func (w *worker) traceWrite(b []byte) {
	w.trace.lines = endTraceLine(b, w.trace.at)
	w.trace.written++
}

func appendTraceHead(b []byte, s stream, gid uint64) []byte {
	b = append(b, 0, 0, byte(s), byte(s>>8))
	return binary.LittleEndian.AppendUint64(b, gid)
}

// endTraceLine ends the line whose header is at the given offset.
func endTraceLine(b []byte, at int) []byte {
	b = append(b, '\n')
	binary.LittleEndian.PutUint16(b[at:], uint16(len(b)-at))
	return b
}

// appendStamp appends the timestamp and " gid=". As in memcached, the microseconds have no leading zeros.
func appendStamp(b []byte, now time.Time) []byte {
	b = strconv.AppendInt(append(b, "ts="...), now.Unix(), 10)
	b = strconv.AppendInt(append(b, '.'), int64(now.Nanosecond()/1000), 10)
	return append(b, " gid="...)
}

// appendSize appends the tail that most lines have.
func appendSize(b []byte, fd int32, size int) []byte {
	b = strconv.AppendInt(append(b, " cfd="...), int64(fd), 10)
	return ascii.AppendUint(append(b, " size="...), uint64(size))
}

// classOf is the slab class that memcached would keep the item in.
func (s *Server) classOf(it slab.Item) uint64 {
	return uint64(s.class(s.itemTotal(len(it.Key()), it.Flags(), it.ValueLen())))
}

// traceFetch traces a lookup.
func (w *worker) traceFetch(key []byte, it slab.Item, found slab.Lookup) {
	class, size := uint64(0), 0
	if found == slab.Hit {
		class, size = w.server.classOf(it), it.ValueLen()
	}
	b := append(w.traceLine(streamFetchers), " type=item_get key="...)
	b = ascii.AppendURI(b, key)
	b = append(append(b, " status="...), traceLookups[found]...)
	b = ascii.AppendUint(append(b, " clsid="...), class)
	w.traceWrite(appendSize(b, w.trace.fd, size))
}

// traceStore traces the result of a store command.
func (w *worker) traceStore(key []byte, m mode, status string, expiresAtMS int64, class, size int) {
	ttl := uint32(0)
	if expiresAtMS != 0 {
		ttl = uint32(ttlSeconds(expiresAtMS, w.NowMS))
	}
	b := append(w.traceLine(streamMutations), " type=item_store key="...)
	b = ascii.AppendURI(b, key)
	b = append(append(b, " status="...), status...)
	b = append(append(b, " cmd="...), traceCommands[m]...)
	b = ascii.AppendUint(append(b, " ttl="...), uint64(ttl))
	b = ascii.AppendUint(append(b, " clsid="...), uint64(class))
	w.traceWrite(appendSize(b, w.trace.fd, size))
}

// traceRefused traces a store command whose item could not be allocated. As in memcached, the line for a binary request
// omits the command name, and a binary append or prepend produces no line.
func (w *worker) traceRefused(st *store, key []byte, o outcome) {
	m := st.mode
	if st.packet {
		if m == modeAppend || m == modePrepend {
			return
		}
		m = modeNone
	}
	w.traceStore(key, m, traceOutcomes[o], 0, 0, 0)
}

// traceDelete traces the deletion of an item.
func (w *worker) traceDelete(it slab.Item, command string) {
	b := append(w.traceLine(streamDeletions), " type=deleted key="...)
	b = ascii.AppendURI(b, it.Key())
	b = append(append(b, " cmd="...), command...)
	b = ascii.AppendUint(append(b, " clsid="...), w.server.classOf(it))
	w.traceWrite(ascii.AppendUint(append(b, " size="...), uint64(it.ValueLen())))
}

// appendEviction appends the fields of an eviction line.
func (s *Server) appendEviction(b []byte, r *record.Record, nowMS int64) []byte {
	it, _ := effects.ParseEvicted(r)
	b = ascii.AppendURI(append(b, " type=eviction key="...), r.Key)
	if slab.Marks(r.Bits)&slab.MarkFetched != 0 {
		b = append(b, " fetch=yes ttl="...)
	} else {
		b = append(b, " fetch=no ttl="...)
	}
	ttl := int64(-1)
	if r.ExpiryMS != 0 {
		ttl = ttlSeconds(r.ExpiryMS, nowMS)
	}
	b = strconv.AppendInt(b, ttl, 10)
	b = ascii.AppendUint(append(b, " la="...), uint64(it.IdleMS/1000))
	b = ascii.AppendUint(append(b, " clsid="...), uint64(s.class(s.itemTotal(len(r.Key), r.Flags, it.ValueLen))))
	return ascii.AppendUint(append(b, " size="...), uint64(it.ValueLen))
}

// traceOpen and traceClose trace connection events. They are called outside a turn.
func (w *worker) traceOpen(p *wire.Peer) {
	if w.traceTurn(int32(p.FD)); w.trace.streams&streamConnections != 0 {
		b := append(w.traceLine(streamConnections), " type=conn_new"...)
		w.traceWrite(strconv.AppendInt(append(appendPeer(b, p), " cfd="...), int64(p.FD), 10))
	}
}

func (w *worker) traceClose(p *wire.Peer, reason string) {
	if w.traceTurn(int32(p.FD)); w.trace.streams&streamConnections != 0 {
		b := append(w.traceLine(streamConnections), " type=conn_close"...)
		b = append(append(appendPeer(b, p), " reason="...), reason...)
		w.traceWrite(strconv.AppendInt(append(b, " cfd="...), int64(p.FD), 10))
	}
}

func appendPeer(b []byte, p *wire.Peer) []byte {
	if p.Network == "unix" {
		return append(b, " rip=unix rport=0 transport=local"...)
	}
	host, port := p.Remote, "0"
	if at := strings.LastIndexByte(p.Remote, ':'); at >= 0 {
		host, port = p.Remote[:at], p.Remote[at+1:]
	}
	b = append(append(b, " rip="...), strings.Trim(host, "[]")...)
	return append(append(append(b, " rport="...), port...), " transport=tcp"...)
}
