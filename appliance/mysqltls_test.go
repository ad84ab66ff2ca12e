package appliance

import (
	"crypto/tls"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/pandabeardb/panda/appliance/mysqld"
)

// ssl-cipher limits the ciphers, and ssl-capath names the CAs. If both skip-ssl and ssl-cert are given, the later one
// wins.
func TestMySQLTLSOptions(t *testing.T) {
	a, dir, authorities := newAuthority(t, "ca"), t.TempDir(), t.TempDir()
	a.issue("server")
	if err := os.Link(a.file("ca.pem"), filepath.Join(authorities, "1a2b3c4d.0")); err != nil {
		t.Fatal(err)
	}
	own := []string{"--ssl-cert=" + a.file("server.pem"), "--ssl-key=" + a.file("server.key")}
	const chosen, other = tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256
	known, stranger := a.issue("client"), newAuthority(t, "ca").issue("client")
	for _, c := range []struct {
		options     []string
		cipher      uint16
		certificate tls.Certificate
		want        bool
	}{
		{append([]string{"--skip-ssl", "--ssl-cipher=ECDHE-ECDSA-AES256-GCM-SHA384", "--ssl-capath=" + authorities}, own...), chosen, known, true},
		{append([]string{"--ssl-cipher=ECDHE-ECDSA-AES256-GCM-SHA384"}, own...), other, known, false},
		{append([]string{"--ssl-capath=" + authorities}, own...), chosen, stranger, false},
		{append(own[:2:2], "--skip-ssl"), chosen, known, false},
	} {
		socket := filepath.Join(dir, "s")
		options, exit := mysqld.Read(append([]string{"--no-defaults", "--datadir=" + dir, "--socket=" + socket, "--skip-networking", "--skip-grant-tables"}, c.options...))
		if exit != nil {
			t.Fatal(exit.Stderr)
		}
		server, err := mysqld.Open(options, func() {})
		if err != nil {
			t.Fatal(err)
		}
		conn, err := net.Dial("unix", socket)
		if err != nil {
			t.Fatal(err)
		}
		settings := a.trusts(c.certificate)
		settings.MaxVersion, settings.CipherSuites = tls.VersionTLS12, []uint16{c.cipher}
		if err := startMySQLTLS(conn, settings); (err == nil) != c.want {
			t.Errorf("%v: %v", c.options, err)
		}
		conn.Close()
		if err := server.Close(); err != nil {
			t.Error(err)
		}
	}
}

func startMySQLTLS(conn net.Conn, settings *tls.Config) error {
	conn.Read(make([]byte, 1000))                                         // the greeting
	conn.Write(append([]byte{32, 0, 0, 1, 0, 0x0a}, make([]byte, 30)...)) // CLIENT_PROTOCOL_41 and CLIENT_SSL
	return tls.Client(conn, settings).Handshake()
}
