package mysqld

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/pandabeardb/panda/appliance/ciphers"
	"github.com/pandabeardb/panda/appliance/credentials"
	"github.com/pandabeardb/panda/internal/configfiles"
)

var tlsVersions = map[string]uint16{"TLSv1": tls.VersionTLS10, "TLSv1.1": tls.VersionTLS11, "TLSv1.2": tls.VersionTLS12, "TLSv1.3": tls.VersionTLS13}

// loadTLS reads the files that the ssl options name. It returns nil if they name no certificate.
func (c *Config) loadTLS() (*tls.Config, error) {
	option := func(name string) string { text, _ := c.text(name); return text }
	cert, key := option("ssl_cert"), option("ssl_key")
	if c.isUnset("ssl") {
		return nil, nil
	}
	if cert == "" && key == "" {
		if generates, _ := c.text("auto_generate_certs"); c.personality.GeneratesCertificate() && generates != "OFF" {
			_, err := c.tlsSettings() // for selfSignedTLS
			return nil, err
		}
		if c.isSet("ssl") || option("ssl_ca")+option("ssl_capath")+option("ssl_cipher") != "" {
			c.warn("the --ssl options are ignored, and connections are not encrypted: --ssl-cert and --ssl-key are missing")
		}
		return nil, nil
	}
	own, err := credentials.LoadKeyPair(cmp.Or(cert, key), cmp.Or(key, cert))
	if err != nil {
		return nil, fmt.Errorf("ssl_cert, ssl_key: %w", err)
	}
	return c.tlsSettings(own)
}

// selfSignedTLS returns mysql.Config.SelfSigned. Without TLS, the default settings of many clients refuse
// caching_sha2_password. The certificate lasts as long as the listener.
func (c *Config) selfSignedTLS(log *slog.Logger) func() *tls.Config {
	if c.isUnset("ssl") {
		return nil
	}
	c = c.clone()
	return sync.OnceValue(func() *tls.Config {
		own, failed := generateCertificate()
		settings, err := c.tlsSettings(own)
		if err = cmp.Or(failed, err); err != nil {
			log.Error("[mysql] TLS is not offered", "error", err)
			return nil
		}
		settings.MinVersion = max(settings.MinVersion, tls.VersionTLS12)
		return settings
	})
}

func generateCertificate() (tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return tls.Certificate{}, err
	}
	now := time.Now()
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "panda self-signed"}, NotBefore: now.AddDate(0, 0, -1), NotAfter: now.AddDate(10, 0, 0)}
	signed, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	return tls.Certificate{Certificate: [][]byte{signed}, PrivateKey: key}, err
}

// tlsSettings applies the options for versions, ciphers and the certificates of clients.
func (c *Config) tlsSettings(own ...tls.Certificate) (*tls.Config, error) {
	option := func(name string) string { text, _ := c.text(name); return text }
	settings := &tls.Config{Certificates: own}
	versions := strings.Split(cmp.Or(option("tls_version"), c.defaultVariables().Text("tls_version")), ",") // in ascending order
	settings.MinVersion, settings.MaxVersion = tlsVersions[versions[0]], tlsVersions[versions[len(versions)-1]]
	if list := option("ssl_cipher"); list != "" {
		if settings.CipherSuites = ciphers.ParseCipherList(list); settings.CipherSuites == nil {
			c.warn("--ssl-cipher=%s is not supported: none of these ciphers is available, so the default ones are offered", list)
		}
	}
	authorities := x509.NewCertPool()
	if name := option("ssl_ca"); name != "" {
		text, err := configfiles.ReadCurrent(name)
		if err != nil {
			return nil, fmt.Errorf("ssl_ca: %w", err)
		}
		if !authorities.AppendCertsFromPEM(credentials.NormalizePEM(text)) {
			return nil, fmt.Errorf("ssl_ca: %s has no certificate", name)
		}
	}
	if folder := option("ssl_capath"); folder != "" && !appendFolder(authorities, folder) {
		c.warn("--ssl-capath=%s is ignored: no certificate can be read there", folder)
	}
	if !authorities.Equal(x509.NewCertPool()) {
		settings.ClientCAs, settings.ClientAuth = authorities, tls.VerifyClientCertIfGiven
	}
	return settings, nil
}

// appendFolder adds the certificates that OpenSSL finds in a folder: those under hashed names such as 1a2b3c4d.0.
func appendFolder(pool *x509.CertPool, folder string) (found bool) {
	names, _ := configfiles.List(folder)
	for _, name := range names {
		if hashed, _ := filepath.Match("????????.[0-9]*", name); hashed {
			text, _ := configfiles.ReadCurrent(filepath.Join(folder, name))
			found = pool.AppendCertsFromPEM(credentials.NormalizePEM(text)) || found
		}
	}
	return found
}
