package credentials

import (
	"bytes"
	"crypto/tls"

	"github.com/pandabeardb/panda/internal/configfiles"
	"github.com/pandabeardb/panda/internal/textfile"
)

// NormalizePEM returns the content of a PEM file in UTF-8, without a byte order mark. It returns other content, such as
// DER, unchanged.
func NormalizePEM(data []byte) []byte {
	if text, err := textfile.Decode(data); err == nil && bytes.Contains(text, []byte("-----BEGIN ")) {
		return text
	}
	return data
}

// LoadKeyPair is like tls.LoadX509KeyPair, but accepts a byte order mark and UTF-16.
func LoadKeyPair(certificateFile, keyFile string) (tls.Certificate, error) {
	certificate, err := configfiles.ReadCurrent(certificateFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := configfiles.ReadCurrent(keyFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(NormalizePEM(certificate), NormalizePEM(key))
}
