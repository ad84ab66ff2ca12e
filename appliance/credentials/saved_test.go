package credentials

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"
)

// savedAs returns a text in the forms in which different editors save it.
func savedAs(text string) map[string]string {
	wide := func(big bool, text string) string {
		var b strings.Builder
		for _, c := range []byte(text) { // the text is ASCII
			if big {
				b.Write([]byte{0, c})
			} else {
				b.Write([]byte{c, 0})
			}
		}
		return b.String()
	}
	windows := strings.ReplaceAll(text, "\n", "\r\n")
	return map[string]string{
		"mark": "\xef\xbb\xbf" + text, "windows": windows, "notepad": "\xff\xfe" + wide(false, windows), "big": "\xfe\xff" + wide(true, text),
		"blanks": strings.ReplaceAll(text, "\n", " \t\n"), "empty lines": "\n" + strings.ReplaceAll(text, "\n", "\n \n") + "\n\n",
		"no final newline": strings.TrimSuffix(text, "\n"),
	}
}

// TestAuthFileEncodings checks that all users can log in, whichever editor saved the file.
func TestAuthFileEncodings(t *testing.T) {
	var text strings.Builder
	for i := range 12 { // memcached reads only 8 users
		fmt.Fprintf(&text, "user%d:secret%d\n", i, i)
	}
	for name, saved := range savedAs(text.String()) {
		tokens, err := OpenTokens(write(t, saved))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		file := write(t, saved)
		sasl, err := OpenSASL(func(name string) string { return map[string]string{"MEMCACHED_SASL_PWDB": file}[name] }, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		for i := range 12 {
			user, password := fmt.Appendf(nil, "user%d", i), fmt.Appendf(nil, "secret%d", i)
			if !tokens.Check(user, password) || !sasl.Plain(nil, user, password) {
				t.Errorf("%s: user %d cannot log in", name, i)
			}
			if tokens.Check(user, nil) || tokens.Check(user, []byte("secret")) || sasl.Plain(nil, user, []byte("secret")) {
				t.Errorf("%s: user %d logs in without the password", name, i)
			}
		}
		if tokens.Users() != 12 || (len(tokens.Notes()) > 0) != (name == "blanks") {
			t.Errorf("%s: %d users, %q", name, tokens.Users(), tokens.Notes())
		}
	}
}

// TestBlankPasswords checks that a password of only blanks does not become an empty password.
func TestBlankPasswords(t *testing.T) {
	tokens, err := OpenTokens(write(t, "a: \nb: two \n"))
	if err != nil {
		t.Fatal(err)
	}
	for password, want := range map[string][2]bool{"": {false, false}, " ": {true, false}, "two": {false, true}, " two ": {false, true}} {
		if a, b := tokens.Check([]byte("a"), []byte(password)), tokens.Check([]byte("b"), []byte(password)); a != want[0] || b != want[1] {
			t.Errorf("%q: %v %v", password, a, b)
		}
	}
}

// TestSuspiciousLinesAreReported checks that suspicious lines are reported with their line numbers and without their passwords.
func TestSuspiciousLinesAreReported(t *testing.T) {
	for text, want := range map[string]string{
		"a:b\nuser name:hidden\n":                            "line 2: a user with a blank",
		"a:b\n#c:hidden\n":                                   "line 2: # does not start a comment",
		"user:password\na:hidden\n":                          "line 1: it looks like a heading",
		"a:b\nc:" + strings.Repeat("hidden", 60) + "\nd:e\n": "line 2: it has more than 255 bytes",
		strings.Repeat("a:hidden\n", 8) + "bad\n":            "line 9: it is not user:password",
	} {
		tokens, err := OpenTokens(write(t, text))
		if err != nil || len(tokens.Notes()) != 1 || !strings.HasPrefix(tokens.Notes()[0], want) || strings.Contains(tokens.Notes()[0], "hidden") {
			t.Errorf("%.30q: %q, %v, want %s", text, tokens.Notes(), err, want)
		}
	}
	_, err := OpenTokens(write(t, "a:b\n\nhidden\n"))
	if !errors.Is(err, ErrMalformed) || !strings.HasSuffix(err.Error(), "Should be 'user:password' (line 3)") {
		t.Error(err)
	}
}

// TestGDBM reads the sasldb format of Fedora and Red Hat.
func TestGDBM(t *testing.T) {
	text, err := os.ReadFile("testdata/fedora.sasldb")
	if err != nil {
		t.Fatal(err)
	}
	d := newDigester()
	a, err := parseDatabase(d, text)
	if err != nil || len(a.accepted) != 3 {
		t.Fatal(a, err)
	}
	for i := range 3 {
		user, password := fmt.Appendf(nil, "user%d", i), fmt.Appendf(nil, "secret%d", i)
		if !a.has(d.of(kindDatabase, user, []byte("cache.example"), password)) {
			t.Errorf("user %d is missing", i)
		}
	}
	for _, at := range []int{9, 17, 25, 29, 0x1001, 0x2000 + 108} { // fields that hold offsets and sizes
		bad := bytes.Clone(text)
		bad[at] ^= 0x80
		if a, err := parseDatabase(d, bad); err == nil && len(a.accepted) > 3 {
			t.Errorf("byte %d: %d users", at, len(a.accepted))
		}
	}
	var logged bytes.Buffer
	config := write(t, "sasldb_path: "+write(t, "what is this\n")+"\n")
	if _, err := OpenSASL(func(name string) string { return map[string]string{"SASL_CONF_PATH": config}[name] }, slog.New(slog.NewTextHandler(&logged, nil))); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(logged.String(), "MEMCACHED_SASL_PWDB") {
		t.Errorf("an unreadable database is not reported at startup: %s", logged.String())
	}
}
