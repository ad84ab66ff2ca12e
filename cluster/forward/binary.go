package forward

import "github.com/pandabeardb/panda/wire/memcache/binary"

const packetMagic = binary.RequestMagic

// parseBinary finds the end of a request in memcached's binary protocol.
func parseBinary(_ *session, in []byte) (r request, ok bool) {
	var q binary.Request
	n, err := q.Parse(in)
	if err != nil {
		return request{n: len(in), action: runLocalOrdered}, true // the local session closes the connection
	}
	if n == 0 {
		return r, false
	}
	r.n, r.packet, r.reply = n, true, q.Reply
	c := q.Opcode.Command()
	if c.Name == "" && q.Consistent() { // an unknown command: the body after extras and key is skipped
		r.n, r.action = n+max(int(int32(q.BodyLen)), 0), runLocalOrdered
		return r, true
	}
	if !q.Consistent() || !c.Fits(&q) {
		r.action = runLocalOrdered
		return r, true
	}
	switch c.Base {
	case binary.Set, binary.Add, binary.Replace, binary.Append, binary.Prepend:
		r.head = n
		fallthrough
	case binary.SASLAuth, binary.SASLStep:
		r.n = n + max(q.ValueLen(), 0)
	}
	switch c.Base {
	case binary.Noop, binary.Version:
	case binary.Flush:
		r.action = runOnAll
	case binary.Stat, binary.Quit, binary.SASLList, binary.SASLAuth, binary.SASLStep:
		r.action = runLocalOrdered
	default:
		r.action, r.key, r.reads = runAtOwner, q.Key, c.Base == binary.Get
	}
	return r, true
}
