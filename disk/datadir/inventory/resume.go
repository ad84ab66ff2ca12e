package inventory

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
)

// Resume activates the inventory if the directory has been backed up, and compares the files with the stored inventory.
// The directory must be locked, and InnoDB not yet open.
func (v *Inventory) Resume() {
	if v == nil {
		return
	}
	text, err := os.ReadFile(v.root + "/" + FileName)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	defer v.activate()
	v.acceptAll()
	if err == nil && len(text) == 0 { // earlier releases leave the file empty
		return
	}
	old, ok := parseStored(text)
	if !ok {
		v.notice("the file " + FileName + " is damaged or unreadable, so another program may have changed the tables")
		return
	}
	v.unreported = old.unreported
	v.compareTables(old)
	v.compareInnoDB(old)
	if old.isWriting {
		v.notice("a crash has interrupted a statement on a table without transactions, whose changes may not be in the binary log")
	}
}

func (v *Inventory) compareTables(old *stored) {
	names := slices.Collect(maps.Keys(old.tables))
	for _, entries := range v.folders {
		names = slices.AppendSeq(names, maps.Keys(entries))
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		before, now := cmp.Or(old.tables[name], &entry{fingerprint: missing, state: settled}), v.entry(name)
		switch lostLines := old.boot != v.boot && before.state != settled; {
		case before.state == settled && before.fingerprint == now.fingerprint:
			now.state = settled
		case lostLines && holdsRows(name) && now.fingerprint != missing:
			v.notice("the host has failed just after a write to " + name + ", which may have lost changes")
		case lostLines, before.state == relinking, before.fingerprint == now.fingerprint:
		case now.fingerprint != missing && before.timeNS <= now.timeNS && now.timeNS <= before.leaseNS:
		default:
			v.noticeFile(name, before.fingerprint, now.fingerprint)
		}
		v.forgetIfMissing(now)
	}
}

func (v *Inventory) compareInnoDB(old *stored) {
	files := v.innodbFingerprints()
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if now := files[name]; !old.isRunning && now != old.innodb[name] || old.isRunning && old.boot == v.boot && now.timeNS > old.innodbLeaseNS {
			v.notice("another program has changed " + name + " in the data directory")
		}
	}
}

func (v *Inventory) innodbFingerprints() map[string]fingerprint {
	files := map[string]fingerprint{}
	for _, name := range v.listAll(isInnoDBFile) {
		if f, ok := v.stat(name); ok && isInnoDBFile(name) {
			files[name] = f
		}
	}
	return files
}
