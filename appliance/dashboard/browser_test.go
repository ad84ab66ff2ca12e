package dashboard_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/appliance/demo/demotest"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// markup would set window.injected if a page parsed it.
const markup = `<img src=x onerror=injected=1>`

// browser returns a function that runs testdata/browser.cjs in Chromium, or skips the test.
func browser(t *testing.T) func(d *demotest.Demo, args ...string) {
	testenv.LongOnly(t)
	chromium, node := demotest.Tool(t, "chromium"), demotest.Tool(t, "node")
	modules := filepath.Join(demotest.Peers(t), "node_modules")
	if _, err := os.Stat(filepath.Join(modules, "playwright-core")); err != nil {
		t.Skip("playwright-core is not installed; PANDA_TEST=long make peers installs it")
	}
	return func(d *demotest.Demo, args ...string) {
		shots := filepath.Join(testenv.Root(t), ".cache/results/console")
		script := exec.CommandContext(t.Context(), node, append([]string{"testdata/browser.cjs", chromium, "http://" + d.Admin, shots, markup}, args...)...)
		script.Env = append(os.Environ(), "NODE_PATH="+modules)
		if out, err := script.CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, out)
		}
	}
}

// TestBrowserOnOneNode checks that the pages act on the database that they show, and report the server's replies.
func TestBrowserOnOneNode(t *testing.T) {
	drive := browser(t)
	drive(demotest.Start(t, "--no-load"))
}

// TestBrowser drives every page of a loaded cluster in Chromium, and leaves screenshots in .cache/results/console.
func TestBrowser(t *testing.T) {
	drive := browser(t)
	d := demotest.Start(t, "--nodes", "3")
	d.SQL(t, "CREATE TABLE shop.`"+markup+"` (`"+markup+"` TEXT); INSERT INTO shop.`"+markup+"` VALUES ('"+markup+"');"+
		"GRANT USAGE ON *.* TO guest@localhost IDENTIFIED BY 'guest', guest@'127.0.0.1' IDENTIFIED BY 'guest'")
	redis := redistest.Connect(t, "tcp", d.Addresses["redis"])
	redis.Call("HSET", markup, markup, markup)
	redis.Call("SET", "binary:\xff\x00", "\xfe\x01")
	redis.Call("SET", "scratch", "before")
	redis.Call("SETRANGE", "huge:string", "300000", "x")
	for range 12 { // more than one reply may hold
		redis.Call("RPUSH", "huge:list", strings.Repeat("x", 750_000))
	}
	redis.Call("ACL", "SETUSER", "guest", "on", ">guest", "-@all")
	redis.Call("CONFIG", "SET", "slowlog-log-slower-than", "100")
	drive(d, d.Find(t, `kill -9 (\d+)`))
}
