package mysqld

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/pandabeardb/panda/appliance/ciphers"
	"github.com/pandabeardb/panda/appliance/credentials"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/slave"
	"github.com/pandabeardb/panda/disk/sql/variables"
	"github.com/pandabeardb/panda/wire/mysql/client"
)

// headerRoom is what the headers of an event and its packet may add to slave_max_allowed_packet, which is at most 1 GB.
const headerRoom = binlog.EventSizeMax - 1<<30 + 3

const (
	// masterLoginLimit is the timeout for connecting and logging in. Without it, slave_net_timeout would allow an hour.
	masterLoginLimit = 30 * time.Second
	latin1           = 8
)

// A masterDialer connects a slave to its master.
type masterDialer struct {
	variables *variables.Global
	dataDir   string
}

func (d masterDialer) dial(ctx context.Context, m slave.Master) (slave.Conn, error) {
	idle := seconds(d.variables.Number("slave_net_timeout"))
	o := client.Options{User: m.User, Password: m.Password, Collation: latin1, Timeout: min(idle, masterLoginLimit),
		Compress: d.variables.Number("slave_compressed_protocol") != 0, PacketMax: int(d.variables.Number("slave_max_allowed_packet")) + headerRoom, NoKeyRequest: !m.GetPublicKey}
	if m.PublicKeyPath != "" {
		var err error
		if o.PublicKey, err = os.ReadFile(d.resolve(m.PublicKeyPath)); err != nil {
			return nil, err
		}
	}
	if m.SSL {
		var err error
		if o.TLS, err = d.tlsConfig(m); err != nil {
			return nil, &errno.Error{Code: 2026, Text: "SSL connection error: " + err.Error()} // CR_SSL_CONNECTION_ERROR
		}
	}
	socket, err := (&net.Dialer{Timeout: o.Timeout}).DialContext(ctx, "tcp", net.JoinHostPort(m.Host, strconv.FormatUint(m.Port, 10)))
	if err != nil {
		return nil, err
	}
	c := &masterConn{socket: &idleConn{Conn: socket}, detach: context.AfterFunc(ctx, func() { socket.Close() })}
	if c.conn, err = client.LoginWith(c.socket, o); err != nil {
		c.Close()
		return nil, serverError(err)
	}
	c.socket.limit = idle
	return c, nil
}

func (d masterDialer) resolve(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(d.dataDir, name)
}

// tlsConfig builds the TLS configuration from MASTER_SSL_*. As in MySQL, the slave verifies the master's certificate if
// a CA is given. With MASTER_SSL_VERIFY_SERVER_CERT it also verifies the master's name.
func (d masterDialer) tlsConfig(m slave.Master) (*tls.Config, error) {
	settings := &tls.Config{ServerName: m.Host, MinVersion: tls.VersionTLS10, InsecureSkipVerify: true, CipherSuites: ciphers.ParseCipherList(m.Cipher)}
	if m.Cipher == "" { // RSA is the only key exchange that both 5.5 and Go support
		for _, suite := range append(tls.CipherSuites(), tls.InsecureCipherSuites()...) {
			if !suite.Insecure || suite.ID == tls.TLS_RSA_WITH_AES_256_CBC_SHA || suite.ID == tls.TLS_RSA_WITH_AES_128_CBC_SHA {
				settings.CipherSuites = append(settings.CipherSuites, suite.ID)
			}
		}
	} else if len(settings.CipherSuites) == 0 {
		return nil, fmt.Errorf("none of the ciphers %s is supported", m.Cipher)
	}
	if m.Cert != "" || m.Key != "" {
		own, err := credentials.LoadKeyPair(d.resolve(cmp.Or(m.Cert, m.Key)), d.resolve(cmp.Or(m.Key, m.Cert)))
		if err != nil {
			return nil, err
		}
		settings.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &own, nil }
	}
	var authorities *x509.CertPool // nil: the system's
	if m.CA != "" || m.CAPath != "" {
		authorities = x509.NewCertPool()
		found := m.CAPath != "" && appendFolder(authorities, d.resolve(m.CAPath))
		if m.CA != "" {
			text, err := os.ReadFile(d.resolve(m.CA))
			if err != nil {
				return nil, err
			}
			found = authorities.AppendCertsFromPEM(credentials.NormalizePEM(text)) || found
		}
		if !found {
			return nil, errors.New("MASTER_SSL_CA and MASTER_SSL_CAPATH hold no certificate")
		}
	}
	if authorities != nil || m.VerifyServerCert {
		settings.VerifyConnection = func(state tls.ConnectionState) error { return verifyMaster(state.PeerCertificates, authorities, m) }
	}
	return settings, nil
}

func verifyMaster(chain []*x509.Certificate, authorities *x509.CertPool, m slave.Master) error {
	o := x509.VerifyOptions{Roots: authorities, Intermediates: x509.NewCertPool()}
	for _, c := range chain[1:] {
		o.Intermediates.AddCert(c)
	}
	if m.VerifyServerCert && chain[0].Subject.CommonName != m.Host { // MySQL 5.5 compares the common name
		o.DNSName = m.Host
	}
	_, err := chain[0].Verify(o)
	return err
}

// An idleConn fails a read or write that makes no progress within a limit.
type idleConn struct {
	net.Conn
	limit time.Duration // 0: the caller sets deadlines
}

func (c *idleConn) extend() {
	if c.limit > 0 {
		c.SetDeadline(time.Now().Add(c.limit))
	}
}

func (c *idleConn) Read(p []byte) (int, error)  { c.extend(); return c.Conn.Read(p) }
func (c *idleConn) Write(p []byte) (int, error) { c.extend(); return c.Conn.Write(p) }

// A masterConn implements slave.Conn.
type masterConn struct {
	conn   *client.Conn
	socket *idleConn
	detach func() bool
}

func (c *masterConn) ServerVersion() string    { return c.conn.Version }
func (c *masterConn) Send(packet []byte) error { return c.conn.Send(packet) }
func (c *masterConn) Buffered() bool           { return c.conn.Buffered() }

func (c *masterConn) Receive() ([]byte, error) {
	p, err := c.conn.Receive()
	return p, serverError(err)
}

func (c *masterConn) Query(statement string) ([]string, error) {
	var out firstRow
	err := c.conn.Run([]byte(statement), &out)
	return out.values, serverError(err)
}

func (c *masterConn) Close() error {
	c.detach()
	return c.socket.Close()
}

// serverError converts errors that have a MySQL error number to the usual error type.
func serverError(err error) error {
	if err == nil {
		return nil
	}
	if e := (*client.Error)(nil); errors.As(err, &e) {
		return &errno.Error{Code: errno.Code(e.Code), State: e.State, Text: e.Text}
	}
	if errors.Is(err, client.ErrNoPublicKey) {
		return &errno.Error{Code: 2061, Text: err.Error() + "; set SOURCE_SSL=1, SOURCE_PUBLIC_KEY_PATH or GET_SOURCE_PUBLIC_KEY=1"} // CR_AUTH_PLUGIN_ERR
	}
	if errors.Is(err, client.ErrPacketTooLarge) {
		return errno.New(errno.NetPacketTooLarge)
	}
	return err
}

// firstRow is a client.Output that keeps the first row.
type firstRow struct{ values []string }

func (*firstRow) Columns([]client.Column) error { return nil }
func (*firstRow) End(client.Status) error       { return nil }

func (r *firstRow) Row(values [][]byte) error {
	if r.values == nil {
		for _, v := range values {
			r.values = append(r.values, string(v))
		}
	}
	return nil
}
