package release

import (
	"bytes"
	"crypto/ed25519"
	"encoding/base64"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func key(seed byte) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(bytes.Repeat([]byte{seed}, ed25519.SeedSize))
}

func packed(t *testing.T, version, program string) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := Write(&b, version, []byte(program), key(1)); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func trusted(t *testing.T, seed byte) []ed25519.PublicKey {
	t.Helper()
	keys, err := ParseKeys(base64.StdEncoding.EncodeToString(key(seed).Public().(ed25519.PublicKey)))
	if err != nil {
		t.Fatal(err)
	}
	return keys
}

// A file is rejected if any byte is changed, or if another key signed it.
func TestFile(t *testing.T) {
	whole := packed(t, "1.2", "program")
	read := func(b []byte, signer byte) (string, error) {
		f, err := Read(bytes.NewReader(b), trusted(t, signer))
		if err != nil {
			return "", err
		}
		program, err := io.ReadAll(f)
		return f.Version + " " + string(program), err
	}
	if got, err := read(whole, 1); err != nil || got != "1.2 program" {
		t.Fatalf("%q, %v", got, err)
	}
	if _, err := read(whole, 2); err == nil {
		t.Error("a foreign signature was accepted")
	}
	for i := range whole {
		if _, err := read(whole[:i], 1); err == nil {
			t.Errorf("a file truncated to %d bytes was accepted", i)
		}
		other := bytes.Clone(whole)
		other[i] ^= 1
		if got, err := read(other, 1); err == nil && got != "1.2 program" {
			t.Errorf("with byte %d changed, the file was accepted as %q", i, got)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add([]byte("panda-appliance 1\nversion 1\nsize 1\nsha256 00\nsignature AAAA\n\nx"))
	f.Fuzz(func(t *testing.T, b []byte) {
		if _, err := Read(bytes.NewReader(b), trusted(t, 1)); err == nil {
			t.Error("a file without a signature was accepted")
		}
	})
}

// TestSlots follows a machine through a good update, a bad update, and one more update.
func TestSlots(t *testing.T) {
	s := &Slots{Boot: t.TempDir(), Later: t.TempDir(), Running: "1"}
	if err := write(filepath.Join(s.Boot, entriesFolder, "1.conf"), strings.NewReader("version 0\n")); err != nil {
		t.Fatal(err)
	}
	install := func(version string) error {
		f, err := Read(bytes.NewReader(packed(t, version, "program "+version)), trusted(t, 1))
		if err != nil {
			t.Fatal(err)
		}
		return s.Install(f)
	}
	// start imitates systemd-boot: it selects the first entry, and uses up one of its attempts.
	start := func() {
		e := s.Entries()[0]
		if s.Running = e.Version; e.Left > 0 {
			left := strings.Replace(e.file, "+"+string(rune('0'+e.Left)), "+"+string(rune('0'+e.Left-1)), 1)
			if err := os.Rename(e.file, left); err != nil {
				t.Fatal(err)
			}
		}
	}
	want := func(version string, trial bool) {
		t.Helper()
		if s.Running != version || s.Trial() != trial {
			t.Fatalf("%s runs, trial %v; want %s, %v: %+v", s.Running, s.Trial(), version, trial, s.Entries())
		}
	}
	if err := install("1"); err == nil {
		t.Error("the running version was installed again")
	}
	if err := install("2"); err != nil {
		t.Fatal(err)
	}
	start()
	want("2", true)
	if err := s.Bless(); err != nil {
		t.Fatal(err)
	}
	start()
	want("2", false)
	if err := install("3"); err != nil { // this version never serves
		t.Fatal(err)
	}
	for range triesFirst {
		start()
		want("3", true)
	}
	start()
	want("2", false)
	if err := install("1"); err != nil { // a deliberate downgrade
		t.Fatal(err)
	}
	start()
	want("1", true)
	if programs, _ := os.ReadDir(filepath.Join(s.Later, programFolder)); len(programs) != 2 {
		t.Errorf("there are %d programs, want the running one and the one before", len(programs))
	}
}

// A damaged update leaves nothing that could be booted.
func TestDamagedUpdate(t *testing.T) {
	s := &Slots{Boot: t.TempDir(), Later: t.TempDir(), Running: "1"}
	b := packed(t, "2", "program")
	b[len(b)-1]++
	f, err := Read(bytes.NewReader(b), trusted(t, 1))
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Install(f); err == nil || len(s.Entries()) > 0 {
		t.Errorf("%v, %+v", err, s.Entries())
	}
}
