package cipher

import (
	"bytes"
	"testing"
)

// FuzzDecoders checks that each decoder reverses its encoder, and bounds its result for any other input.
func FuzzDecoders(f *testing.F) {
	key := []byte("key")
	text := bytes.Repeat([]byte("sixteen bytes.. "), 3)
	for _, data := range [][]byte{nil, text, Compress(nil, text), EncryptAES(nil, text, key), EncryptDES(nil, text[1:], key)} {
		f.Add(data, key)
	}
	uncompress := func(dst, text, _ []byte) ([]byte, bool) { return Uncompress(dst, text, 1<<20) }
	f.Fuzz(func(t *testing.T, data, key []byte) {
		for name, c := range map[string]struct {
			encoded  []byte
			decode   func(dst, text, key []byte) ([]byte, bool)
			bytesMax int
		}{
			"AES":      {EncryptAES(nil, data, key), DecryptAES, len(data)},
			"AES 8":    {EncryptAES(nil, data, key), DecryptAESChecked, len(data)},
			"DES":      {EncryptDES(nil, data, key), DecryptDES, len(data)},
			"COMPRESS": {Compress(nil, data), uncompress, 1 << 20},
			"ENCODE":   {Encode(nil, data, key), func(dst, text, key []byte) ([]byte, bool) { return Decode(dst, text, key), true }, len(data)},
		} {
			if plain, ok := c.decode(nil, c.encoded, key); !ok || !bytes.Equal(plain, data) {
				t.Fatalf("%s: decoded as %q, %v", name, plain, ok)
			}
			if plain, ok := c.decode(nil, data, key); ok && len(plain) > c.bytesMax {
				t.Fatalf("%s: %d bytes", name, len(plain))
			}
		}
	})
}
