package config

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

// utf16Of encodes a text in UTF-16, as Windows does. If `big` is set, it uses big-endian byte order.
func utf16Of(text string, big bool) string {
	var b strings.Builder
	for _, u := range utf16.Encode([]rune("\ufeff" + text)) {
		low, high := byte(u), byte(u>>8)
		if big {
			low, high = high, low
		}
		b.Write([]byte{low, high})
	}
	return b.String()
}

// TestConfigFileEncodings checks that a file gives the same settings whichever editor saved it.
func TestConfigFileEncodings(t *testing.T) {
	const clean = "loops = 2\n\n[memory]\nlimit = \"64MB\" # größer?\n[memcache]\nflush = false\nlisten = [\"127.0.0.1\"]\n[persist]\nfsync = \"no\"\n[log]\nlevel = \"info\"\n"
	want, _, problems := readFile([]byte(clean))
	if len(problems) > 0 || len(want) != 6 {
		t.Fatal(want, problems)
	}
	windows := strings.ReplaceAll(clean, "\n", "\r\n")
	swap := strings.NewReplacer
	for name, text := range map[string]string{
		"mark": "\ufeff" + clean, "windows": windows, "mac": strings.ReplaceAll(clean, "\n", "\r"),
		"notepad": utf16Of(windows, false), "big": utf16Of(clean, true),
		"blanks":               strings.ReplaceAll(clean, "\n", " \t\n\n"),
		"capitals":             swap("[memory]", "[Memory]", "limit", "Limit", "info", "INFO", "64MB", "64mb").Replace(clean),
		"no quotes":            swap(`"64MB"`, "64 MB", `"info"`, "Info", `"no"`, "no", "flush = false", "flush = no").Replace(clean),
		"truth":                swap("flush = false", "flush = False").Replace(clean),
		"word's":               swap(`"64MB"`, "“64MB”", "flush = ", "flush\u00a0=\u00a0").Replace(clean),
		"spaces inside quotes": swap(`"64MB"`, `" 64MB "`, `"127.0.0.1"`, `" 127.0.0.1 "`).Replace(clean),
	} {
		got, _, problems := readFile([]byte(text))
		if len(problems) > 0 || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %v %v, want %v", name, got, problems, want)
		}
	}
}

// TestAmbiguousFilesAreRefused checks that the error names the line and the allowed values.
func TestAmbiguousFilesAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		"[memory]\nlimit = \"64MB\"\nLimit = \"1GB\"\n": "memory.limit is given twice",
		"\n[memcache]\nflush = perhaps\n":               "panda.toml:3: memcache.flush: \"perhaps\" is not allowed; expected true or false",
		"user = \"a\"\nuser = \"b\"\n":                  "panda.toml:2: ",
		"# gr\xf6\xdfer\n":                              "panda.toml:1: the file contains invalid UTF-8; save the file as UTF-8",
	} {
		if _, exit := read(text); exit == nil || exit.Code != ExitConfig || !strings.Contains(exit.Stderr, want) {
			t.Errorf("%q: %v, want %s", text, exit, want)
		}
	}
}

// TestEmptyListenList checks that every spelling of an empty list means no address, and that a flag accepts a list
// in the file's syntax.
func TestEmptyListenList(t *testing.T) {
	for _, text := range []string{"", " ", "[]", "[ ]", " [] ", ",", "[\"\"]x"} {
		for _, socket := range []string{"", "/run/s"} {
			s, exit := ReadSettings(File{}, []Override{{"--listen", "memcache.listen", text}, {"--unix-socket", "memcache.unix_socket", socket}})
			var c Config
			if exit == nil {
				c, exit = Serve(s)
			}
			if len(c.Listeners) > 0 || socket == "" && exit == nil {
				t.Errorf("%q listens: %+v", text, c.Listeners)
			}
		}
	}
	for text, want := range map[string]string{
		`["127.0.0.1"]`: "127.0.0.1", `['127.0.0.1', "::1"]`: "127.0.0.1 ::1", "127.0.0.1, ::1": "127.0.0.1 ::1", "[::1]": "::1", "[::1],127.0.0.1": "::1 127.0.0.1",
		"[127.0.0.1, 10.0.0.5]": "127.0.0.1 10.0.0.5", "[[::1], 127.0.0.1]": "::1 127.0.0.1", "*": "", " 127.0.0.1": "127.0.0.1",
		ListText([]string{`["127.0.0.1"]`, "::1", "[]"}): "127.0.0.1 ::1",
	} {
		s, exit := ReadSettings(File{}, []Override{{"--listen", "memcache.listen", text}})
		if exit != nil {
			t.Errorf("%q: %v", text, exit)
			continue
		}
		c, _ := Serve(s)
		var hosts []string
		for _, l := range c.Listeners {
			hosts = append(hosts, l.Host)
		}
		if len(hosts) == 0 || strings.Join(hosts, " ") != want {
			t.Errorf("%q: %q, want %s", text, hosts, want)
		}
	}
}

// TestMalformedAddressesOpenNothing checks that only "*" means all addresses.
func TestMalformedAddressesOpenNothing(t *testing.T) {
	for _, text := range []string{":11211", "[]:11211", "tag[a]:", "proto[ascii]:", "notls:", "[", "[\"\"]", "[\"127.0.0.1\"", "\"\"", "''", "127.0.0.1,:1", "[,]"} {
		s, exit := ReadSettings(File{}, []Override{{"--listen", "memcache.listen", text}})
		if exit == nil {
			_, exit = Serve(s)
		}
		if exit == nil {
			t.Errorf("--listen %q was accepted", text)
		}
		if c, exit := Memcached("memcached", []string{"-l", text}); exit == nil && slices.ContainsFunc(c.Listeners, func(l Listener) bool { return l.Host == "" }) {
			t.Errorf("memcached -l %q listens on all addresses", text)
		}
	}
	for _, text := range []string{"", ",", ";"} {
		if c, exit := Memcached("memcached", []string{"-l", text, "-U", "11211"}); exit != nil || len(c.Listeners)+len(c.UDP) > 0 || len(c.Warnings) == 0 {
			t.Errorf("memcached -l %q: %+v %+v %v", text, c.Listeners, c.UDP, exit)
		}
	}
	if _, exit := read("memcache.listen = []\nmemcache.unix_socket = \"s\"\nmemcache.udp_port = 11211\n"); exit == nil {
		t.Error("UDP listens on all addresses although the listen list is empty")
	}
}

// TestMalformedSocketMode checks that a malformed mode does not open the socket to everybody.
func TestMalformedSocketMode(t *testing.T) {
	for _, mode := range []string{"99999999999999999999", "77777777777777", "-1", "0x1ff", "rwx"} {
		c, exit := Memcached("memcached", []string{"-s", "/run/s", "-a", mode})
		if exit == nil && c.Unix.Mode != 0 {
			t.Errorf("-a %s: mode %v", mode, c.Unix.Mode)
		}
	}
}

// TestOptionAndValueInOneArgument checks an option and its value in a single argument, a form that is common in
// Kubernetes pod manifests.
func TestOptionAndValueInOneArgument(t *testing.T) {
	c, exit := Memcached("memcached", []string{"-l 127.0.0.1", "-p 11311", "-o modern,track_sizes", "-B ascii", "-P /run/p", "-Y /etc/users", "--user nobody", "-D  "})
	if exit != nil {
		t.Fatal(exit)
	}
	got := fmt.Sprint(c.Listeners[0].Host, c.Listeners[0].Port, c.PIDFile, c.AuthFile, c.User, c.Memcache.Settings.TrackSizes, c.Memcache.StatsPrefix)
	if want := "127.0.0.111311/run/p/etc/usersnobodytrue32"; !strings.Contains(strings.ReplaceAll(got, " ", ""), want) {
		t.Errorf("%s, want %s", got, want)
	}
}

// TestCertificateWithoutTLS checks the warning for a certificate that is configured but not used.
func TestCertificateWithoutTLS(t *testing.T) {
	warned := func(text string) string {
		s, exit := ReadSettings(File{"panda.toml", []byte(text)}, nil)
		if exit != nil {
			t.Fatal(exit.Stderr)
		}
		c, exit := Serve(s)
		if exit != nil {
			t.Fatal(exit.Stderr)
		}
		return strings.Join(c.Warnings, "\n")
	}
	const files = "tls.certificate = \"c\"\ntls.key = \"k\"\n"
	if said := warned(files); !strings.Contains(said, "tls.certificate is ignored") || !strings.Contains(said, "tls.key is ignored") {
		t.Errorf("off: %q", said)
	}
	if said := warned(files + "tls.enabled = true\n"); strings.Contains(said, "ignored") {
		t.Errorf("on: %q", said)
	}
}
