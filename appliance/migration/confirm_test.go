package migration

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

func TestWriterOnASourceWithoutInfo(t *testing.T) {
	r := newRig(t, "--repl-ping-replica-period", "1")
	run(r.sourceClient, "SET k v", "ACL SETUSER default -info")
	c := r.config(t)
	c.Note = func(text string) {
		if strings.HasPrefix(text, "watching") {
			run(r.sourceClient, "RPUSH queue job", "WAIT 1 0")
		}
	}
	if err := importAround(c, new(Progress), func() {}); !errors.Is(err, ErrLastChanges) {
		t.Error(err)
	}
}

func TestBusySourceAndTargetWithoutInfo(t *testing.T) {
	r := newRig(t)
	run(r.sourceClient, "SET k v EX 1000")
	run(r.targetIs, "ACL SETUSER default -info")
	c := r.config(t)
	c.Once, c.Note = true, func(text string) {
		if strings.HasPrefix(text, "restoring") {
			run(r.sourceClient, "SET late v")
		}
	}
	if err := Run(t.Context(), c, new(Progress)); !errors.Is(err, ErrUncounted) {
		t.Error(err)
	}
}

func TestKeysOfAFileAreLookedUpWithoutInfo(t *testing.T) {
	const (
		expired = "\xfc\x01\x00\x00\x00\x00\x00\x00\x00\x00\x01x\x01v"
		dump    = "REDIS0009\xfe\x00\x00\x01a\x01v" + expired + "\xfe\x02\x00\x01b\x01v\xff\x00\x00\x00\x00\x00\x00\x00\x00"
	)
	for rule, missing := range map[string]int64{"~*": 0, "resetkeys ~a ~x (+type ~*)": 1} { // the second setting denies access to b
		r := newRig(t)
		rules, selector, hasSelector := strings.Cut(rule, " (")
		words := strings.Fields("ACL SETUSER default -info " + rules)
		if hasSelector {
			words = append(words, "("+selector)
		}
		r.targetIs.Call(words...)
		c := r.config(t)
		c.File = filepath.Join(t.TempDir(), "dump.rdb")
		if err := os.WriteFile(c.File, []byte(dump), 0o600); err != nil {
			t.Fatal(err)
		}
		var p Progress
		if err := Run(t.Context(), c, &p); err != nil || p.Missing.Load() != missing {
			t.Errorf("%s: %d are missing: %v", rule, p.Missing.Load(), err)
		}
	}
}

// CLIENT LIST does not show the first import here, as if it were connected to another node of a cluster.
func TestSecondImportThatIsNotListed(t *testing.T) {
	r := newRig(t)
	run(r.targetIs, "ACL SETUSER default -client|list")
	second := r.config(t)
	second.Once = true
	err := importAround(r.config(t), new(Progress), func() {
		if err := Run(t.Context(), second, new(Progress)); !errors.Is(err, ErrSecondImport) {
			t.Errorf("during the first import: %v", err)
		}
	})
	if err := errors.Join(err, Run(t.Context(), second, new(Progress))); err != nil {
		t.Error(err)
	}
}

func TestWarningsOfWhatIsNotCopied(t *testing.T) {
	r := newRig(t, "--replica-read-only", "no")
	var notes string
	c := r.config(t)
	c.Once, c.Note = true, func(text string) { notes += text + "\n" }
	port := ports.Free(t)
	redistest.Start(t, "--port", port, "--bind", "127.0.0.1", "--repl-diskless-sync-delay", "0")
	run(r.sourceClient, "REPLICAOF 127.0.0.1 "+port)
	testenv.Await(t, "the replica", func() bool { return strings.Contains(string(r.sourceClient.Call("INFO")), "master_link_status:up") })
	if err := Run(t.Context(), c, new(Progress)); err != nil || !strings.Contains(notes, "writable replica") {
		t.Errorf("got %v, and the notes %q", err, notes)
	}
	const moduleData = "\xf7\x81\x7e\xdf\xe2\x9d\xd7\xb1\xd0\x02\x02\x02\x05\x03idx\x00"
	c.File = filepath.Join(t.TempDir(), "dump.rdb")
	if err := os.WriteFile(c.File, []byte("REDIS0009"+moduleData+"\xff\x00\x00\x00\x00\x00\x00\x00\x00"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := Run(t.Context(), c, new(Progress)); err != nil || !strings.Contains(notes, "is not copied: ft_index0\n") {
		t.Errorf("got %v, and the notes %q", err, notes)
	}
}
