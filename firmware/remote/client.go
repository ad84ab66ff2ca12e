package remote

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"
)

const port = "22"

// Client sends commands to a machine.
type Client struct {
	Address string // host or host:port
	Key     string // path of a private key
	Known   string // path of the known hosts file, to which new machines are added
	Tell    func(text string)
}

// Call sends a command and waits for it to finish. The input reader may be nil.
func (c *Client) Call(command string, in io.Reader, out io.Writer) error {
	address := c.Address
	if _, _, err := net.SplitHostPort(address); err != nil {
		address = net.JoinHostPort(address, port)
	}
	text, err := os.ReadFile(c.Key)
	if err != nil {
		return err
	}
	key, err := ssh.ParsePrivateKey(text)
	if locked := (*ssh.PassphraseMissingError)(nil); errors.As(err, &locked) {
		return fmt.Errorf("%s has a passphrase; use ssh, which can prompt for it: ssh ssh://panda@%s %s", c.Key, c.Address, command)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", c.Key, err)
	}
	conn, err := ssh.Dial("tcp", address, &ssh.ClientConfig{
		User: "panda", Auth: []ssh.AuthMethod{ssh.PublicKeys(key)}, HostKeyCallback: c.check, Timeout: loginTime,
		HostKeyAlgorithms: []string{ssh.KeyAlgoED25519},
	})
	if err != nil {
		return err
	}
	defer conn.Close()
	session, err := conn.NewSession()
	if err != nil {
		return err
	}
	defer session.Close()
	var problem bytes.Buffer
	session.Stdin, session.Stdout, session.Stderr = in, out, &problem
	err = session.Run(command)
	if problem.Len() > 0 {
		return errors.New(string(bytes.TrimPrefix(bytes.TrimSpace(problem.Bytes()), []byte("panda: "))))
	}
	var gone *ssh.ExitMissingError
	if errors.As(err, &gone) {
		return errors.New("the connection ended before the machine had answered")
	}
	return err
}

// check compares a machine's host key with the recorded one.
func (c *Client) check(host string, remote net.Addr, key ssh.PublicKey) error {
	if err := os.MkdirAll(filepath.Dir(c.Known), 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(c.Known, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	before, err := knownhosts.New(c.Known)
	if err != nil {
		return err
	}
	err = before(host, remote, key)
	var unknown *knownhosts.KeyError
	if !errors.As(err, &unknown) {
		return err
	}
	if len(unknown.Want) > 0 {
		return fmt.Errorf("the key of %s has changed to %s; if the machine was reinstalled, remove its line from %s", host, ssh.FingerprintSHA256(key), c.Known)
	}
	c.Tell(fmt.Sprintf("%s is a new host; check that its console shows the same key: %s", host, ssh.FingerprintSHA256(key)))
	_, err = fmt.Fprintln(f, knownhosts.Line([]string{host}, key))
	return err
}

// NewHostKey generates a host key in PEM format.
func NewHostKey() ([]byte, error) {
	_, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	block, err := ssh.MarshalPrivateKey(key, "panda")
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(block), nil
}

// PublicLine returns the authorized_keys line for a private key.
func PublicLine(private []byte) (string, error) {
	key, err := ssh.ParsePrivateKey(private)
	if err != nil {
		return "", err
	}
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key.PublicKey()))), nil
}

// Fingerprint returns the SHA-256 fingerprint of a host key.
func Fingerprint(host []byte) string {
	key, err := ssh.ParsePrivateKey(host)
	if err != nil {
		return ""
	}
	return ssh.FingerprintSHA256(key.PublicKey())
}
