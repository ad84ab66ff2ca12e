package cli

import (
	"os"
	"strings"
	"testing"
)

// wantPanda runs a command, and returns what it has printed.
func wantPanda(t *testing.T, succeeds bool, text, command string) string {
	t.Helper()
	var out strings.Builder
	if code := Main(strings.Fields("panda "+command), &out, &out); (code == 0) != succeeds || !strings.Contains(out.String(), text) {
		t.Fatalf("panda %s: want %q, got exit code %d: %s", command, text, code, &out)
	}
	return out.String()
}

func putFile(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestSecureCreatesTheConfigFileBesideCopiedParts(t *testing.T) {
	t.Chdir(t.TempDir())
	wantPanda(t, true, "", "secure --config panda.toml")
	putFile(t, "panda.d/own.toml", "admin.address = '127.0.0.1:8099'\nsecure.required = true")
	guide := wantPanda(t, true, ":8099", "secure")
	for _, command := range []string{"secure", "secure --config panda.toml"} {
		os.Remove("panda.toml")
		if printed := wantPanda(t, true, guide, command); !strings.Contains(printed, "was missing") {
			t.Errorf("%s does not mention the new file: %s", command, printed)
		}
		if text, err := os.ReadFile("panda.toml"); !strings.Contains(string(text), "required = true") {
			t.Errorf("%s: %q, %v", command, text, err)
		}
	}
}

func TestSecureRefusesDamagedSecrets(t *testing.T) {
	t.Chdir(t.TempDir())
	wantPanda(t, true, "", "secure --config panda.toml")
	for _, c := range [][2]string{{"redis-password", ""}, {"admin-password", " \n"}, {"memcache-users", "app:"}, {"memcache-users", "ap"}, {"key.pem", ""}} {
		name := "panda.d/" + c[0]
		intact, _ := os.ReadFile(name)
		putFile(t, name, c[1])
		wantPanda(t, false, name, "secure")
		if now, _ := os.ReadFile(name); string(now) != c[1] {
			t.Errorf("%s was changed", name)
		}
		putFile(t, name, string(intact))
	}
	putFile(t, "panda.d/redis-password", "\ufeff\r\nedited\r\n")
	wantPanda(t, true, "password edited\n", "secure")
	putFile(t, "panda.d/memcache-users", "shop:own\n")
	wantPanda(t, true, "user shop, password own\n", "secure")
}
