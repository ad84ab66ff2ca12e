package appliance

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// A warmFlash is a memory file with flash files, and the node that uses them.
type warmFlash struct {
	*warm
	flash string
	args  []string
}

// flashItems is the number of items. They take about 20 MB, which exceeds the memory but fits on flash.
const flashItems = 7000

func newWarmFlash(t *testing.T) *warmFlash {
	flash := filepath.Join(t.TempDir(), "flash")
	return &warmFlash{newWarm(t), flash, []string{"-o", "ext_page_size=4,ext_wbuf_size=2,ext_item_size=200,ext_recache_rate=0,ext_path=" + flash + ":64m"}}
}

func (w *warmFlash) dial() net.Conn {
	w.t.Helper()
	c, err := net.Dial("tcp", w.address)
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { c.Close() })
	return c
}

// fill stores all items, one at a time. If a slow disk causes evictions, it stores the evicted items again.
func (w *warmFlash) fill() {
	w.t.Helper()
	const attempts = 5
	c := w.dial()
	defer c.Close()
	reply := make([]byte, len("STORED\r\n"))
	absent := make([]int, flashItems)
	for i := range absent {
		absent[i] = i
	}
	for range attempts {
		for _, i := range absent {
			v := flashValue(i)
			fmt.Fprintf(c, "set key%d 7 0 %d\r\n%s\r\n", i, len(v), v)
			if _, err := io.ReadFull(c, reply); err != nil || string(reply) != "STORED\r\n" {
				w.t.Fatalf("%q, %v", reply, err)
			}
		}
		if absent = w.absent(); len(absent) == 0 {
			return
		}
	}
	w.t.Fatalf("%d of %d items are missing right after they were stored", len(absent), flashItems)
}

// missing returns the number of missing items.
func (w *warmFlash) missing() int {
	w.t.Helper()
	return len(w.absent())
}

// absent reads all items, and returns those that are missing. A wrong value fails the test.
func (w *warmFlash) absent() (list []int) {
	w.t.Helper()
	c := w.dial()
	defer c.Close()
	r := bufio.NewReader(c)
	for i := range flashItems {
		fmt.Fprintf(c, "get key%d\r\n", i)
		line, err := r.ReadString('\n')
		if line == "END\r\n" {
			list = append(list, i)
			continue
		}
		value, _ := r.ReadString('\n')
		if end, _ := r.ReadString('\n'); err != nil || value != flashValue(i)+"\r\n" || end != "END\r\n" {
			w.t.Fatalf("get key%d: %q, %.20q, %q, %v", i, line, value, end, err)
		}
	}
	return list
}

// TestWarmRestartWithFlash checks that values in memory and on flash survive repeated restarts, and a failed start.
func TestWarmRestartWithFlash(t *testing.T) {
	testenv.LongOnly(t)
	w := newWarmFlash(t)
	w.start(w.args...)
	w.fill()
	for round := range 3 {
		w.save()
		if round == 1 {
			other, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			_, port, _ := net.SplitHostPort(other.Addr().String())
			if code, printed := runProgram(t, w.command(append(w.args, "-p", port)...)); code == 0 || !strings.Contains(printed, "failed to listen") {
				t.Fatalf("with a port that is in use: exit code %d: %s", code, printed)
			}
			other.Close()
		}
		w.start(w.args...)
		if n := w.missing(); n > 0 {
			t.Errorf("round %d: %d of %d are missing", round, n, flashItems)
		}
		if n := w.number("stats", "STAT get_extstore "); n < flashItems/10 {
			t.Errorf("round %d: %d came from flash", round, n)
		}
	}
	w.expect("set key1 7 0 3\r\nnew", "STORED\r\n")
	w.save()
	w.start(w.args...)
	w.expect("get key1", "VALUE key1 7 3\r\nnew\r\nEND\r\n")
	w.save()
	w.start() // without flash
	w.said("[restart] restart incompatible due to setting for [ext_path], starting with a clean cache")
	w.expect("get key1", "END\r\n")
	w.stop(syscall.SIGKILL, -1)
}

// TestWarmRestartWithOtherFlash checks that reading a value that is no longer on flash gives a miss, never wrong data.
func TestWarmRestartWithOtherFlash(t *testing.T) {
	testenv.LongOnly(t)
	for name, change := range map[string]func(w *warmFlash){
		"removed": func(w *warmFlash) { os.Remove(w.flash) },
		"emptied": func(w *warmFlash) { os.Truncate(w.flash, 0) },
		"an older copy": func(w *warmFlash) {
			before, err := os.ReadFile(w.flash)
			if err != nil {
				w.t.Fatal(err)
			}
			w.start(w.args...)
			w.fill()
			w.save()
			if err := os.WriteFile(w.flash, before, 0o600); err != nil {
				w.t.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWarmFlash(t)
			w.start(w.args...)
			w.fill()
			w.save()
			change(w)
			w.start(w.args...)
			w.said("[flash] the files have changed since the memory was saved: dropping the values in them")
			if n := w.missing(); n == 0 || n == flashItems {
				t.Errorf("%d of %d are missing", n, flashItems)
			}
			w.fill()
			w.stop(syscall.SIGKILL, -1)
		})
	}
}

// TestDamagedFlash checks that damaged values on flash are misses after a warm restart.
func TestDamagedFlash(t *testing.T) {
	testenv.Slow(t)
	w := newWarmFlash(t)
	w.start(w.args...)
	w.fill()
	w.save()
	f, err := os.OpenFile(w.flash, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteAt(make([]byte, 100<<10), 1<<20); err != nil {
		t.Fatal(err)
	}
	f.Close()
	w.start(w.args...)
	if n := w.missing(); n == 0 || n > flashItems/10 {
		t.Errorf("%d of %d are missing", n, flashItems)
	}
	w.stop(syscall.SIGKILL, -1)
}

// TestCrashWithFlash checks that the cache is empty after a crash, regardless of the flash files.
func TestCrashWithFlash(t *testing.T) {
	testenv.Slow(t)
	w := newWarmFlash(t)
	w.start(w.args...)
	w.fill()
	w.save()
	w.start(w.args...)
	w.stop(syscall.SIGKILL, -1)
	w.start(w.args...)
	if n := w.missing(); n != flashItems {
		t.Errorf("%d items still exist", flashItems-n)
	}
	w.stop(syscall.SIGKILL, -1)
}

// TestMemoryFileWithLogAndFlash checks that a matching memory file is used without recovery, and that values lost from
// flash are recovered from the data folder.
func TestMemoryFileWithLogAndFlash(t *testing.T) {
	testenv.LongOnly(t)
	w := newWarmFlash(t)
	folder := t.TempDir()
	kept := []string{"--persist", "log", "--memory-file", w.file, "--set", "flash.files=" + w.flash + ":64m", "--set", "flash.value_min=200B"}
	w.startKept(folder, kept...)
	w.fill()
	w.save()
	w.startKept(folder, kept...)
	w.said(`"log_records":0`)
	if n := w.missing(); n > 0 {
		t.Errorf("%d of %d are missing", n, flashItems)
	}
	w.save()
	os.Remove(w.flash)
	w.startKept(folder, kept...)
	w.said("the memory file does not match the data folder")
	if n := w.missing(); n > 0 {
		t.Errorf("after the loss of the flash files: %d of %d are missing", n, flashItems)
	}
	w.save()
	w.startKept(folder, kept...)
	w.said(`"log_records":0`)
	if n := w.missing(); n > 0 {
		t.Errorf("after recovery: %d of %d are missing", n, flashItems)
	}
	w.stop(syscall.SIGTERM, 0)
}

// The values of a flash file that is no longer listed are recovered from the data folder. A further file loses nothing.
func TestMemoryFileWithFewerOrMoreFlashFiles(t *testing.T) {
	testenv.Slow(t)
	w := newWarmFlash(t)
	folder, one := t.TempDir(), w.flash+":64m"
	two := one + "," + w.flash + "2:128m" // the larger file is filled first
	start := func(files string) {
		w.startKept(folder, "--persist", "log", "--redis-listen", "", "--memory-file", w.file, "--set", "flash.files="+files,
			"--set", "flash.value_min=200B", "--set", "flash.recache_rate=0")
	}
	start(two)
	w.fill()
	w.save()
	start(one)
	if n := w.missing(); n > 0 {
		t.Errorf("with one file less: %d of %d are missing", n, flashItems)
	}
	w.save()
	start(two)
	w.said(`"log_records":0`)
	if n := w.missing(); n > 0 {
		t.Errorf("with one file more: %d of %d are missing", n, flashItems)
	}
	w.stop(syscall.SIGKILL, -1)
}

// A new data folder has nothing to recover, so it takes over the memory file even if flash has lost values.
func TestNewDataFolderWithOtherFlash(t *testing.T) {
	w := newWarmFlash(t)
	start := func(mode string) {
		w.startKept(t.TempDir(), "--persist", mode, "--redis-listen", "", "--memory-file", w.file, "--set", "flash.files="+w.flash+":64m")
	}
	start("off")
	w.expect("set kept 7 0 4\r\nhere", "STORED\r\n")
	w.save()
	os.Remove(w.flash)
	start("log")
	w.expect("get kept", "VALUE kept 7 4\r\nhere\r\nEND\r\n")
	w.stop(syscall.SIGKILL, -1)
}
