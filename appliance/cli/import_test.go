package cli

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/appliance/migration"
	"github.com/pandabeardb/panda/appliance/warmup"
)

// serve listens on a Unix socket and returns its path. It answers each line with the entry in `replies` for the line's
// first word. It skips the value of an ms command. In a reply, $N stands for the number of earlier lines.
func serve(t *testing.T, replies map[string]string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "s")
	l, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() { // ends with the listener
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go answer(c, replies) // ends with the connection, which the import closes
		}
	}()
	return path
}

func answer(c net.Conn, replies map[string]string) {
	defer c.Close()
	for r, n := bufio.NewReader(c), 0; ; n++ {
		line, err := r.ReadString('\n')
		if err != nil {
			return
		}
		words := strings.Fields(line)
		if words[0] == "ms" {
			var size int
			fmt.Sscan(words[2], &size)
			r.Discard(size + 2)
		}
		reply := replies[words[0]]
		switch {
		case words[0] == "version" && reply == "":
			reply = "VERSION 1.6.45\r\n"
		case words[0] == "stats" && reply == "":
			reply = "END\r\n"
		case words[0] == "config":
			reply = "ERROR\r\n"
		case words[0] == "mn":
			reply = "MN\r\n"
		}
		io.WriteString(c, strings.NewReplacer("$O", words[len(words)-1], "$N", fmt.Sprint(n)).Replace(reply))
	}
}

// source returns a mock cache with n items of one byte each.
func source(t *testing.T, n int) string {
	var dump strings.Builder
	for i := range n {
		fmt.Fprintf(&dump, "key=k%d exp=-1\n", i)
	}
	return serve(t, map[string]string{
		"stats":       fmt.Sprintf("STAT curr_items %d\r\nEND\r\n", n),
		"lru_crawler": dump.String() + "END\r\n",
		"mg":          "VA 1 f0 t-1 kk $O\r\nx\r\n",
	})
}

// runImport runs the command and returns its exit code and all that it printed.
func runImport(t *testing.T, args ...string) (code int, printed string) {
	t.Helper()
	var out bytes.Buffer
	code = Main(append([]string{"panda", "import"}, args...), &out, &out)
	return code, out.String()
}

func TestImport(t *testing.T) {
	check := func(ms string, wantCode int, want string) {
		t.Helper()
		code, printed := runImport(t, "--from", source(t, 300), "--to", serve(t, map[string]string{"ms": ms}))
		if code != wantCode || !regexp.MustCompile(want).MatchString(printed) {
			t.Errorf("when ms gets the reply %q: exit code %d, want %d; output:\n%s\nwant %s", ms, code, wantCode, printed, want)
		}
	}
	check("", 0, `^imported 300 items, 300 B of values, in \S+: \d+ items/s, \S+ K?M?B/s\n$`)
	check("NS\r\n", 0, `^imported 0 items, .*\n +300  kept: the target had the key already\n$`)
	check("SERVER_ERROR object too large for cache\r\n", 2,
		`^imported 0 items, .*\n +300  too large for the target\nthe first error about an item: "SERVER_ERROR object too large for cache"\n$`)
	check("HTTP\r\n", 1, `panda: import failed: target \S+: unexpected reply to a meta command: "HTTP`)
}

func TestImportThatMissesItems(t *testing.T) {
	check := func(from, to, want string) {
		t.Helper()
		if code, printed := runImport(t, "--from", from, "--to", to); code != exitPartly || !strings.Contains(printed, want) {
			t.Errorf("exit code %d, and\n%s\nwant %s", code, printed, want)
		}
	}
	check(source(t, 3), serve(t, map[string]string{"stats": "STAT evictions $N\r\nEND\r\n"}), "evicted by the target")
	check(serve(t, map[string]string{"stats": "STAT curr_items 100\r\nEND\r\n", "lru_crawler": "key=k$N\nEND\r\n"}), serve(t, nil), "84  not listed by the source")
	check(serve(t, map[string]string{"lru_crawler": "key=" + strings.Repeat("%20", 200) + "\nEND\r\n"}), serve(t, nil), "1  binary keys too long")
}

func TestImportFails(t *testing.T) {
	check := func(wantCode int, want string, args ...string) {
		t.Helper()
		code, printed := runImport(t, args...)
		if code != wantCode || !strings.Contains(printed, want) {
			t.Errorf("import %s: exit code %d, want %d, and\n%s\nwant %s", args, code, wantCode, printed, want)
		}
	}
	nowhere := filepath.Join(t.TempDir(), "nowhere")
	refuses := serve(t, map[string]string{"stats": "END\r\n", "lru_crawler": "ERROR metadump not allowed\r\n"})
	check(1, "panda: import failed: source: dial unix", "--from", nowhere)
	check(1, "panda: import failed: target: dial unix", "--from", source(t, 1), "--to", nowhere)
	check(1, "the source does not allow dumps (it was started with -X)", "--from", refuses, "--to", source(t, 1))
	check(64, "--from: an address is required")
	check(64, "--from and --to are the same", "--from", "127.0.0.1")
	check(64, "--connections must be from 1 to 64", "--from", "a", "--connections", "0")
	check(64, "--connections must be from 1 to 64", "--from", "a", "--connections", "65")
	check(64, "--rate must be 0 or more", "--from", "a", "--rate", "-1")
	check(64, "--pause is for Redis and MySQL", "--from", nowhere, "--pause", "30s")
	check(64, "--pause cannot be negative", "--from", "redis+unix://"+nowhere, "--to", "redis+unix://"+nowhere+"2", "--pause", "-30s")
	check(64, "--to: an address is required", "--from", "a", "--to", "")
	check(64, "panda: import takes only flags, and \"b\" is not a flag", "--from", "a", "b")
	check(64, "panda: import takes only flags, and a URL is not a flag", "redis://:secret@a")
}

// TestImportInterrupted checks an import whose context is canceled, as by Ctrl-C.
func TestImportInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	replies := map[string]string{"stats": "END\r\n", "lru_crawler": "key=k exp=-1\n"} // the list of keys never gets its END
	o := importOptions{from: serve(t, replies), to: serve(t, nil), connections: 1}
	cancel()
	var stdout, stderr bytes.Buffer
	if code := o.run(ctx, &stdout, &stderr); code != exitInterrupted || !strings.Contains(stderr.String(), "interrupted") ||
		!strings.HasPrefix(stdout.String(), "imported 0 items") {
		t.Errorf("exit code %d, printed %q and %q", code, stdout.String(), stderr.String())
	}
}

// TestAddress checks that a path is distinguished from a host by its slash, or by an existing socket.
func TestAddress(t *testing.T) {
	here := t.TempDir()
	t.Chdir(here)
	l, err := net.Listen("unix", "socket")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	for given, want := range map[string]string{
		"a": "a:11211", "a:1": "a:1", "10.0.0.1": "10.0.0.1:11211", "::1": "[::1]:11211", "11311": "127.0.0.1:11311", "[::1]": "[::1]:11211", "[::1]:5": "[::1]:5",
		"/run/s": "/run/s", "./s": filepath.Join(here, "s"), "run/s": filepath.Join(here, "run/s"), "socket": filepath.Join(here, "socket"),
	} {
		if got, err := address(given); got != want || err != nil {
			t.Errorf("%q is %q (%v), want %q", given, got, err, want)
		}
	}
}

// TestDisplay checks that progress is a bar on a terminal, and lines otherwise.
func TestDisplay(t *testing.T) {
	var p warmup.Progress
	c := warmup.Config{Source: source(t, 300), Target: serve(t, nil), Connections: 1}
	if err := warmup.Run(t.Context(), c, &p); err != nil {
		t.Fatal(err)
	}
	var lines, bar bytes.Buffer
	newDisplay(&p, &lines, false).step()
	if want := "panda: 300 of about 300 items, 300 B of values\n"; lines.String() != want {
		t.Errorf("%q, want %q", lines.String(), want)
	}
	newDisplay(&p, &bar, true).step()
	if !strings.Contains(bar.String(), "importing  99%") || !strings.Contains(bar.String(), "(300/301") || strings.Contains(bar.String(), "\n") {
		t.Errorf("the bar is %q", bar.String())
	}
}

func TestMissingKeysDoNotLeadToAFlush(t *testing.T) {
	for mayBeDeleted, want := range map[bool]int{true: 0, false: exitPartly} {
		var p migration.Progress
		p.Syncing.Store(true)
		p.Complete.Store(true)
		p.Missing.Store(7)
		p.MayBeDeleted.Store(mayBeDeleted)
		var out strings.Builder
		code := new(redisImport).summarize(&p, nil, 0, &out, &out)
		if printed := out.String(); code != want || !strings.Contains(printed, " 7 ") || strings.Contains(printed, "FLUSHALL") {
			t.Errorf("exit code %d, and\n%s", code, printed)
		}
	}
}

func TestResetBeforeTheCopySuggestsTLS(t *testing.T) {
	for _, cause := range []error{syscall.ECONNRESET, syscall.EPIPE} {
		for _, syncing := range []bool{false, true} {
			var p migration.Progress
			p.Syncing.Store(syncing)
			var out strings.Builder
			code := new(redisImport).summarize(&p, fmt.Errorf("%w: %w", migration.ErrTarget, cause), 0, &out, &out)
			if code != 1 || strings.Contains(out.String(), "rediss://") == syncing {
				t.Errorf("syncing %t: exit code %d, and\n%s", syncing, code, &out)
			}
		}
	}
}
