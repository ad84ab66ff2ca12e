package mysqld

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/appliance/config"
)

func readConfig(t *testing.T, options ...string) *Config {
	t.Helper()
	c, exit := Read(append([]string{"--no-defaults"}, options...))
	if exit != nil {
		t.Fatal(exit.Stderr)
	}
	return c
}

func TestBindAddress(t *testing.T) {
	for address, want := range map[string][]string{"*": nil, "::": nil, "0.0.0.0": {"0.0.0.0"}, "127.0.0.1,::1": {"127.0.0.1", "::1"}} {
		if got := readConfig(t, "--bind-address="+address).Hosts; !slices.Equal(got, want) {
			t.Errorf("%s: %q", address, got)
		}
	}
	if _, exit := Read([]string{"--no-defaults", "--bind-address=127.0.0.1,"}); exit == nil {
		t.Error("an empty address is accepted")
	}
	for address, want := range map[string]string{"0.0.0.0:3306": "tcp4", ":3306": "tcp", "[::]:3306": "tcp", "[::1]:3306": "tcp"} {
		if got := tcpNetwork(address); got != want {
			t.Errorf("%s: %s", address, got)
		}
	}
}

func TestSkipGrantTablesClosesThePort(t *testing.T) {
	for options, want := range map[string]bool{
		"--panda-mysql-version=8.4 --skip-grant-tables":                     true,
		"--panda-mysql-version=8.4 --skip-networking=0 --skip-grant-tables": false,
		"--panda-mysql-version=8.4 --skip-grant-tables=0":                   false,
		"--skip-grant-tables": false,
	} {
		if c := readConfig(t, strings.Fields(options)...); c.NoNetwork != want {
			t.Errorf("%s: NoNetwork is %v", options, c.NoNetwork)
		}
	}
}

func TestCertificatesInTheDataDirectory(t *testing.T) {
	dir, current := t.TempDir(), t.TempDir()
	t.Chdir(current)
	for _, file := range []string{filepath.Join(dir, "cert.pem"), filepath.Join(dir, "ca.pem"), "ca.pem"} {
		if err := os.WriteFile(file, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c := readConfig(t, "--datadir="+dir, "--ssl-cert=cert.pem", "--ssl-ca=ca.pem", "--ssl-key=missing.pem", "--ssl-capath=")
	for name, want := range map[string]string{"ssl_cert": filepath.Join(dir, "cert.pem"), "ssl_ca": "ca.pem", "ssl_key": "missing.pem", "ssl_capath": ""} {
		if got, _ := c.text(name); got != want {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestOptionsThatOverrideTheNode(t *testing.T) {
	file := filepath.Join(t.TempDir(), "my.cnf")
	if err := os.WriteFile(file, []byte("[mysqld]\nskip-networking\nskip-ssl\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c, err := ReadBeside(&config.MySQL{File: file, DataDir: t.TempDir(), ReadAddresses: []string{"127.0.0.1:0"}})
	if err == nil {
		err = c.Secure(&config.Secure{MySQLTLS: true, Certificate: config.TLS{ChainCert: "cert.pem"}})
	}
	if err != nil {
		t.Fatal(err)
	}
	if len(c.ReadAddresses) > 0 {
		t.Error("skip-networking leaves the read port open")
	}
	if !strings.Contains(strings.Join(c.Warnings, "\n"), "mysql.tls is ignored") {
		t.Error(c.Warnings)
	}
}
