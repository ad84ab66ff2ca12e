package mysqlimport

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"strings"

	"github.com/pandabeardb/panda/appliance/credentials"
)

// An Endpoint is a MySQL server and the account to use there.
type Endpoint struct {
	Network, Address string
	User, Password   string
	Database         string // the only one to import; "": all
	TLS              bool
	CAFile           string // the authority of the server's certificate; "": any certificate is accepted
}

const defaultPort = "3306"

// errURL does not quote the URL, which may hold a password.
var errURL = errors.New("the form is mysql://USER@HOST[:PORT][/DATABASE] or mysql+unix://USER@/SOCKET, " +
	"perhaps with ?ssl-mode=required or ?ssl-ca=FILE; " +
	"characters such as / # ? % in a password must be percent-encoded")

// IsURL reports whether text is meant as the URL of a MySQL server.
func IsURL(text string) bool {
	scheme, _, found := strings.Cut(strings.ToLower(text), "://")
	return found && (scheme == "mysql" || scheme == "mariadb" || scheme == "mysql+unix")
}

// ParseEndpoint parses a URL. The default user is root.
func ParseEndpoint(text string) (Endpoint, error) {
	u, err := url.Parse(text)
	if err != nil || !IsURL(text) || u.Fragment != "" {
		return Endpoint{}, errURL
	}
	e := Endpoint{User: cmp.Or(u.User.Username(), "root")}
	e.Password, _ = u.User.Password()
	query, err := url.ParseQuery(u.RawQuery)
	for name := range query {
		switch value := query.Get(name); {
		case name == "ssl-ca" && value != "":
			e.TLS, e.CAFile = true, value
		case name == "ssl-mode" && strings.EqualFold(value, "required"):
			e.TLS = true
		default:
			err = errURL
		}
	}
	if err != nil {
		return Endpoint{}, errURL
	}
	if u.Scheme == "mysql+unix" {
		if u.Host != "" || u.Path == "" {
			return Endpoint{}, errURL
		}
		e.Network, e.Address = "unix", u.Path
		return e, nil
	}
	e.Network, e.Address = "tcp", net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), defaultPort))
	e.Database = strings.Trim(u.Path, "/")
	if u.Hostname() == "" || strings.ContainsAny(e.Database, "/@") {
		return Endpoint{}, errURL
	}
	return e, nil
}

// tlsConfig returns nil without TLS. As in MySQL's clients, the certificate's host name is not checked.
func (e *Endpoint) tlsConfig() (*tls.Config, error) {
	if !e.TLS {
		return nil, nil
	}
	config := &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS10}
	if e.CAFile == "" {
		return config, nil
	}
	text, err := os.ReadFile(e.CAFile)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(credentials.NormalizePEM(text)) {
		return nil, fmt.Errorf("%s holds no certificate in PEM format", e.CAFile)
	}
	config.VerifyConnection = func(s tls.ConnectionState) error {
		options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
		for _, c := range s.PeerCertificates[1:] {
			options.Intermediates.AddCert(c)
		}
		_, err := s.PeerCertificates[0].Verify(options)
		return err
	}
	return config, nil
}

// isLocal reports whether the address refers to the connecting machine itself.
func (e *Endpoint) isLocal() bool {
	host, _, _ := net.SplitHostPort(e.Address)
	return e.Network == "unix" || host == "localhost" || net.ParseIP(host).IsLoopback()
}
