package sqlproxy

import (
	"bytes"
	"encoding/binary"
	"net"
	"testing"
)

// A bufferConn reads what was written to it.
type bufferConn struct {
	net.Conn
	data bytes.Buffer
}

func (c *bufferConn) Read(p []byte) (int, error)  { return c.data.Read(p) }
func (c *bufferConn) Write(p []byte) (int, error) { return c.data.Write(p) }

// FuzzStream splits any bytes into frames, which must encode to the same bytes. It also reads them as a call.
func FuzzStream(f *testing.F) {
	sent := new(bufferConn)
	s := newStream(sent, 1)
	if err := s.sendObject(frameCall, &call{Op: callOpen}); err != nil {
		f.Fatal(err)
	}
	s.send(append(s.begin(frameRow), "row"...))
	f.Add(sent.data.Bytes())
	f.Add(sent.data.Bytes()[:sent.data.Len()-1])
	f.Add(append(binary.LittleEndian.AppendUint32(nil, frameMax+1), 0))
	f.Fuzz(func(t *testing.T, data []byte) {
		open := func() *stream { return newStream(&bufferConn{data: *bytes.NewBuffer(data)}, 1) }
		in, echo := open(), new(bufferConn)
		for out := newStream(echo, 1); ; {
			if head, _ := in.in.Peek(frameHead); len(head) == frameHead {
				if size := binary.LittleEndian.Uint32(head); size > 1<<20 && size <= frameMax {
					return // a frame may have this size, but allocating it would slow the search
				}
			}
			kind, payload, err := in.receive()
			if err != nil {
				break
			}
			if err := out.send(append(out.begin(kind), payload...)); err != nil || !bytes.HasPrefix(data, echo.data.Bytes()) {
				t.Fatalf("the frames encode to %q, %v", echo.data.Bytes(), err)
			}
		}
		if err := open().receiveObject(frameCall, new(call)); err == nil && echo.data.Len() == 0 {
			t.Fatal("a call is accepted without a whole frame")
		}
	})
}
