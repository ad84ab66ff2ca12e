package appliance

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc64"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/dio"
)

// knownDumpsFile lists the Redis dumps that were written while the log was in use. The log contains all of their data.
// Any other dump comes from a time without a log or from a restored backup, and must be loaded. The list is stored in
// the log's directory, so a copy of that directory includes it.
const knownDumpsFile = "DUMPS"

// readKnownDumps returns the lines of the list: each has a dump's identity and its path.
func readKnownDumps(folder string) (lines []string, err error) {
	list, err := os.ReadFile(filepath.Join(folder, knownDumpsFile))
	if errors.Is(err, os.ErrNotExist) {
		list, err = os.ReadFile(folder + ".dumps") // the list's location in earlier versions
	}
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	return strings.Split(string(list), "\n"), err
}

// dumpID identifies a dump by its length, its first bytes (which hold the time) and its last bytes (which hold a
// checksum).
func dumpID(disk dio.FS, name string) (string, error) {
	f, err := disk.Open(name, dio.ReadOnly)
	if err != nil {
		return "", err
	}
	defer f.Close()
	size, err := f.Size()
	if err != nil {
		return "", err
	}
	part, id := make([]byte, 4096), binary.LittleEndian.AppendUint64(nil, uint64(size))
	for _, at := range []int64{0, max(0, size-int64(len(part)))} {
		n, err := f.ReadAt(part, at)
		if err != nil && !errors.Is(err, io.EOF) {
			return "", err
		}
		id = append(id, part[:n]...)
	}
	return fmt.Sprintf("%016x", crc64.Checksum(id, crc64.MakeTable(crc64.ECMA))), nil
}

// relativeDumpPath returns a dump's path relative to the log, so that both can be moved together.
func relativeDumpPath(folder, name string) string {
	if dir, err := filepath.Rel(realParent(folder), realParent(name)); err == nil {
		return filepath.Join(dir, filepath.Base(name))
	}
	return name
}

// realParent returns the directory that contains `name`, as far as possible absolute and without symbolic links.
func realParent(name string) string {
	dir := filepath.Dir(name)
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}
	if resolved, err := filepath.EvalSymlinks(dir); err == nil {
		return resolved
	}
	return dir
}

// recordKnownDump records the given files as the known versions of one dump. The entries of other dumps are unchanged.
func recordKnownDump(folder string, disk dio.FS, dump string, files ...string) error {
	lines, err := readKnownDumps(folder)
	if err != nil {
		return err
	}
	place := relativeDumpPath(folder, dump)
	lines = slices.DeleteFunc(lines, func(line string) bool {
		_, of, _ := strings.Cut(line, " ")
		return of == place || of == ""
	})
	for _, file := range files {
		id, err := dumpID(disk, file)
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		lines = append(lines, id+" "+place)
	}
	return writeFileDurably(filepath.Join(folder, knownDumpsFile), strings.Join(lines, "\n"))
}

// addKnownDump records a dump as known. Its other known versions stay so, because one may be about to replace it.
func addKnownDump(folder, dump string) error {
	lines, err := readKnownDumps(folder)
	if err != nil {
		return err
	}
	disk, err := dio.ReadOnlyFolder(filepath.Dir(dump))
	if err != nil {
		return err
	}
	id, err := dumpID(disk, filepath.Base(dump))
	if err != nil {
		return err
	}
	return writeFileDurably(filepath.Join(folder, knownDumpsFile), strings.Join(append(lines, id+" "+relativeDumpPath(folder, dump)), "\n"))
}

// isKnownDump reports whether the log contains a dump's data. An unreadable dump counts as known, so that the log is
// kept.
func isKnownDump(folder, name string) bool {
	return isKnownDumpAt(folder, name, relativeDumpPath(folder, name))
}

// isKnownDumpAt is isKnownDump for a dump that was recorded with the path `place`.
func isKnownDumpAt(folder, name, place string) bool {
	disk, err := dio.ReadOnlyFolder(filepath.Dir(name))
	if err != nil {
		return true
	}
	id, err := dumpID(disk, filepath.Base(name))
	if err != nil {
		return true
	}
	lines, _ := readKnownDumps(folder)
	return slices.ContainsFunc(lines, func(line string) bool {
		return line == id+" "+place || line == id // earlier versions wrote no path
	})
}

// writeFileDurably replaces a file durably.
func writeFileDurably(path, text string) error {
	disk, err := dio.Folder(filepath.Dir(path))
	if err != nil {
		return err
	}
	name := filepath.Base(path)
	f, err := disk.Open(name+".new", dio.Create)
	if err != nil {
		return err
	}
	if err = f.Truncate(0); err == nil {
		_, err = f.WriteAt([]byte(text), 0)
	}
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	return errors.Join(disk.Rename(name+".new", name), disk.SyncFolder("."))
}
