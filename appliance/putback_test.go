package appliance

import (
	"bytes"
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/dio"
)

// TestLossIsRecoveredAfterFailedStart checks that values lost from flash or the memory file are recovered from the data folder,
// even if the first start after the loss failed for another reason and saved the memory again.
func TestLossIsRecoveredAfterFailedStart(t *testing.T) {
	for name, damage := range map[string]func(t *testing.T, flash, memory string){
		"flash": func(t *testing.T, flash, _ string) {
			if err := os.Remove(flash); err != nil {
				t.Fatal(err)
			}
		},
		"memory": func(t *testing.T, _, memory string) {
			b, err := os.ReadFile(memory)
			if err != nil || !bytes.Contains(b, []byte("key0")) {
				t.Fatal("the first key is not in the memory file", err)
			}
			b = bytes.ReplaceAll(b, []byte("key0"), []byte("key!")) // also damages any stale copy of the key
			if err := os.WriteFile(memory, b, 0o600); err != nil {
				t.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) { testLossBehindARefusedStart(t, damage) })
	}
}

func testLossBehindARefusedStart(t *testing.T, damage func(t *testing.T, flash, memory string)) {
	base := t.TempDir()
	flash, memory, data := filepath.Join(base, "flash"), filepath.Join(base, "memory"), filepath.Join(base, "data")
	args := "-m 64 -t 1 -p -1 -l 127.0.0.1 -e " + memory + " -o ext_page_size=4,ext_wbuf_size=2,ext_item_age=0,ext_path=" +
		flash + ":64m,panda_persist=log,panda_data=" + data
	n, err := build(t, args)
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now().UnixMilli()
	fillFlash(t, n, now)
	n.saveAtEnd()
	if err := n.Stop(context.Background()); err != nil {
		t.Fatal(err)
	}
	damage(t, flash, memory)
	folder, err := dio.Folder(data)
	if err != nil {
		t.Fatal(err)
	}
	held, err := folder.Lock("LOCK")
	if err != nil {
		t.Fatal(err)
	}
	if n, err := build(t, args); err == nil {
		n.Stop(context.Background())
		t.Fatal("the node started although another process holds its folder")
	}
	if err := held.Close(); err != nil {
		t.Fatal(err)
	}
	if n, err = build(t, args); err != nil {
		t.Fatal(err)
	}
	defer n.Stop(context.Background())
	h := n.store.Handle(0)
	k := h.Key(0, []byte("key0"))
	l := h.Lock(&k)
	defer l.Unlock()
	if it, _ := l.Find(now); it.IsNil() {
		t.Error("the first value is lost")
	}
}

// A failed start must not leave its copy of the memory file in a new data folder, where it would later replace newer items.
func TestFailedStartLeavesNewFolderUnused(t *testing.T) {
	for _, mode := range []string{"log", "snapshot"} {
		w, folder := newWarm(t), t.TempDir()
		persisted := []string{"-o", "panda_persist=" + mode + ",panda_data=" + folder}
		w.start()
		w.expect("set deleted 0 0 1\r\nx", "STORED\r\n")
		w.save()
		busy, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer busy.Close()
		_, port, _ := net.SplitHostPort(busy.Addr().String())
		if code, printed := runProgram(t, w.command(append(persisted, "-p", port)...)); code == 0 || !strings.Contains(printed, "failed to listen") {
			t.Fatalf("with a port that is in use: exit code %d: %s", code, printed)
		}
		w.start()
		w.expect("delete deleted", "DELETED\r\n")
		w.expect("set kept 7 0 4\r\nhere", "STORED\r\n")
		for _, signal := range []syscall.Signal{syscall.SIGUSR1, syscall.SIGUSR1, syscall.SIGTERM} { // the last start has only the folder
			w.stop(signal, 0)
			w.start(persisted...)
			w.expect("get deleted", "END\r\n")
			w.expect("get kept", keptIsThere)
		}
		w.stop(syscall.SIGTERM, 0)
	}
}
