package redis

import (
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// TestHost checks that clients get Redis's replies during loading, and are disconnected when loading ends.
func TestHost(t *testing.T) {
	t.Chdir(t.TempDir())
	ln, err := net.Listen("unix", filepath.Join(".", "s"))
	if err != nil {
		t.Fatal(err)
	}
	h := LoadingServer{Percent: func() float64 { return 25 }, Authenticate: func(name, password string) bool { return name+password == "defaultsecret" }}
	h.Serve(ln)
	c := redistest.Connect(t, "unix", "s")
	for _, x := range [][2]string{
		{"ping", "-NOAUTH"}, {"auth x", "-WRONGPASS"}, {"auth default secret", "+OK"}, {"ping", "-LOADING Redis is loading the dataset in memory\r\n"},
		{"set a b", "-LOADING"}, {"select 1", "+OK"}, {"info", "$"},
	} {
		if got := string(c.Call(strings.Fields(x[0])...)); !strings.HasPrefix(got, x[1]) {
			t.Errorf("%s: %q", x[0], got)
		}
	}
	if got := string(c.Call("info")); !strings.Contains(got, "\r\nloading:1\r\n") || !strings.Contains(got, "loading_loaded_perc:25.00") {
		t.Errorf("%q", got)
	}
	h.Close()
	if got := c.Reply(0); got != nil {
		t.Errorf("%q", got)
	}
}
