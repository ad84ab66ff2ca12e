package link

import "encoding/binary"

const (
	requestHead = 20
	replyHead   = 12

	// LengthMax is the length of the longest request: memcached's largest item plus its command line.
	LengthMax = 1<<30 + 1<<16
)

// Request flags.
const (
	flagLast      = 1 << iota // the stream ends with this request, which may be empty
	flagAnywhere              // the request uses no slot
	flagMany                  // the request also uses other slots
	flagDedicated             // the connection has no other stream, so its session may block indefinitely
	flagTunnel                // the connection becomes a tunnel
	flagFollows               // the request continues the chain of the previous request
	flagAllSlots              // with flagMany: the request is also refused if the table has changed while it ran
)

// Reply flags.
const (
	flagMore   = 1 << iota // another piece follows
	flagMoved              // not executed: this node does not own the slot
	flagClosed             // the remote session has ended
)

// request is the header of a request.
type request struct {
	length, call, epoch, stream uint32
	slot                        uint16
	protocol, flags             uint8
}

func (r *request) append(dst []byte) []byte {
	dst = binary.LittleEndian.AppendUint32(dst, r.length)
	dst = binary.LittleEndian.AppendUint32(dst, r.call)
	dst = binary.LittleEndian.AppendUint32(dst, r.epoch)
	dst = binary.LittleEndian.AppendUint32(dst, r.stream)
	dst = binary.LittleEndian.AppendUint16(dst, r.slot)
	return append(dst, r.protocol, r.flags)
}

func parseRequest(b []byte) request {
	_ = b[requestHead-1]
	return request{
		length: binary.LittleEndian.Uint32(b), call: binary.LittleEndian.Uint32(b[4:]),
		epoch: binary.LittleEndian.Uint32(b[8:]), stream: binary.LittleEndian.Uint32(b[12:]),
		slot: binary.LittleEndian.Uint16(b[16:]), protocol: b[18], flags: b[19],
	}
}

// putReply writes a reply header into the first replyHead bytes of b.
func putReply(b []byte, length uint64, call uint32, flags uint8) {
	_ = b[replyHead-1]
	binary.LittleEndian.PutUint32(b, uint32(length))
	binary.LittleEndian.PutUint32(b[4:], call)
	b[8], b[9], b[10], b[11] = flags, byte(length>>32), byte(length>>40), 0
}

func parseReply(b []byte) (length uint64, call uint32, flags uint8) {
	_ = b[replyHead-1]
	length = uint64(binary.LittleEndian.Uint32(b)) | uint64(binary.LittleEndian.Uint16(b[9:]))<<32
	return length, binary.LittleEndian.Uint32(b[4:]), b[8]
}
