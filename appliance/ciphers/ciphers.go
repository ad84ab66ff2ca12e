package ciphers

import (
	"crypto/tls"
	"slices"
	"strings"
)

// A tlsCipher is a cipher suite that Go supports for TLS 1.2 or earlier, with its OpenSSL name.
type tlsCipher struct {
	name string
	id   uint16
	tags string // the names of the OpenSSL groups that contain the suite
}

// tlsCiphers lists the suites that Go supports. As in OpenSSL, a cipher list cannot select TLS 1.3 suites.
var tlsCiphers = [...]tlsCipher{
	{"ECDHE-ECDSA-AES256-GCM-SHA384", tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, "ECDHE kECDHE aECDSA ECDSA AESGCM AES AES256 SHA384 HIGH TLSv1.2"},
	{"ECDHE-RSA-AES256-GCM-SHA384", tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384, "ECDHE kECDHE aRSA AESGCM AES AES256 SHA384 HIGH TLSv1.2"},
	{"ECDHE-ECDSA-CHACHA20-POLY1305", tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, "ECDHE kECDHE aECDSA ECDSA CHACHA20 SHA256 HIGH TLSv1.2"},
	{"ECDHE-RSA-CHACHA20-POLY1305", tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256, "ECDHE kECDHE aRSA CHACHA20 SHA256 HIGH TLSv1.2"},
	{"ECDHE-ECDSA-AES128-GCM-SHA256", tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, "ECDHE kECDHE aECDSA ECDSA AESGCM AES AES128 SHA256 HIGH TLSv1.2"},
	{"ECDHE-RSA-AES128-GCM-SHA256", tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, "ECDHE kECDHE aRSA AESGCM AES AES128 SHA256 HIGH TLSv1.2"},
	{"ECDHE-ECDSA-AES256-SHA", tls.TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA, "ECDHE kECDHE aECDSA ECDSA AES AES256 SHA SHA1 HIGH TLSv1"},
	{"ECDHE-RSA-AES256-SHA", tls.TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA, "ECDHE kECDHE aRSA AES AES256 SHA SHA1 HIGH TLSv1"},
	{"ECDHE-ECDSA-AES128-SHA256", tls.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256, "ECDHE kECDHE aECDSA ECDSA AES AES128 SHA256 HIGH TLSv1.2"},
	{"ECDHE-RSA-AES128-SHA256", tls.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256, "ECDHE kECDHE aRSA AES AES128 SHA256 HIGH TLSv1.2"},
	{"ECDHE-ECDSA-AES128-SHA", tls.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA, "ECDHE kECDHE aECDSA ECDSA AES AES128 SHA SHA1 HIGH TLSv1"},
	{"ECDHE-RSA-AES128-SHA", tls.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA, "ECDHE kECDHE aRSA AES AES128 SHA SHA1 HIGH TLSv1"},
	{"AES256-GCM-SHA384", tls.TLS_RSA_WITH_AES_256_GCM_SHA384, "RSA kRSA aRSA AESGCM AES AES256 SHA384 HIGH TLSv1.2"},
	{"AES128-GCM-SHA256", tls.TLS_RSA_WITH_AES_128_GCM_SHA256, "RSA kRSA aRSA AESGCM AES AES128 SHA256 HIGH TLSv1.2"},
	{"AES256-SHA", tls.TLS_RSA_WITH_AES_256_CBC_SHA, "RSA kRSA aRSA AES AES256 SHA SHA1 HIGH TLSv1"},
	{"AES128-SHA256", tls.TLS_RSA_WITH_AES_128_CBC_SHA256, "RSA kRSA aRSA AES AES128 SHA256 HIGH TLSv1.2"},
	{"AES128-SHA", tls.TLS_RSA_WITH_AES_128_CBC_SHA, "RSA kRSA aRSA AES AES128 SHA SHA1 HIGH TLSv1"},
}

// legacyCipherGroups are old group names that OpenSSL still accepts and that guides still use.
var legacyCipherGroups = map[string]string{
	"EECDH": "ECDHE", "kEECDH": "kECDHE", "ECDH": "ECDHE", "kECDH": "kECDHE", "SSLv3": "TLSv1", "TLSv1.0": "TLSv1",
}

// ParseCipherList parses a cipher list as OpenSSL does. The list has names and groups, separated by colons, commas or
// spaces. An entry without a prefix is added, one with "-" is removed, and one with "!" is removed permanently. Names
// that OpenSSL or Go does not know are ignored, so the result may be empty.
func ParseCipherList(list string) (chosen []uint16) {
	var never []uint16
	for _, word := range strings.FieldsFunc(list, func(r rune) bool { return strings.ContainsRune(":, ;", r) }) {
		word, _, _ = strings.Cut(word, "@") // ignore @STRENGTH and @SECLEVEL=1: Go chooses the order itself, and has no levels
		name := strings.TrimLeft(word, "!-+")
		for i := range tlsCiphers {
			c := &tlsCiphers[i]
			if !c.named(name) {
				continue
			}
			switch at := slices.Index(chosen, c.id); {
			case word[0] == '!':
				never = append(never, c.id)
				fallthrough
			case word[0] == '-':
				if at >= 0 {
					chosen = slices.Delete(chosen, at, at+1)
				}
			case word[0] != '+' && at < 0 && !slices.Contains(never, c.id): // "+" only changes the order
				chosen = append(chosen, c.id)
			}
		}
	}
	return chosen
}

// named reports whether c matches a word of a cipher list. The word may combine groups with "+".
func (c *tlsCipher) named(word string) bool {
	switch word {
	case "":
		return false
	case c.name, "ALL", "DEFAULT":
		return true
	}
	for _, group := range strings.Split(word, "+") {
		if today := legacyCipherGroups[group]; today != "" {
			group = today
		}
		if !slices.Contains(strings.Fields(c.tags), group) {
			return false
		}
	}
	return true
}
