package datadir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/innodb"
	"github.com/pandabeardb/panda/disk/myisam"
)

// exchangeLogFile records the replacement of one table by another unless both are InnoDB tables or both MyISAM tables.
// Earlier releases also used it for the latter. A replacement takes two steps:
// the old table is dropped, then the new one is renamed. The file exists from before the first step until after the
// last, and startup completes the exchange that it describes. Its lines are the two paths, the two engines, the stamp,
// and the foreign keys of the new table as JSON. InnoDB stores those keys only with the rename.
const exchangeLogFile = "panda-exchange"

// exchangeTables replaces the table `old` with the table `by`. Both are closed, and therefore flushed.
func (d *Dir) exchangeTables(old, by *disk.Table) error {
	d.exchangeMu.Lock()
	defer d.exchangeMu.Unlock()
	if err := d.checkWritable(); err != nil { // an unfinished exchange needs the log file
		return err
	}
	keys, err := d.encodePendingKeys(old, by)
	if err != nil {
		return err
	}
	if err := d.disk.SyncFolder(path.Dir(by.Path)); err != nil { // Create leaves the names of a copy unsynced
		return err
	}
	if err := d.syncRedo(); err != nil {
		return err
	}
	stamp, err := d.ensureStamp()
	if err != nil {
		return err
	}
	err = d.writeAtomically(exchangeLogFile, fmt.Appendf(nil, "%s\n%s\n%s\n%s\n%s\n%s", old.Path, by.Path, kindOf(old), kindOf(by), stamp, keys))
	if err == nil {
		err = d.Drop(old)
	}
	p := probe{dir: d}
	isUnchanged := err != nil && p.has(old.Path+".frm") && p.isInPlace(old) && p.err == nil
	if err == nil {
		err = d.Rename(by, &disk.Table{Schema: old.Schema, Name: old.Name})
	}
	if err != nil && !isUnchanged {
		return d.leaveToRecovery(err)
	}
	return errors.Join(err, d.leaveToRecovery(d.removeIfExists(exchangeLogFile)))
}

// encodePendingKeys returns the last line of exchangeLogFile. It fails if `by` could not have its foreign keys under the
// name of `old`.
func (d *Dir) encodePendingKeys(old, by *disk.Table) (line []byte, err error) {
	if !isInnoDB(by) {
		return nil, nil
	}
	err = withDictionary(d, nil, func(e *innodb.Engine) error {
		keys, err := e.CheckPendingKeys(by, old.Path)
		if err == nil && len(keys) > 0 {
			line, err = json.Marshal(keys)
		}
		return err
	})
	return line, err
}

// restorePendingKeys is the reverse of encodePendingKeys. If another table has taken the name of a key since the check,
// it restores none, because no start could then complete the exchange.
func (d *Dir) restorePendingKeys(old, by *disk.Table, line string) error {
	var keys []disk.ForeignKey
	if err := json.Unmarshal([]byte(line), &keys); err != nil {
		return err
	}
	return withDictionary(d, nil, func(e *innodb.Engine) error {
		e.SetPendingKeys(by, keys)
		_, err := e.CheckPendingKeys(by, old.Path)
		if errors.Is(err, disk.ErrDuplicateForeignKey) {
			e.SetPendingKeys(by, nil)
			d.recovered = append(d.recovered, fmt.Sprintf("a crash interrupted ALTER TABLE %s; it was completed without its new foreign keys, because the name of one is taken", old))
			return nil
		}
		return err
	})
}

// leaveToRecovery is called with the result of DDL that has passed its commit point. After an error only the next start can
// complete and log the statement, so the directory fails.
func (d *Dir) leaveToRecovery(cause error) error {
	if cause == nil {
		return nil
	}
	err := fmt.Errorf("a change of a table's files failed halfway, and the next start will complete it: %w", cause)
	if d.halfDone.Store(&err); d.o.Failed != nil {
		d.o.Failed(err)
	}
	return err
}

// isInPlace reports whether a table's data is at its path, so that no rename or drop has taken effect.
func (p *probe) isInPlace(t *disk.Table) bool {
	switch files := filesOfEngines[t.Kind()]; {
	case len(t.Partitions) > 0:
		return p.has(t.Path + ".par")
	case isInnoDB(t):
		return p.dir.isInDictionary(t.Path)
	case len(files) > 0:
		return !slices.ContainsFunc(files, func(end string) bool { return !p.has(t.Path + end) })
	}
	return p.has(t.Path + ".frm")
}

// overwriteMyISAM replaces a closed MyISAM table with another one of the same database. Removing the old .frm file is the
// commit point, so no program can read the new rows with the old definition.
func (d *Dir) overwriteMyISAM(old, by *disk.Table) error {
	err := errors.Join(d.myisam.CheckClosed(old), d.myisam.CheckClosed(by), d.syncRedo())
	if err == nil {
		err = d.writeNamedFile(by.Path+markerExtension, []byte(moveOver+"\n"+old.Path+"\n"))
	}
	if err == nil {
		err = d.disk.Remove(old.Path + ".frm")
	}
	if err != nil {
		return errors.Join(err, d.endOperation(by.Path))
	}
	return d.leaveToRecovery(d.finishOverwrite(by.Path, old.Path))
}

// finishOverwrite moves those files of a MyISAM table that have not been moved yet.
func (d *Dir) finishOverwrite(from, to string) error {
	if err := d.keepOrder(to); err != nil {
		return err
	}
	for _, end := range filesOfEngines[disk.MyISAM] {
		if err := d.disk.Rename(from+end, to+end); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	d.myisam.RenameSums(from, to)
	if err := d.keepOrder(to); err != nil {
		return err
	}
	return d.finishMove(from, to)
}

// keepOrder syncs a table's folder, unless the file system is known to journal its changes.
func (d *Dir) keepOrder(table string) error {
	if d.syncKeepsName {
		return nil
	}
	return d.disk.SyncFolder(path.Dir(table))
}

// recoverExchange completes an exchange that a crash interrupted.
func (d *Dir) recoverExchange() error {
	data, err := d.readFile(exchangeLogFile)
	if errors.Is(err, fs.ErrNotExist) || ioFailure(err) != nil {
		return ioFailure(err)
	}
	words := strings.Split(string(data), "\n")
	if err != nil || len(words) < 4 {
		return errors.Join(err, d.disk.Remove(exchangeLogFile))
	}
	old, by := tableFromPath(words[0], words[2]), tableFromPath(words[1], words[3])
	p := probe{dir: d}
	ready, isDropped := p.isInPlace(by), isInnoDB(old) && !p.isInPlace(old)
	switch {
	case p.err != nil:
		return p.err
	case ready && isDropped:
		err = d.removeIfExists(old.Path + ".frm")
	case ready:
		err = d.Drop(old)
	}
	if err == nil && ready && len(words) > 5 && words[5] != "" {
		err = d.restorePendingKeys(old, by, words[5])
	}
	whole := isInnoDB(by) || len(by.Partitions) > 0 // its rename is atomic across a crash
	if err == nil && ready && whole {
		err = d.Rename(by, &disk.Table{Schema: old.Schema, Name: old.Name})
	}
	for _, end := range []string{".MYD", ".MYI", myisam.SumsSuffix, ".CSV", ".CSM", ".ARZ", mergeExtension, ".frm"} {
		if err == nil && !whole {
			err = d.renameIfExists(by.Path+end, old.Path+end)
		}
	}
	if err != nil {
		return unfinishedError(err, exchangeLogFile, old.Path)
	}
	return errors.Join(d.disk.Remove(exchangeLogFile), d.disk.SyncFolder("."))
}

func isInnoDB(t *disk.Table) bool { return t.Kind() == disk.InnoDB }

// partitionedKind replaces the engine name of a partitioned table in exchangeLogFile.
const partitionedKind = "partition"

func kindOf(t *disk.Table) string {
	if len(t.Partitions) > 0 {
		return partitionedKind
	}
	return t.Engine
}

// tableFromPath returns a minimal definition of a table of which only the files are known.
func tableFromPath(at, kind string) *disk.Table {
	t := &disk.Table{Schema: collation.TableName(path.Dir(at)), Name: collation.TableName(path.Base(at)), Path: at, Engine: kind}
	if kind == partitionedKind {
		t.Partitions = []byte(kind)
	}
	return t
}

// alterCopyPattern matches the files of a table that ALTER TABLE is filling. The name contains the server's start time
// (in seconds) and the session ID.
var alterCopyPattern = regexp.MustCompile(`^(@0023sql@002d[0-9a-f]{8}_[0-9a-f]+)[.#]`)

// isAlterCopy reports whether removeLeftovers would drop the table at a path.
func isAlterCopy(table string) bool { return alterCopyPattern.MatchString(path.Base(table) + ".") }

// IsReservedTableName reports whether the next start would drop a table of that name as a leftover of ALTER TABLE.
func IsReservedTableName(name string) bool { return isAlterCopy(collation.FileName(name)) }

// tempFilePattern matches a temporary file that was written to replace another file.
var tempFilePattern = regexp.MustCompile(`^(panda-.*|db\.opt|.*\.(frm|par|MRG|TRG|TRN|MYI))\` + tempSuffix + `$`)

// removeLeftovers removes the temporary files and the copies of ALTER, OPTIMIZE and REPAIR TABLE that a crash has left, and
// lets triggers follow their table. It creates partitionReserveFile if it comes across a partitioned table.
func (d *Dir) removeLeftovers() error {
	folders, err := d.disk.List(".")
	if err != nil {
		return err
	}
	hasPartitions := false
	for _, folder := range folders {
		if !isDirectory(d.path, folder) {
			if tempFilePattern.MatchString(folder.Name()) && folder.Name() != witnessFile && folder.Name() != partitionReserveFile {
				err = errors.Join(err, d.removeIfExists(folder.Name()))
			}
			continue
		}
		if isForeignFile(folder.Name()) {
			continue
		}
		files, failed := d.disk.List(folder.Name())
		if !errors.Is(failed, fs.ErrPermission) { // an unreadable directory does not belong to the server
			err = errors.Join(err, failed)
		}
		for _, f := range files {
			at := folder.Name() + "/" + f.Name()
			if copied := alterCopyPattern.FindStringSubmatch(f.Name()); copied != nil && err == nil {
				err = d.dropAlterCopy(folder.Name()+"/"+copied[1], at)
			} else if table, ok := strings.CutSuffix(at, ".frm"+tempSuffix); ok {
				err = errors.Join(err, d.undoCreate(table))
			} else if table, ok := strings.CutSuffix(at, triggerMoveExtension); ok {
				err = errors.Join(err, d.settleTriggerMove(table))
			} else if tempFilePattern.MatchString(f.Name()) {
				err = errors.Join(err, d.removeIfExists(at))
			} else if table, ok := myisam.RepairedTable(at); ok {
				d.myisam.DiscardRepair(table)
			} else if isLostMark(f) {
				err = errors.Join(err, d.removeStaleLostMark(at))
			} else if path.Ext(at) == ".par" {
				hasPartitions = true
			}
		}
	}
	if err == nil && hasPartitions {
		d.renewPartitionReserve()
	}
	return err
}

// dropAlterCopy drops an intermediate table of ALTER TABLE. If that table was still being created, dropAlterCopy only
// removes the given file.
func (d *Dir) dropAlterCopy(at, file string) error {
	if isDefined, err := d.exists(at + ".frm"); err != nil {
		return err
	} else if !isDefined {
		return d.removeIfExists(file)
	}
	t, err := d.Definition(nameOfPath(at))
	if errors.Is(err, frm.ErrDamaged) || errors.Is(err, frm.ErrView) {
		return nil // a useless copy, or a user's view, must not keep the directory from opening
	}
	if err == nil {
		err = d.Drop(t)
	}
	return err
}
