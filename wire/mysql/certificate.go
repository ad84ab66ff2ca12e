package mysql

import (
	"crypto/tls"
	"crypto/x509/pkix"
	"strings"
)

// attributes holds the abbreviations of the attributes in a certificate's distinguished names.
var attributes = map[string]string{
	"2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.10": "O", "2.5.4.11": "OU",
	"1.2.840.113549.1.9.1": "emailAddress", "0.9.2342.19200300.100.1.25": "DC",
}

// The function `slashed` formats a distinguished name as in GRANT … REQUIRE SUBJECT: /C=SE/O=MySQL AB.
func slashed(name pkix.Name) string {
	var b strings.Builder
	for _, part := range name.Names {
		short, ok := attributes[part.Type.String()]
		if !ok {
			short = part.Type.String()
		}
		text, _ := part.Value.(string)
		b.WriteString("/" + short + "=" + text)
	}
	return b.String()
}

// cipherParts converts the standard name of a cipher to OpenSSL's, which GRANT … REQUIRE CIPHER uses. In TLS 1.3 the
// names are the same.
var cipherParts = strings.NewReplacer("TLS_RSA_WITH_", "", "TLS_", "", "_WITH_", "-", "AES_128", "AES128", "AES_256", "AES256", "_CBC_", "-",
	"POLY1305_SHA256", "POLY1305", "_", "-")

func cipherName(id uint16) string {
	name := tls.CipherSuiteName(id)
	if !strings.Contains(name, "_WITH_") {
		return name
	}
	return cipherParts.Replace(name)
}

// tlsConfig returns the settings for TLS, or nil if TLS is not offered.
func (c *conn) tlsConfig() (settings *tls.Config) {
	if c.server.TLS != nil {
		settings = c.server.TLS()
	}
	if settings == nil && c.greeting.SelfSigned && c.server.SelfSigned != nil {
		return c.server.SelfSigned()
	}
	return settings
}

// isSecure reports whether the connection uses TLS or a Unix socket.
func (c *conn) isSecure() bool {
	return c.stream.TLS() != nil || c.stream.LocalAddr().Network() == "unix"
}
