package ciphers

import (
	"crypto/tls"
	"slices"
	"strings"
	"testing"
)

func TestCipherLists(t *testing.T) {
	for list, want := range map[string]string{
		"ECDHE-RSA-AES128-GCM-SHA256":               "ECDHE-RSA-AES128-GCM-SHA256",
		"AES128-SHA:!RSA:AES256-SHA, AES256-SHA256": "",
		"kRSA+AESGCM":                            "AES256-GCM-SHA384 AES128-GCM-SHA256",
		"ECDHE+CHACHA20:@STRENGTH":               "ECDHE-ECDSA-CHACHA20-POLY1305 ECDHE-RSA-CHACHA20-POLY1305",
		"EECDH+AESGCM:EDH+AESGCM:!ECDSA":         "ECDHE-RSA-AES256-GCM-SHA384 ECDHE-RSA-AES128-GCM-SHA256",
		"AES256+EECDH:AES256+EDH:!aNULL:!SHA1":   "ECDHE-ECDSA-AES256-GCM-SHA384 ECDHE-RSA-AES256-GCM-SHA384",
		"kEECDH+CHACHA20@STRENGTH":               "ECDHE-ECDSA-CHACHA20-POLY1305 ECDHE-RSA-CHACHA20-POLY1305",
		"ECDH+CHACHA20":                          "ECDHE-ECDSA-CHACHA20-POLY1305 ECDHE-RSA-CHACHA20-POLY1305",
		"@SECLEVEL=2":                            "",
		"AESGCM:-kRSA:!ECDSA":                    "ECDHE-RSA-AES256-GCM-SHA384 ECDHE-RSA-AES128-GCM-SHA256",
		"AES128-SHA:+AES128-SHA:AES128-SHA":      "AES128-SHA",
		"HIGH:!aNULL:!MD5:!SHA1:!SHA256:!SHA384": "",
		"foo:bar":                                "",
		"!ALL":                                   "",
		":":                                      "",
	} {
		var names []string
		for _, id := range ParseCipherList(list) {
			at := slices.IndexFunc(tlsCiphers[:], func(c tlsCipher) bool { return c.id == id })
			names = append(names, tlsCiphers[at].name)
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("%s: %s, want %s", list, got, want)
		}
	}
	if all := ParseCipherList("ALL"); len(all) != len(tlsCiphers) {
		t.Errorf("%d of %d", len(all), len(tlsCiphers))
	}
	for _, c := range append(tls.CipherSuites(), tls.InsecureCipherSuites()...) {
		found := slices.IndexFunc(tlsCiphers[:], func(o tlsCipher) bool { return o.id == c.ID }) >= 0
		outdated := strings.Contains(c.Name, "RC4") || strings.Contains(c.Name, "3DES") // OpenSSL supports none of these
		if is13 := c.SupportedVersions[0] == tls.VersionTLS13; found == (is13 || outdated) {
			t.Errorf("%s: known %v", c.Name, found)
		}
	}
}
