package secure

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"os"
	"time"
)

const (
	keyBits       = 2048 // RSA, because MySQL 5.5 clients support no other key type
	validityYears = 10
)

// ownNames returns the names and addresses by which clients may know this host.
func ownNames() []string {
	names := []string{"localhost", "127.0.0.1", "::1"}
	if host, err := os.Hostname(); err == nil {
		names = append(names, host)
	}
	addrs, _ := net.InterfaceAddrs() // on failure, the user can list the addresses with --host
	for _, a := range addrs {
		if ip, ok := a.(*net.IPNet); ok && ip.IP.IsGlobalUnicast() {
			names = append(names, ip.IP.String())
		}
	}
	return names
}

// issue returns, in PEM, a new authority's certificate, a server certificate and the server's key. The authority's key
// is discarded, so trusting the authority means trusting this one certificate.
func issue(names []string) (authority, certificate, key []byte, err error) {
	var keys [2]*rsa.PrivateKey
	for i := range keys {
		if keys[i], err = rsa.GenerateKey(rand.Reader, keyBits); err != nil {
			return nil, nil, nil, err
		}
	}
	from, until := time.Now().Add(-24*time.Hour), time.Now().AddDate(validityYears, 0, 0) // allow for clock skew
	signer := &x509.Certificate{Subject: pkix.Name{CommonName: "panda authority " + rand.Text()[:8]}, NotBefore: from, NotAfter: until,
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}
	if authority, err = x509.CreateCertificate(rand.Reader, signer, signer, keys[0].Public(), keys[0]); err == nil {
		signer, err = x509.ParseCertificate(authority) // the parsed certificate includes the key identifier
	}
	if err != nil {
		return nil, nil, nil, err
	}
	server := &x509.Certificate{Subject: pkix.Name{CommonName: names[0]}, NotBefore: from, NotAfter: until, BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageKeyEncipherment, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}
	for _, name := range names {
		if ip := net.ParseIP(name); ip != nil {
			server.IPAddresses = append(server.IPAddresses, ip)
		} else {
			server.DNSNames = append(server.DNSNames, name)
		}
	}
	certificate, err = x509.CreateCertificate(rand.Reader, server, signer, keys[1].Public(), keys[0])
	encode := func(kind string, der []byte) []byte { return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}) }
	return encode("CERTIFICATE", authority), encode("CERTIFICATE", certificate), encode("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(keys[1])), err
}
