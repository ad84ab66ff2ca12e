package inventory

import (
	"io/fs"
	"path"
	"strings"

	"golang.org/x/sys/unix"
)

// A fingerprint identifies a state of a file. It survives chown, chmod, and a copy that keeps the times.
type fingerprint struct{ size, timeNS int64 }

var (
	missing  = fingerprint{size: -1}
	database = fingerprint{size: -2}
)

// stat returns the fingerprint of a file or database. ok is false if the fingerprint cannot be determined.
func (v *Inventory) stat(name string) (f fingerprint, ok bool) {
	var s unix.Stat_t
	switch err := unix.Stat(v.root+"/"+name, &s); {
	case err != nil:
		return missing, err == unix.ENOENT || err == unix.ENOTDIR
	case s.Mode&unix.S_IFMT == unix.S_IFDIR:
		return database, true
	case !strings.Contains(name, "/") && !isInnoDBFile(name):
		return missing, true
	}
	return fingerprint{s.Size, s.Mtim.Nano()}, true
}

// listAll returns the databases, and the files that the predicate accepts.
func (v *Inventory) listAll(accept func(name string) bool) (names []string) {
	top, _ := v.disk.List(".") // the server itself reports read errors
	for _, folder := range top {
		if !isDatabase(folder.Name(), folder) && !accept(folder.Name()) {
			continue
		}
		names = append(names, folder.Name())
		listing, _ := v.disk.List(folder.Name())
		for _, info := range listing {
			if name := folder.Name() + "/" + info.Name(); accept(name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// isIgnored reports whether the last part of a name belongs to a temporary table, or to no table at all.
func isIgnored(name string) bool {
	base := path.Base(name)
	return strings.HasPrefix(base, "#sql") || strings.HasPrefix(base, ".") || base == "lost+found"
}

// isDatabase reports whether an entry of a listing is a database's folder, or a link that may lead to one.
func isDatabase(name string, info fs.FileInfo) bool {
	return !strings.Contains(name, "/") && !isIgnored(name) && info.Mode()&(fs.ModeDir|fs.ModeSymlink) != 0
}

// isTableFile reports whether the inventory tracks a file. The query logs are not in the binary log anyway.
func isTableFile(name string) bool {
	if strings.Count(name, "/") != 1 || isIgnored(name) || strings.HasPrefix(name, "mysql/general_log.") || strings.HasPrefix(name, "mysql/slow_log.") {
		return false
	}
	switch path.Ext(name) {
	case ".frm", ".par", ".TRG", ".MRG", ".MYI":
		return true
	}
	return holdsRows(name) || path.Base(name) == "db.opt"
}

func holdsRows(name string) bool {
	end := path.Ext(name)
	return end == ".MYD" || end == ".CSV" || end == ".ARZ"
}

// isInnoDBFile reports whether a file is a tablespace. The redo log does not count, since operators may remove it.
func isInnoDBFile(name string) bool {
	if number, ok := strings.CutPrefix(name, "ibdata"); ok && number != "" && strings.Trim(number, "0123456789") == "" {
		return true
	}
	return path.Ext(name) == ".ibd" && !isIgnored(name)
}

// definitionOf returns the .frm file of the table that a file belongs to. For a database and its db.opt, it returns the
// name itself.
func definitionOf(name string) string {
	if !strings.Contains(name, "/") || path.Ext(name) == ".opt" {
		return name
	}
	table, _, _ := strings.Cut(strings.TrimSuffix(name, path.Ext(name)), "#P#")
	return table + ".frm"
}
