package client

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"
)

// A recording is a connection that replays a server's bytes, and discards the client's.
type recording struct {
	net.Conn
	in io.Reader
}

func (r recording) Read(p []byte) (int, error) { return r.in.Read(p) }
func (recording) Write(p []byte) (int, error)  { return len(p), nil }
func (recording) LocalAddr() net.Addr          { return &net.TCPAddr{} }
func (recording) Close() error                 { return nil }
func (recording) SetDeadline(time.Time) error  { return nil }

// A transcript is an Output that prints what it receives.
type transcript struct{ strings.Builder }

func (t *transcript) print(x any) error {
	_, err := fmt.Fprintf(t, "%#v\n", x)
	return err
}

func (t *transcript) Columns(columns []Column) error { return t.print(columns) }
func (t *transcript) Row(values [][]byte) error      { return t.print(values) }
func (t *transcript) End(s Status) error             { return t.print(s) }

func packets(bodies ...string) (stream []byte) {
	for _, body := range bodies {
		stream = append(binary.LittleEndian.AppendUint32(stream, uint32(len(body))), body...)
	}
	return stream
}

// converse logs in and runs a statement on a server that sends the given bytes.
func converse(stream []byte, compress bool) (results string, err error) {
	c, err := LoginWith(recording{in: bytes.NewReader(stream)}, Options{User: "u", Password: "p", Compress: compress, PacketMax: 1 << 16})
	if err != nil {
		return "", err
	}
	var out transcript
	err = c.Run([]byte("SELECT 1"), &out)
	return out.String(), err
}

// FuzzReplies reads its input as a server's side of a login, as compressed frames, and as the reply to a statement. A
// reply must give the same results with and without compression.
func FuzzReplies(f *testing.F) {
	const ok, eof = "\x00\x01\xfc\x02\x01\x02\x00\x00\x00", "\xfe\x00\x00\x0a\x00"
	greeting := "\x0a8.4.0\x00\x01\x00\x00\x00scramble\x00\xff\xff\x2d\x02\x00\xff\xff\x15" + strings.Repeat("\x00", 10) + "twelve bytes\x00"
	reply := packets("\x01", "\x03def\x01d\x01t\x01t\x01a\x01a\x0c?\x00\x04\x00\x00\x00\x01\x00\x00\x00\x00\x00", eof, "\x011", "\xfb", eof, ok)
	login := string(packets(greeting, ok))
	if results, err := converse([]byte(login+string(reply)), false); err != nil || strings.Count(results, "\n") != 5 {
		f.Fatal(results, err)
	}
	deflate, _ := zlib.NewWriterLevel(nil, zlib.HuffmanOnly) // the level whose Reset is cheap
	frame := func(plain []byte) string {
		var body bytes.Buffer
		deflate.Reset(&body)
		deflate.Write(plain)
		deflate.Close()
		head := binary.LittleEndian.AppendUint64(nil, uint64(body.Len())|uint64(len(plain))<<32)
		return string(head[:frameHead]) + body.String()
	}
	f.Add(reply)
	f.Add([]byte(frame(reply)))
	f.Add(packets("\xff\x28\x04#42000text"))
	f.Add(packets(greeting, "\xfe"+cachingSHA2+"\x00twenty bytes of salt\x00", "\x01\x04", "\x01-----BEGIN PUBLIC KEY-----", ok))
	f.Fuzz(func(t *testing.T, data []byte) {
		converse(data, false)
		converse([]byte(login+string(data)), true)
		if len(data) < 2 {
			return
		}
		want, wantErr := converse([]byte(login+string(data)), false)
		got, err := converse([]byte(login+frame(data[:len(data)/2])+frame(data[len(data)/2:])), true)
		if got != want || fmt.Sprint(err) != fmt.Sprint(wantErr) {
			t.Fatalf("compressed: %s%v\nplain: %s%v", got, err, want, wantErr)
		}
	})
}
