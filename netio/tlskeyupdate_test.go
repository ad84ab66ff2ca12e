package netio_test

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/tls"
	"encoding/binary"
	"encoding/hex"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/netio/netiotest"
)

// updater is the sending half of a TLS 1.3 client that updates its keys, which the crypto/tls client never does. See
// RFC 8446, sections 4.6.3, 5.2 and 7.
type updater struct {
	t      testing.TB
	secret []byte
	aead   cipher.AEAD
	iv     []byte
	seq    uint64
}

// newUpdater performs a handshake. The client's records must then be made by the updater.
func newUpdater(t testing.TB, l *netiotest.Loop) (*netiotest.TLSClient, *updater) {
	var log bytes.Buffer
	config := clientTLS()
	config.MinVersion, config.KeyLogWriter = tls.VersionTLS13, &log
	c := l.DialTLS(config)
	for line := range strings.Lines(log.String()) {
		if f := strings.Fields(line); f[0] == "CLIENT_TRAFFIC_SECRET_0" {
			secret, err := hex.DecodeString(f[2])
			if err != nil || len(secret) != sha256.Size {
				t.Skipf("the negotiated cipher does not use SHA-256: %q, %v", line, err)
			}
			u := &updater{t: t}
			u.rekey(secret)
			return c, u
		}
	}
	t.Fatal("no secret in the log")
	return nil, nil
}

func (u *updater) expand(label string, n int) []byte {
	label = "tls13 " + label
	info := binary.BigEndian.AppendUint16(nil, uint16(n))
	info = append(append(append(info, byte(len(label))), label...), 0)
	key, err := hkdf.Expand(sha256.New, u.secret, string(info), n)
	if err != nil {
		u.t.Fatal(err)
	}
	return key
}

func (u *updater) rekey(secret []byte) {
	u.secret, u.seq = secret, 0
	block, err := aes.NewCipher(u.expand("key", 16))
	if err == nil {
		u.aead, err = cipher.NewGCM(block)
	}
	if err != nil {
		u.t.Fatal(err)
	}
	u.iv = u.expand("iv", 12)
}

// seal encrypts an application data or handshake record.
func (u *updater) seal(kind byte, plain string) string {
	nonce := bytes.Clone(u.iv)
	for i, b := range binary.BigEndian.AppendUint64(nil, u.seq) {
		nonce[4+i] ^= b
	}
	u.seq++
	record := binary.BigEndian.AppendUint16([]byte{23, 3, 3}, uint16(len(plain)+1+u.aead.Overhead()))
	return string(u.aead.Seal(record, nonce, append([]byte(plain), kind), record))
}

func (u *updater) data(plain string) string { return u.seal(23, plain) }

// update returns a record that updates the keys and asks the peer to do the same.
func (u *updater) update() string {
	record := u.seal(22, "\x18\x00\x00\x01\x01")
	u.rekey(u.expand("traffic upd", sha256.Size))
	return record
}

// updates returns the records of n key updates.
func (u *updater) updates(n int) (records string) {
	for range n {
		records += u.update()
	}
	return records
}

// updatesMax is how many key updates crypto/tls tolerates between two data records. The limit applies to the client
// too, since the server answers each update with its own.
const updatesMax = 15

func TestTLSKeyUpdates(t *testing.T) {
	l, _ := newTLSToys(t, 0, netiotest.Options{})
	for _, piece := range []int{1000, 7, 1} {
		c, u := newUpdater(t, l)
		for range 20 {
			records := u.data("echo a\n") + u.updates(5) + u.data("echo ") + u.update() + u.data("b\n") + u.updates(5)
			c.Client.SendSplit(records, piece)
			wantString(t, "replies", c.Recv(), "a\nb\n")
		}
	}
	wantInt(t, "errors", int(l.TLS.Errors.Load()), 0)
}

// TestTLSTooManyKeyUpdates checks that a client that sends only key updates is disconnected.
func TestTLSTooManyKeyUpdates(t *testing.T) {
	l, _ := newTLSToys(t, 0, netiotest.Options{})
	c, u := newUpdater(t, l)
	c.Client.Send(u.updates(updatesMax + 2))
	if !c.Closed() {
		t.Error("the connection is still open")
	}
	wantInt(t, "errors", int(l.TLS.Errors.Load()), 1)
}

// TestTLSUnreadKeyUpdates checks that unread replies to key updates are bounded, and that reading resumes once the client
// has read them.
func TestTLSUnreadKeyUpdates(t *testing.T) {
	const pieces, size, answer = 100, 100, 27
	l, _ := newTLSToys(t, 0, netiotest.Options{ReadMax: 500})
	c, u := newUpdater(t, l)
	c.SetWindow(0)
	script := "put 10000\n" + strings.Repeat("p", pieces*size)
	sent := u.data(script[:10])
	for i := range pieces {
		sent += u.updates(updatesMax) + u.data(script[10+i*size:][:size])
	}
	c.Client.Send(sent)
	read := len(sent) - c.Unread()
	if most := (4<<10/answer + 3*updatesMax) * (size + 50); read > most {
		t.Errorf("%d bytes were read, want at most %d while the client reads no replies", read, most)
	}
	c.SetWindow(1000)
	answers := ""
	for records := c.RecvOnce(); records != ""; records = c.RecvOnce() {
		answers += records
	}
	wantInt(t, "unread", c.Unread(), 0)
	wantInt(t, "commands", c.Session().(*toy).ran, 1)
	wantInt(t, "records", recordsIn(answers), pieces*updatesMax+1)
}
