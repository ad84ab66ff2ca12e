package migration

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestDumpFile(t *testing.T) {
	r := newRig(t, "--dir", t.TempDir())
	for i := range 300 {
		change(r.sourceClient, i)
	}
	r.sourceClient.Call("SET", "session", "x", "EX", "3600")
	r.sourceClient.Call("FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('one', function() return 1 end)")
	r.sourceClient.Call("SAVE")
	name := filepath.Join(strings.Split(string(r.sourceClient.Call("CONFIG", "GET", "dir")), "\r\n")[4], "dump.rdb")
	whole, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	c := r.config(t)
	c.Source, c.File = Endpoint{}, filepath.Join(t.TempDir(), "copy.rdb")
	load := func(dump []byte) error {
		if err := os.WriteFile(c.File, dump, 0o600); err != nil {
			t.Fatal(err)
		}
		return Run(context.Background(), c, &Progress{})
	}
	wrongSum := append([]byte{}, whole...)
	wrongSum[len(wrongSum)-1] ^= 1
	empty := string(r.targetIs.Call("DEBUG", "DIGEST"))
	for what, dump := range map[string][]byte{"empty": nil, "truncated": whole[:len(whole)-20], "wrong checksum": wrongSum, "text": []byte("SET a b\r\n")} {
		if err := load(dump); err == nil || !strings.Contains(err.Error(), c.File) || string(r.targetIs.Call("DEBUG", "DIGEST")) != empty {
			t.Fatalf("%s: the error %v must name the file, and the target must stay empty", what, err)
		}
	}
	if err := load(whole); err != nil {
		t.Fatal(err)
	}
	r.same(t)
	r.targetIs.Call("SELECT", "2")
	for _, words := range [][]string{{"PEXPIRETIME", "session"}, {"FCALL", "one", "0"}} {
		if got, want := string(r.targetIs.Call(words...)), string(r.sourceClient.Call(words...)); got != want || want[0] != ':' || want[1] == '-' {
			t.Errorf("%s: got %q, want %q", words, got, want)
		}
	}
	if err := load(whole); err == nil {
		t.Error("a target with keys was accepted without Overwrite")
	}
}
