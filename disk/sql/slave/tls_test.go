package slave_test

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
)

func TestTLSOptionsWithoutTLS(t *testing.T) {
	n := newNode(t, diotest.New(), newMasterLog(1, 1000))
	for _, c := range []struct{ options, warnings string }{
		{"MASTER_HOST='master', MASTER_SSL_CA='ca.pem'", "1"},
		{"MASTER_SSL_VERIFY_SERVER_CERT=1", "1"},
		{"MASTER_SSL=1, MASTER_SSL_CIPHER='AES256-SHA'", "0"},
		{"MASTER_SSL_CERT='own.pem'", "0"},
		{"MASTER_SSL=0", "0"},
		{"MASTER_SSL_CA='', MASTER_SSL_VERIFY_SERVER_CERT=0", "0"},
	} {
		if have := n.run("SELECT * FROM (SELECT 1) clears_warnings; CHANGE MASTER TO %s; SELECT @@warning_count", c.options); have != c.warnings {
			t.Errorf("%s: %s warnings", c.options, have)
		}
	}
}

// MySQL 5.6 and MariaDB store MASTER_SSL_CRL and MASTER_SSL_CRLPATH in master.info.
func TestRevocationListOfNewerServer(t *testing.T) {
	for lists, isRefused := range map[string]bool{"\n": false, "crl.pem\n": true, "\ncrls": true} {
		files := diotest.New()
		f, err := files.Open("master.info", dio.Create)
		if err == nil {
			_, err = f.WriteAt([]byte("23\n\n4\nmaster\nu\np\n3306\n60\n1\nca.pem\n\n\n\n\n1\n30.000\n\n0\n\n86400\n"+lists+"\n0\n"), 0)
		}
		if err != nil {
			t.Fatal(err)
		}
		if have := newNode(t, files, newMasterLog(1, 1000)).run("START SLAVE"); strings.HasPrefix(have, "ERROR") != isRefused {
			t.Errorf("%q: %s", lists, have)
		}
	}
}
