package member

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"testing"
	"time"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// newTestIdentity returns the identity of a new cluster's first node.
func newTestIdentity(t *testing.T) (i *identity, caKey []byte) {
	ca, caKey, err := newAuthority()
	if err != nil {
		t.Fatal(err)
	}
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	certificate := must(certify(1, key.Public().(ed25519.PublicKey), ca, caKey))
	return &identity{ID: 1, Certificate: certificate, Key: must(x509.MarshalPKCS8PrivateKey(key)), CA: ca}, caKey
}

// shakeHands connects two nodes with the given configuration, and checks the chain as a joining node does.
func shakeHands(i *identity, c *tls.Config) error {
	near, far := net.Pipe()
	defer near.Close()
	defer far.Close()
	near.SetDeadline(time.Now().Add(time.Minute))
	served := make(chan error, 1)
	go func() { served <- tls.Server(far, c).Handshake() }()
	client := tls.Client(near, c)
	if err := client.Handshake(); err != nil {
		return err
	}
	go client.Read(make([]byte, 1)) // takes the session ticket or an alert
	return errors.Join(<-served, checkAuthority(client.ConnectionState(), fingerprint(i.CA)))
}

func TestCertificatesAreValidAtAnyTime(t *testing.T) {
	i, _ := newTestIdentity(t)
	for _, now := range []time.Time{time.Unix(1, 0), time.Now().Add(-14 * time.Hour), time.Now().AddDate(100, 0, 0)} {
		c := must(i.tlsConfig(true))
		c.Time = func() time.Time { return now }
		if err := shakeHands(i, c); err != nil {
			t.Errorf("at %v: %v", now, err)
		}
	}
}

// TestCertificatesOfEarlierReleases uses certificates for 20 years, issued by a node whose clock was wrong.
func TestCertificatesOfEarlierReleases(t *testing.T) {
	for _, issued := range []time.Time{time.Unix(60, 0), time.Now(), time.Now().Add(14 * time.Hour)} {
		i, caKey := newTestIdentity(t)
		ca, key := must(x509.ParseCertificate(i.CA)), must(x509.ParsePKCS8PrivateKey(caKey))
		reissue := func(certificate []byte) []byte {
			c := must(x509.ParseCertificate(certificate))
			c.NotBefore, c.NotAfter = issued.Add(-time.Hour), issued.AddDate(20, 0, 0)
			return must(x509.CreateCertificate(rand.Reader, c, ca, c.PublicKey, key))
		}
		i.CA = reissue(i.CA)
		for _, i.Certificate = range [][]byte{i.Certificate, reissue(i.Certificate)} {
			if err := shakeHands(i, must(i.tlsConfig(true))); err != nil {
				t.Errorf("issued at %v: %v", issued, err)
			}
		}
	}
}
