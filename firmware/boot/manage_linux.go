package boot

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/firmware/machine"
	"github.com/pandabeardb/panda/firmware/release"
	"github.com/pandabeardb/panda/firmware/remote"
	"github.com/pandabeardb/panda/internal/durable"
)

const (
	hostKeyFile = dataFolder + "/machine-key"
	managePort  = ":22"
	answerTime  = 500 * time.Millisecond // time for the client to read the last reply
)

// manage runs the SSH server for clients that have one of the configured keys. If no key is configured, the server does
// not start.
func (s *system) manage() {
	if len(s.settings.Keys) == 0 {
		s.journal.say("no SSH key is configured; the machine can be managed only through its boot partition")
		return
	}
	host, err := s.hostKey()
	if !s.journal.must("the machine's key", err) {
		return
	}
	server, err := remote.NewServer(s, host, s.settings.Keys)
	s.journal.must("keys", err)
	if server == nil {
		return
	}
	l, err := net.Listen("tcp", managePort)
	if !s.journal.must("management", err) {
		return
	}
	s.journal.say("managed by SSH, the machine's key is %s", remote.Fingerprint(host))
	s.journal.must("management", server.Serve(l))
}

// hostKey returns the machine's SSH host key, which the first boot creates. Without a data partition, every boot
// creates a new one.
func (s *system) hostKey() ([]byte, error) {
	key, err := os.ReadFile(hostKeyFile)
	if err == nil && len(key) > 0 {
		return key, nil
	}
	if key, err = remote.NewHostKey(); err != nil || s.data != nil {
		return key, err
	}
	return key, replace(hostKeyFile, key, 0o600)
}

func replace(name string, b []byte, mode os.FileMode) error {
	f, err := os.OpenFile(name+".new", os.O_CREATE|os.O_TRUNC|os.O_WRONLY, mode)
	if err != nil {
		return err
	}
	_, err = f.Write(b)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	return durable.Rename(f.Name(), name)
}

// Status implements remote.Machine.
func (s *system) Status(out io.Writer) error {
	name, _ := os.Hostname() // the name is empty after an error
	fmt.Fprintf(out, "machine   %s, %v\n", name, s.address.Load())
	fmt.Fprintf(out, "node      %s\n", *s.node.status.Load())
	fmt.Fprintln(out, "console   http://127.0.0.1:8088 through ssh -N -L 8088:127.0.0.1:8088, unless admin.address says otherwise")
	if s.data != nil {
		fmt.Fprintf(out, "data      %v\n", s.data)
	} else {
		var fs unix.Statfs_t
		if err := unix.Statfs(dataFolder, &fs); err != nil {
			return err
		}
		fmt.Fprintf(out, "data      %d MB, %d MB free\n", fs.Blocks*uint64(fs.Bsize)>>20, fs.Bavail*uint64(fs.Bsize)>>20)
	}
	entries := s.slots.Entries()
	if !slices.ContainsFunc(entries, func(e release.Entry) bool { return e.Runs }) { // booted from the network
		entries = append(entries, release.Entry{Version: s.slots.Running, Runs: true})
	}
	for _, e := range entries {
		how := "is available as a fallback"
		switch {
		case e.Runs:
			how = "runs"
		case e.Left == 0:
			how = "failed to start"
		case e.Left > 0:
			how = "will be started next"
		}
		if _, err := fmt.Fprintf(out, "version   %s %s\n", e.Version, how); err != nil {
			return err
		}
	}
	return nil
}

// Log implements remote.Machine.
func (s *system) Log(out io.Writer) error { return s.journal.print(out) }

// Update implements remote.Machine.
func (s *system) Update(in io.Reader, out io.Writer) error {
	text, err := os.ReadFile(keysFile)
	if err != nil {
		return err
	}
	keys, err := release.ParseKeys(string(text))
	if err != nil {
		return err
	}
	f, err := release.Read(in, keys)
	if err != nil {
		return err
	}
	if s.slots.Later == "" {
		return s.slots.Install(f) // returns the appropriate error
	}
	if err := writable(laterFolder, func() error { return s.slots.Install(f) }); err != nil {
		return err
	}
	s.journal.say("%s is installed", f.Version)
	if _, err := fmt.Fprintf(out, "%s is installed; the machine restarts into it\n", f.Version); err != nil {
		return err
	}
	return s.Restart()
}

var settingsFiles = []string{machineFile, serveFile, redisFile, mysqlFile, sqlFile}

// Read implements remote.Machine.
func (s *system) Read(name string, out io.Writer) error {
	if !slices.Contains(settingsFiles, name) {
		return fmt.Errorf("the file must be one of %q", settingsFiles)
	}
	b, err := os.ReadFile(filepath.Join(bootFolder, name))
	if errors.Is(err, os.ErrNotExist) {
		return nil // a missing file reads as empty
	}
	if err == nil {
		_, err = out.Write(b)
	}
	return err
}

// Write implements remote.Machine.
func (s *system) Write(name string, in io.Reader) error {
	if !slices.Contains(settingsFiles, name) {
		return fmt.Errorf("the file must be one of %q", settingsFiles)
	}
	b, err := io.ReadAll(io.LimitReader(in, filesMax+1))
	if err != nil {
		return err
	}
	if len(b) > filesMax {
		return fmt.Errorf("%s must not exceed %d bytes", name, filesMax)
	}
	if name == machineFile {
		if err := checkMachineFile(readFile(filepath.Join(bootFolder, name)), string(b)); err != nil {
			return err
		}
	}
	return writable(bootFolder, func() error { return replace(filepath.Join(bootFolder, name), b, 0o644) })
}

// checkMachineFile validates a machine.conf received over the network, since a bad one could lock its sender out.
func checkMachineFile(before, text string) error {
	s, err := machine.File(text)
	if err != nil {
		return err
	}
	if had, _ := machine.File(before); len(had.Keys) > 0 && len(s.Keys) == 0 {
		return errors.New("the new file has no SSH key, so the machine could no longer be managed")
	}
	return nil
}

// Data implements remote.Machine.
func (s *system) Data(out io.Writer) error {
	if s.data != nil {
		return s.data
	}
	return s.node.stopped(func() error {
		w := tar.NewWriter(out)
		for _, folder := range []string{itemsFolder, mysqlFolder} {
			if err := addFolder(w, folder); err != nil {
				return err
			}
		}
		return w.Close()
	})
}

func addFolder(w *tar.Writer, folder string) error {
	return filepath.WalkDir(folder, func(name string, d os.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		h, err := tar.FileInfoHeader(info, "")
		if err != nil {
			return err
		}
		if h.Name, err = filepath.Rel(dataFolder, name); err != nil {
			return err
		}
		if err := w.WriteHeader(h); err != nil || !info.Mode().IsRegular() {
			return err
		}
		f, err := os.Open(name)
		if err != nil {
			return err
		}
		defer f.Close()
		_, err = io.Copy(w, f)
		return err
	})
}

// Restart implements remote.Machine.
func (s *system) Restart() error { return s.soon(unix.LINUX_REBOOT_CMD_RESTART) }

// Off implements remote.Machine.
func (s *system) Off() error { return s.soon(unix.LINUX_REBOOT_CMD_POWER_OFF) }

func (s *system) soon(how int) error {
	time.AfterFunc(answerTime, func() { s.stop(how) })
	return nil
}
