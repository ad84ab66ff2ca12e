package mysql

import (
	"crypto/tls"
	"testing"
)

// TestCipherName compares the names with those that `openssl ciphers -stdname` prints.
func TestCipherName(t *testing.T) {
	for id, want := range map[uint16]string{
		tls.TLS_AES_128_GCM_SHA256:                      "TLS_AES_128_GCM_SHA256",
		tls.TLS_CHACHA20_POLY1305_SHA256:                "TLS_CHACHA20_POLY1305_SHA256",
		tls.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA:        "ECDHE-ECDSA-AES128-SHA",
		tls.TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA:          "ECDHE-RSA-AES256-SHA",
		tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384:       "ECDHE-RSA-AES256-GCM-SHA384",
		tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256: "ECDHE-RSA-CHACHA20-POLY1305",
		tls.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256:     "ECDHE-ECDSA-AES128-SHA256",
		tls.TLS_RSA_WITH_AES_128_CBC_SHA:                "AES128-SHA",
		tls.TLS_RSA_WITH_AES_128_CBC_SHA256:             "AES128-SHA256",
		tls.TLS_RSA_WITH_AES_256_GCM_SHA384:             "AES256-GCM-SHA384",
	} {
		if have := cipherName(id); have != want {
			t.Errorf("%s, wanted %s", have, want)
		}
	}
}
