package memcache

import (
	"math"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/binary"
)

// Messages that replace a status's default text.
const (
	textNoItem    = "Out of memory allocating item"
	textNoNumber  = "Out of memory incrementing value"
	textNoNewItem = "Out of memory allocating new item"
)

func packetSet(w *worker, s *session, c *binary.Command) wire.Next {
	return w.packetStore(s, c, modeSet)
}

func packetAdd(w *worker, s *session, c *binary.Command) wire.Next {
	return w.packetStore(s, c, modeAdd)
}

func packetReplace(w *worker, s *session, c *binary.Command) wire.Next {
	return w.packetStore(s, c, modeReplace)
}

func packetAppend(w *worker, s *session, c *binary.Command) wire.Next {
	return w.packetUpdate(s, c, modeAppend, slab.Spec{})
}

func packetPrepend(w *worker, s *session, c *binary.Command) wire.Next {
	return w.packetUpdate(s, c, modePrepend, slab.Spec{})
}

// packetStore begins a set, add or replace.
func (w *worker) packetStore(s *session, c *binary.Command, m mode) wire.Next {
	q := &w.asked
	return w.packetUpdate(s, c, m, slab.Spec{
		Flags:       q.Flags(),
		ExpiresAtMS: w.server.momentMS(int64(q.Expiry()), w.NowMS),
	})
}

// packetUpdate starts a store command, whose value is copied into an item as it arrives. A set, add or replace with a
// CAS token becomes a cas.
func (w *worker) packetUpdate(s *session, c *binary.Command, m mode, spec slab.Spec) wire.Next {
	q := &w.asked
	replaces := m == modeSet
	if q.CAS != 0 && m <= modeReplace && !w.server.config.CASDisabled {
		m = modeCAS
	}
	st := &s.store
	st.begin(m, q.CAS)
	st.packet = true
	n := q.ValueLen()
	if spec.ValueLen = n; n < 0 {
		spec.ValueLen = math.MaxInt32
	}
	spec.Evictable = w.evictable(spec.ExpiresAtMS)
	switch w.allocate(st, q.Key, spec, replaces) {
	case tooLarge:
		w.answer(binary.TooLarge)
		return s.swallow(n)
	case noMemory:
		w.explain(binary.OutOfMemory, textNoItem)
		return s.swallow(n)
	}
	s.packet.Reply, s.packet.quiet = q.Reply, c.Quiet
	if n == 0 {
		return s.finishPacket()
	}
	s.state = stateBody
	return working
}

// finishPacket stores the received item, and replies.
func (s *session) finishPacket() wire.Next {
	w, st := s.worker, &s.store
	s.state = s.between
	w.countItem(st.item, setCommands)
	hk := slab.Key{DB: st.item.DB(), Bytes: st.item.Key(), Hash: st.hash, Slot: st.slot}
	o, cas, _ := w.put(st, &hk)
	st.item = slab.Item{}
	switch o {
	case done:
		if !s.packet.quiet {
			w.Out.Buf = s.packet.AppendHeader(w.Out.Buf, binary.Success, 0, 0, 0, w.visibleCAS(cas))
		}
		return finished
	case exists:
		return s.answer(binary.Exists)
	case notFound:
		return s.answer(binary.NotFound)
	}
	switch st.mode {
	case modeAdd:
		return s.answer(binary.Exists)
	case modeReplace:
		return s.answer(binary.NotFound)
	}
	return s.answer(binary.NotStored)
}

func packetDelete(w *worker, _ *session, c *binary.Command) wire.Next {
	switch w.deleteNamed(w.asked.Key, w.asked.CAS, "") {
	case done:
		return w.succeed(c)
	case exists:
		return w.answer(binary.Exists)
	}
	return w.answer(binary.NotFound)
}

func packetIncrement(w *worker, _ *session, c *binary.Command) wire.Next {
	return w.packetArithmetic(c, false)
}

func packetDecrement(w *worker, _ *session, c *binary.Command) wire.Next {
	return w.packetArithmetic(c, true)
}

// packetArithmetic implements incr and decr, which can also create a missing key.
func (w *worker) packetArithmetic(c *binary.Command, down bool) wire.Next {
	q := &w.asked
	d := delta{by: q.Delta(), down: down, wanted: q.CAS}
	hk := w.Key(q.Key)
	o := w.add(hk, &d)
	for o == notFound {
		if q.SeedExpiry() == binary.NoSeed {
			w.countNoDelta(down)
			return w.answer(binary.NotFound)
		}
		expiresAtMS := w.server.momentMS(int64(q.SeedExpiry()), w.NowMS)
		if o, _ = w.storeInitialNumber(hk, &d, q.Initial(), slab.Spec{ExpiresAtMS: expiresAtMS}); o == noMemory {
			return w.explain(binary.OutOfMemory, textNoNewItem)
		}
		if o == exists { // another client created it meanwhile
			o = w.add(hk, &d)
		}
	}
	switch o {
	case notNumeric:
		return w.answer(binary.NotNumeric)
	case exists:
		return w.answer(binary.Exists)
	case noMemory:
		return w.explain(binary.OutOfMemory, textNoNumber)
	}
	if !c.Quiet {
		w.Out.Buf = q.AppendNumber(w.Out.Buf, d.value, d.cas)
	}
	return finished
}
