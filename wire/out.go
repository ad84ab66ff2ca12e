package wire

// Releaser is notified when pinned memory is no longer needed, because it has been written or its connection has
// closed. token is the value passed to Out.Pin. Release may be called on any loop's goroutine.
type Releaser interface {
	Release(token uint64)
}

// PinMin is the smallest value that is worth pinning. For a smaller one, copying costs less than the extra iovec and
// the reference count.
const PinMin = 16 << 10

// Out is the output queue of a connection: copied bytes in Buf, interleaved with pinned memory. Codecs append to Buf
// directly:
//
//	out.Buf = append(out.Buf, "STORED\r\n"...)
//
// The zero value is ready for use, with no cap.
type Out struct {
	Buf []byte // copied bytes; the field `pins` records where pinned memory is inserted

	// NowMS is the time of this wake-up: milliseconds since the Unix epoch at
	// process start plus monotonic time, so that it never runs backwards.
	// This loop time is for durations. Expiry uses worker.Shared.UnixMS of it.
	NowMS int64

	// ResumeAtMS is the deadline that a session sets when it returns Sleep. The session is resumed no later than that
	// time.
	// 0 means no deadline.
	ResumeAtMS int64

	// Cap is the output size in bytes at which a session returns Full.
	Cap int

	// Barrier is a value that the transport's barrier counter must reach before this output is written. The counter
	// only increases; an example is the last durable group of a log. Until the counter reaches Barrier, the session is
	// neither fed nor resumed, even if the output is empty. A session sets Barrier in Feed, Filled or Resume. The session
	// must never lower Barrier, since earlier replies may depend on the current value:
	//
	//	out.Barrier = max(out.Barrier, group)
	//
	// 0 means no wait. UDP replies never wait.
	Barrier uint64

	pins   []pin
	pinned int // bytes in pins
	head   int // bytes of Buf already written
}

type pin struct {
	at    int // offset in Buf at which the memory is inserted
	bytes []byte
	owner Releaser // nil: nothing to release with this piece
	token uint64
}

// Len returns the number of unwritten bytes.
func (o *Out) Len() int { return len(o.Buf) - o.head + o.pinned }

// Full reports whether the output has reached its cap.
func (o *Out) Full() bool { return o.Cap > 0 && o.Len() >= o.Cap }

// Pin queues b without copying it. b must stay valid until owner.Release(token) is called. To pin a value in several
// pieces, pass the owner with the last piece and nil with the others.
func (o *Out) Pin(b []byte, owner Releaser, token uint64) {
	o.pins = append(o.pins, pin{len(o.Buf), b, owner, token})
	o.pinned += len(b)
}

// Mark is a position in the output to which Rewind can return.
type Mark struct{ buf, pins int }

// Mark returns the current end of the output.
func (o *Out) Mark() Mark { return Mark{len(o.Buf), len(o.pins)} }

// Rewind removes everything queued since m, but leaves Barrier unchanged. The removed output must still be unwritten,
// so a mark is valid only until the session returns to netio.
func (o *Out) Rewind(m Mark) {
	for _, p := range o.pins[m.pins:] {
		o.release(p)
	}
	clear(o.pins[m.pins:])
	o.pins = o.pins[:m.pins]
	o.Buf = o.Buf[:m.buf]
}

// AppendVectors appends the unwritten pieces to dst in order, for a vectored write. It stops when dst has `limit`
// pieces.
func (o *Out) AppendVectors(dst [][]byte, limit int) [][]byte {
	at := o.head
	for i := range o.pins {
		if len(dst) >= limit {
			return dst
		}
		p := &o.pins[i]
		if p.at > at {
			dst = append(dst, o.Buf[at:p.at])
			at = p.at
		}
		if len(p.bytes) > 0 && len(dst) < limit {
			dst = append(dst, p.bytes)
		}
	}
	if at < len(o.Buf) && len(dst) < limit {
		dst = append(dst, o.Buf[at:])
	}
	return dst
}

// Plain returns the unwritten bytes if they include no pinned memory.
func (o *Out) Plain() (b []byte, ok bool) {
	if len(o.pins) > 0 {
		return nil, false
	}
	return o.Buf[o.head:], true
}

// Advance records that n more bytes have been written, and releases the pinned memory that is now fully written. It
// resets Barrier once the output is empty.
func (o *Out) Advance(n int) {
	done := 0
	for i := range o.pins {
		p := &o.pins[i]
		own := min(n, p.at-o.head)
		o.head += own
		n -= own
		if o.head < p.at || n < len(p.bytes) {
			p.bytes = p.bytes[n:]
			o.pinned -= n
			n = 0
			break
		}
		n -= len(p.bytes)
		o.release(*p)
		*p = pin{}
		done++
	}
	if done > 0 {
		left := copy(o.pins, o.pins[done:])
		clear(o.pins[left:])
		o.pins = o.pins[:left]
	}
	o.head += n
	if len(o.pins) == 0 && o.head == len(o.Buf) {
		o.Buf, o.head, o.Barrier = o.Buf[:0], 0, 0
	}
}

// MoveTo appends the unwritten output to dst and empties o. dst keeps the higher of the two Barriers. After a partial
// or delayed write, netio uses MoveTo to transfer the remaining output to the connection, so that the loop can reuse
// its own Out.
func (o *Out) MoveTo(dst *Out) {
	shift := len(dst.Buf) - o.head
	dst.Buf = append(dst.Buf, o.Buf[o.head:]...)
	for _, p := range o.pins {
		p.at += shift
		dst.pins = append(dst.pins, p)
	}
	dst.pinned += o.pinned
	dst.Barrier = max(dst.Barrier, o.Barrier)
	o.empty()
}

// Drop discards the unwritten output, and releases its pinned memory.
func (o *Out) Drop() {
	for _, p := range o.pins {
		o.release(p)
	}
	o.empty()
}

func (o *Out) empty() {
	clear(o.pins)
	o.pins, o.pinned = o.pins[:0], 0
	o.Buf, o.head, o.Barrier = o.Buf[:0], 0, 0
}

func (o *Out) release(p pin) {
	o.pinned -= len(p.bytes)
	if p.owner != nil {
		p.owner.Release(p.token)
	}
}
