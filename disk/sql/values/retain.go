package values

import "slices"

const retainChunkBytes = 8 << 10 // size of the buffer that retained strings share

// Retain returns a copy that stays valid when the evaluation context's memory is reused. Its bytes are appended to the
// buffer `room`, which several values share.
func (v Value) Retain(room []byte) (Value, []byte) {
	if v.decimal != nil {
		d := *v.decimal
		v.decimal = &d
	}
	if v.text == nil {
		return v, room
	}
	all := v.ownedBytes()
	if cap(room)-len(room) < len(all) {
		room = make([]byte, 0, max(retainChunkBytes, len(all)))
	}
	at := len(room)
	room = append(room, all...)
	v.text = slices.Clip(room[at:])[:len(v.text)]
	return v, room
}
