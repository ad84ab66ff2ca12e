package member

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/durable"
)

const (
	identityFile = "node.json"
	stateFile    = "state"
	logFile      = "topology.db"

	// nodeServerName is the DNS name in every certificate. The common name identifies the node.
	nodeServerName = "panda-node"
)

// A certificate is valid at all times, so that nodes can connect whatever their clocks show. Members recognize a
// departed node by its ID and refuse it, so its certificate need not expire.
var (
	validFrom  = time.Unix(0, 0)
	validUntil = time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC) // RFC 5280's value for "no expiry"
)

// An identity is a node's ID and credentials in its cluster.
type identity struct {
	ID          route.NodeID `json:"id"`
	Cluster     string       `json:"cluster"`
	Secure      bool         `json:"secure"`
	Certificate []byte       `json:"certificate"`
	Key         []byte       `json:"key"` // the certificate's private key, in PKCS #8
	CA          []byte       `json:"ca"`
	Generation  int64        `json:"generation,omitempty"` // generation of the node's most recent process

	starts startList // includes this process; stored in a file of its own
}

// readIdentity reads the identity stored in a directory. It returns nil if the node is in no cluster.
func readIdentity(dir string) (*identity, error) {
	b, err := os.ReadFile(filepath.Join(dir, identityFile))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	i := &identity{}
	if err = json.Unmarshal(b, i); err == nil && (i.ID == 0 || i.Cluster == "") {
		err = errors.New("the file names no node or no cluster")
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(dir, identityFile), err)
	}
	return i, nil
}

func (i *identity) write(dir string) error {
	b, err := json.Marshal(i)
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(dir, identityFile), b, 0o600)
}

// removeMembership durably removes a membership's files. The other files stay until the identity is certainly gone,
// because a node that restarted with only its identity would vote without its log, or refuse to start.
func removeMembership(dir string) error {
	for _, names := range [][]string{{identityFile}, {logFile, stateFile, startsFile, aloneFile}} {
		for _, name := range names {
			if err := os.Remove(filepath.Join(dir, name)); err != nil && !errors.Is(err, os.ErrNotExist) {
				return err
			}
		}
		if err := durable.SyncDir(dir); err != nil {
			return err
		}
	}
	return nil
}

// newAuthority creates the cluster's certificate authority.
func newAuthority() (certificate, key []byte, err error) {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	template := certificateTemplate("panda cluster")
	template.IsCA, template.BasicConstraintsValid, template.KeyUsage = true, true, x509.KeyUsageCertSign
	if certificate, err = x509.CreateCertificate(rand.Reader, template, template, public, private); err != nil {
		return nil, nil, err
	}
	key, err = x509.MarshalPKCS8PrivateKey(private)
	return certificate, key, err
}

func certificateTemplate(name string) *x509.Certificate {
	serial, err := rand.Int(rand.Reader, big.NewInt(1<<62))
	if err != nil {
		panic("FATAL: no random numbers: " + err.Error())
	}
	return &x509.Certificate{
		SerialNumber: serial, Subject: pkix.Name{CommonName: name},
		NotBefore: validFrom, NotAfter: validUntil,
	}
}

// verificationTime returns the time at which a cluster's certificates are verified. Earlier releases issued
// certificates for 20 years from their creation. Under such an authority, all of them are valid in the middle of its
// period, so the system clock is not needed.
func verificationTime(ca *x509.Certificate) time.Time {
	if ca.NotAfter.Equal(validUntil) {
		return time.Now()
	}
	return ca.NotBefore.Add(ca.NotAfter.Sub(ca.NotBefore) / 2)
}

// certify signs a node's key.
func certify(id route.NodeID, public ed25519.PublicKey, ca, caKey []byte) ([]byte, error) {
	parent, err := x509.ParseCertificate(ca)
	if err != nil {
		return nil, err
	}
	key, err := x509.ParsePKCS8PrivateKey(caKey)
	if err != nil {
		return nil, err
	}
	template := certificateTemplate(strconv.Itoa(int(id)))
	template.DNSNames, template.KeyUsage = []string{nodeServerName}, x509.KeyUsageDigitalSignature
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	return x509.CreateCertificate(rand.Reader, template, parent, public, key)
}

// tlsConfig returns the configuration for both ends of connections between nodes. The parameter selects whether a
// client certificate is required.
func (i *identity) tlsConfig(must bool) (*tls.Config, error) {
	key, err := x509.ParsePKCS8PrivateKey(i.Key)
	if err != nil {
		return nil, err
	}
	ca, err := x509.ParseCertificate(i.CA)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	pool.AddCert(ca)
	c := &tls.Config{
		Certificates: []tls.Certificate{{Certificate: [][]byte{i.Certificate, i.CA}, PrivateKey: key}},
		MinVersion:   tls.VersionTLS13, RootCAs: pool, ClientCAs: pool, ServerName: nodeServerName,
		ClientAuth: tls.VerifyClientCertIfGiven, Time: func() time.Time { return verificationTime(ca) },
	}
	if must {
		c.ClientAuth = tls.RequireAndVerifyClientCert
	}
	return c, nil
}

// nodeOf returns the node named in a connection's certificate, or 0 if there is none.
func nodeOf(s *tls.ConnectionState) route.NodeID {
	if s == nil || len(s.VerifiedChains) == 0 {
		return 0
	}
	id, err := strconv.ParseUint(s.VerifiedChains[0][0].Subject.CommonName, 10, 16)
	if err != nil {
		return 0
	}
	return route.NodeID(id)
}

// fingerprint returns the hash by which a token identifies the certificate authority.
func fingerprint(ca []byte) []byte {
	sum := sha256.Sum256(ca)
	return sum[:tokenHalf]
}
