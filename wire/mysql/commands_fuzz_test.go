package mysql

import (
	"bytes"
	"compress/zlib"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/binlog/master"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

func (*session) RegisterSlave(master.Host) error { return nil }

func (*session) DumpBinaryLog(*master.Request, master.Stream) error {
	return errno.New(errno.SpecificAccessDeniedError, "REPLICATION SLAVE")
}

// FuzzCommands sends any commands, one for each line, with and without compression. The replies must be the same. It
// also sends its input as frames. The server must not panic, and must close each connection at the end of its input.
func FuzzCommands(f *testing.F) {
	deflate, _ := zlib.NewWriterLevel(nil, zlib.HuffmanOnly) // the level whose Reset is cheap
	frame := func(plain []byte, number byte) []byte {
		var body bytes.Buffer
		deflate.Reset(&body)
		deflate.Write(plain)
		deflate.Close()
		return slices.Concat(packetHead(body.Len(), number), packetHead(len(plain), 0)[:3], body.Bytes())
	}
	f.Add([]byte("\x03SELECT 1\n\x02db\n\x04t\x00%\n\x0c\x01\x00\x00\x00\n\x1b\x01\x00\n\x07\x04\n\x1f\n\x11root\x00\x00db\x00\x21\x00"))
	f.Add([]byte("\x16?\n\x18\x01\x00\x00\x00\x00\x00ab\n\x17\x01\x00\x00\x00\x01\x01\x00\x00\x00\x00\x01\xfd\x00\n\x1c\x01\x00\x00\x00\x02\x00\x00\x00\n\x1a\x01\x00\x00\x00\n\x19\x01\x00\x00\x00"))
	f.Add([]byte("\x15\x02\x00\x00\x00\x01h\x01u\x01p" + strings.Repeat("\x00", 10) + "\n\x1e" + strings.Repeat("\x00", 30)))
	f.Add(frame(packet("\x12\x04\x00\x00\x00\x01\x00\x02\x00\x00\x00log.1", 0), 0))
	panics := make(chan any, 3)
	e := newEngine()
	e.recovered = func(cause any) { panics <- cause }
	address := serve(f, e)
	f.Fuzz(func(t *testing.T, data []byte) {
		const quit, changeUser = "\x01", "\x11"
		var plain, frames []byte
		for command := range strings.SplitSeq(string(data)+"\n"+quit, "\n") {
			p := packet(command, 0)
			plain, frames = append(plain, p...), slices.Concat(frames, frame(p[:len(p)/2], 0), frame(p[len(p)/2:], 1))
		}
		want, got := bodies(converse(t, address, plain, false, false)), bodies(inflate(t, converse(t, address, frames, true, false)))
		if got != want && !bytes.Contains(data, []byte(changeUser)) { // which may take the next command as its password
			t.Errorf("compressed: %q\nplain: %q", got, want)
		}
		converse(t, address, data, true, true)
		if len(panics) > 0 {
			t.Errorf("the server has panicked: %v", <-panics)
		}
		e.mu.Lock()
		e.sessions = nil
		e.mu.Unlock()
	})
}

func packetHead(size int, number byte) []byte {
	return []byte{byte(size), byte(size >> 8), byte(size >> 16), number}
}

func packet(body string, number byte) []byte { return append(packetHead(len(body), number), body...) }

func sizeAt(p []byte) int { return int(p[0]) | int(p[1])<<8 | int(p[2])<<16 }

// converse logs in, sends the input, and returns all that the server sends after the login.
func converse(t *testing.T, address string, input []byte, compress, hangUp bool) []byte {
	c, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: address})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(time.Minute))
	skipPacket := func() {
		head := make([]byte, headSize)
		io.ReadFull(c, head)
		if body, _ := io.ReadAll(io.LimitReader(c, int64(sizeAt(head)))); len(body) == 0 || body[0] == 0xff {
			t.Fatalf("the login has failed: %q", body)
		}
	}
	flags := map[bool]string{false: "\x05\xa2\x00\x00", true: "\x25\xa2\x00\x00"}[compress]
	skipPacket()
	c.Write(packet(flags+"\x00\x00\x00\x01\x21"+strings.Repeat("\x00", 23)+"root\x00\x00", 1))
	skipPacket()
	go func() { // ends with the connection
		if c.Write(input); hangUp {
			c.CloseWrite()
		}
	}()
	output, err := io.ReadAll(c)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatal("the server has not closed the connection")
	}
	return output
}

func inflate(t *testing.T, frames []byte) (plain []byte) {
	for ; len(frames) > 0; frames = frames[frameHead+sizeAt(frames):] {
		body := frames[frameHead:][:sizeAt(frames)]
		if size := sizeAt(frames[headSize:]); size > 0 {
			r, err := zlib.NewReader(bytes.NewReader(body))
			if err == nil {
				body, err = io.ReadAll(r)
			}
			if err != nil || len(body) != size {
				t.Fatalf("a frame has %d bytes, not %d: %v", len(body), size, err)
			}
		}
		plain = append(plain, body...)
	}
	return plain
}
