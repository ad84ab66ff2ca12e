package appliance

import (
	"crypto/tls"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/appliance/ciphers"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/internal/configfiles"
	"github.com/pandabeardb/panda/wire/memcache"
)

// certificates holds the TLS configuration. The configuration is loaded at startup, and reloaded by SIGHUP and
// refresh_certs. A connection keeps the certificates that it started with.
type certificates struct {
	config  *config.TLS
	tickets bool
	suites  []uint16 // for TLS 1.2 and earlier; nil: Go's defaults

	mu          sync.Mutex // serializes reloads
	current     atomic.Pointer[policies]
	refreshedMS atomic.Int64 // time of the last reload; 0: never

	// bases are the configurations that listeners pass to crypto/tls. They last for the node's lifetime, so that
	// session tickets stay valid after a reload.
	bases policies
}

// policies holds a configuration for each TLS mode of a listener.
type policies [config.PolicyTLS + 1]*tls.Config

// loadCertificates loads the files for -Z, or returns nil without -Z. Errors use memcached's wording.
func loadCertificates(c *config.Config) (*certificates, error) {
	if c.TLS == nil {
		return nil, nil
	}
	// memcached lets clients resume sessions by tickets, regardless of ssl_session_cache.
	certs := &certificates{config: c.TLS, tickets: c.TLS.SessionCache || c.AsMemcached}
	read := func(name string) ([]byte, error) {
		if early, ok := c.TLS.Early[name]; ok {
			return early, nil
		}
		return configfiles.ReadCurrent(name)
	}
	if _, err := readTLSFiles(c.TLS, read); err != nil { // check the files first, as memcached does
		return nil, err
	}
	var err error
	if certs.suites, err = cipherSuites(c.TLS.Ciphers); err != nil {
		return nil, err
	}
	if err := certs.load(read); err != nil {
		return nil, err
	}
	for s := range certs.bases {
		certs.bases[s] = certs.policy(config.Security(s), nil)
		certs.bases[s].GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
			return certs.current.Load()[s], nil
		}
	}
	return certs, nil
}

// base returns the configuration for a listener with this TLS mode, or nil for plain text.
func (c *certificates) base(s config.Security) *tls.Config {
	if c == nil || s == config.PlainText {
		return nil
	}
	return c.bases[s]
}

// load reads the files, and makes new connections use them. After an error, nothing has changed.
func (c *certificates) load(read func(string) ([]byte, error)) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	files, err := readTLSFiles(c.config, read)
	if err != nil {
		return err
	}
	next := new(policies)
	for s := range next {
		next[s] = c.policy(config.Security(s), files)
	}
	c.current.Store(next)
	return nil
}

// policy builds the configuration for one TLS mode.
func (c *certificates) policy(s config.Security, files *tlsFiles) *tls.Config {
	p := &tls.Config{
		MinVersion:             uint16(tls.VersionTLS10 + c.config.MinVersion),
		MaxVersion:             c.config.MaxVersion,
		CipherSuites:           c.suites,
		SessionTicketsDisabled: !c.tickets,
		// A reply is sent in one write, so segment-sized records would only add overhead.
		DynamicRecordSizingDisabled: true,
	}
	if files == nil {
		return p
	}
	p.Certificates = []tls.Certificate{files.certificate}
	p.ClientCAs = files.authorities
	switch {
	case c.config.NeedsCertificate(s):
		p.ClientAuth = tls.RequireAndVerifyClientCert
	case s == config.PolicyTLS && c.config.VerifyMode == 1:
		p.ClientAuth = tls.VerifyClientCertIfGiven
	}
	return p
}

// reconfigure makes new connections use other settings and files. After an error, nothing has changed.
func (c *certificates) reconfigure(t *config.TLS) error {
	suites, err := cipherSuites(t.Ciphers)
	if err != nil {
		return err
	}
	trial := &certificates{config: t, tickets: t.SessionCache, suites: suites}
	if err := trial.load(configfiles.ReadCurrent); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.config, c.tickets, c.suites = t, t.SessionCache, suites
	c.current.Store(trial.current.Load())
	return nil
}

// refresh reads the certificates again.
func (c *certificates) refresh() error {
	err := c.load(configfiles.ReadCurrent)
	if err == nil {
		c.refreshedMS.Store(time.Now().UnixMilli())
	}
	return err
}

// readEarly reads the files before privileges are dropped, as memcached does, because the new user may not be allowed
// to read the key.
func readEarly(c *config.TLS) {
	if c == nil {
		return
	}
	c.Early = map[string][]byte{}
	for _, name := range []string{c.ChainCert, c.Key, c.CACert} {
		if b, err := configfiles.ReadCurrent(name); err == nil { // otherwise the later read reports the error
			c.Early[name] = b
		}
	}
}

// refreshCertificates implements the refresh_certs command, and returns its error reply or "". It blocks the calling
// loop for about a millisecond.
func (n *Node) refreshCertificates() string {
	if err := n.tls.refresh(); err != nil {
		n.log.Error("keeping the previous certificates", "error", err)
		return err.Error() + "\r\n"
	}
	n.log.Info("reloaded the certificates")
	return ""
}

// reloadCertificates reloads the certificates on SIGHUP.
func (n *Node) reloadCertificates() {
	if n.tls != nil {
		n.refreshCertificates()
	}
	n.redis.reloadCertificates()
}

// refresher returns the sessions' interface to the certificates.
func (n *Node) refresher() *memcache.Certificates {
	if n.tls == nil {
		return nil
	}
	return &memcache.Certificates{Refresh: n.refreshCertificates, RefreshedMS: n.tls.refreshedMS.Load}
}

// cipherSuites parses an OpenSSL cipher list. "" selects Go's defaults.
func cipherSuites(list string) ([]uint16, error) {
	suites := ciphers.ParseCipherList(list)
	if len(suites) == 0 && list != "" {
		return nil, &cipherError{list}
	}
	return suites, nil
}
