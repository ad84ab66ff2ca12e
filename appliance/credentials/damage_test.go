package credentials

import (
	"os"
	"path/filepath"
	"testing"
)

func fileWith(t *testing.T, text string) string {
	name := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestTruncatedLineAdmitsNobody(t *testing.T) {
	tokens, err := OpenTokens(fileWith(t, "first:secret\napp:"))
	if err != nil {
		t.Fatal(err)
	}
	if tokens.Check([]byte("app"), nil) || !tokens.Check([]byte("first"), []byte("secret")) {
		t.Error("only the user with a password may log in")
	}
	open(t, "", "first@vm:secret\napp@vm:").plain("", "app", "", false)
}

func TestEncodingsOfPasswordsAndPEM(t *testing.T) {
	for _, text := range []string{"pw", "\xef\xbb\xbfpw\r\n", "\xff\xfep\x00w\x00"} {
		if password, err := ReadPassword(fileWith(t, text)); password != "pw" || err != nil {
			t.Errorf("%q gives %q, %v", text, password, err)
		}
	}
	if _, err := ReadPassword(fileWith(t, "\xef\xbb\xbf")); err == nil {
		t.Error("a byte order mark alone is accepted as a password")
	}
	for text, want := range map[string]string{"\xef\xbb\xbf-----BEGIN X\r\n": "-----BEGIN X\n", "0\x82\r\n": "0\x82\r\n"} {
		if got := NormalizePEM([]byte(text)); string(got) != want {
			t.Errorf("%q gives %q", text, got)
		}
	}
}
