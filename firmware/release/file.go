package release

import (
	"bufio"
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"regexp"
	"strings"
)

const (
	headerMax = 1024    // four times the size of a header
	sizeMax   = 1 << 30 // far above any image
)

var versionForm = regexp.MustCompile(`^[0-9A-Za-z][0-9A-Za-z.-]{0,63}$`)

// Write writes the signed update file of a version.
func Write(w io.Writer, version string, program []byte, key ed25519.PrivateKey) error {
	if !versionForm.MatchString(version) {
		return fmt.Errorf("%q is not a valid version", version)
	}
	head := fmt.Appendf(nil, "panda-appliance 1\nversion %s\nsize %d\nsha256 %x\n", version, len(program), sha256.Sum256(program))
	head = fmt.Appendf(head, "signature %s\n\n", base64.StdEncoding.EncodeToString(ed25519.Sign(key, head)))
	_, err := w.Write(append(head, program...))
	return err
}

// File is an update file that is being received. Reading from it returns the program. If the program is truncated or
// damaged, reading ends with an error, never with io.EOF.
type File struct {
	Version string
	Size    int64
	from    io.Reader
	left    int64
	sum     hash.Hash
	want    []byte
}

// Read reads the header of an update file, and rejects the file unless one of the keys has signed it.
func Read(r io.Reader, keys []ed25519.PublicKey) (*File, error) {
	b := bufio.NewReaderSize(r, headerMax)
	var head []byte
	for {
		line, err := b.ReadSlice('\n')
		if err != nil || len(head)+len(line) > headerMax {
			return nil, errors.New("this is not an update file for the appliance")
		}
		text, ok := bytes.CutPrefix(line, []byte("signature "))
		if !ok {
			head = append(head, line...)
			continue
		}
		signature, err := base64.StdEncoding.DecodeString(strings.TrimSpace(string(text)))
		if err != nil || !signed(head, signature, keys) {
			return nil, errors.New("the signature does not match any key that this machine trusts")
		}
		break
	}
	f := &File{from: b, sum: sha256.New()}
	digits := ""
	if _, err := fmt.Sscanf(string(head), "panda-appliance 1\nversion %s\nsize %d\nsha256 %s\n", &f.Version, &f.Size, &digits); err != nil {
		return nil, fmt.Errorf("the update file has an unknown format: %w", err)
	}
	var err error
	if f.want, err = hex.DecodeString(digits); err != nil || !versionForm.MatchString(f.Version) || f.Size <= 0 || f.Size > sizeMax {
		return nil, errors.New("the header contains invalid values")
	}
	f.left = f.Size
	_, err = b.Discard(1) // the empty line
	return f, err
}

func signed(head, signature []byte, keys []ed25519.PublicKey) bool {
	for _, key := range keys {
		if ed25519.Verify(key, head, signature) {
			return true
		}
	}
	return false
}

func (f *File) Read(b []byte) (n int, err error) {
	if f.left == 0 {
		if !bytes.Equal(f.sum.Sum(nil), f.want) {
			return 0, errors.New("the program is damaged: its checksum does not match")
		}
		return 0, io.EOF
	}
	n, err = f.from.Read(b[:min(int64(len(b)), f.left)])
	f.sum.Write(b[:n])
	f.left -= int64(n)
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
		if f.left == 0 {
			err = nil // the next call verifies the checksum
		}
	}
	return n, err
}

// ParseKeys parses base64 public keys, one per line.
func ParseKeys(text string) (keys []ed25519.PublicKey, err error) {
	for line := range strings.FieldsSeq(text) {
		b, e := base64.StdEncoding.DecodeString(line)
		if e != nil || len(b) != ed25519.PublicKeySize {
			err = errors.Join(err, fmt.Errorf("%q is not an ed25519 public key", line))
			continue
		}
		keys = append(keys, b)
	}
	return keys, err
}
