package datadir

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"path"
	"syscall"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/frm"
)

// While a table with triggers is renamed or dropped, a file with this extension exists under its old name. Its first line is
// the new path, which is empty for DROP. The new .TRG file follows.
const triggerMoveExtension = ".pnt"

// MoveTriggers calls moveTable, which renames a table, and then stores `triggers` under the new name in place of the old
// ones. If `to` is zero, moveTable drops the table. After a crash, the triggers are where the table is.
func (d *Dir) MoveTriggers(from, to Name, triggers []frm.Trigger, moveTable func() error) (err error) {
	p := probe{dir: d}
	marker, hasTriggers := from.Path+triggerMoveExtension, d.o.Write && p.has(from.Path+".TRG")
	for _, n := range []Name{from, to} {
		if n.Path != "" && d.o.Write { // finishTriggerMove needs the list when it is too late to fail
			p.knownTriggerNames(path.Dir(n.Path))
		}
	}
	if p.err != nil {
		return p.err
	}
	if hasTriggers {
		err = d.writeNamedFile(marker, append([]byte(to.Path+"\n"), frm.AppendCheckedTriggers(nil, triggers)...))
	}
	if err == nil || to.Path == "" && (errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)) { // DROP TABLE must work on a full disk
		err = moveTable()
	}
	if err == nil {
		err = d.finishTriggerMove(from, to, triggers)
	}
	switch {
	case !hasTriggers || d.Failed() != nil: // after a fatal error, only recovery can tell where the table is
		return err
	case err != nil && !p.has(from.Path+".frm"): // also if that is unknown
		return d.leaveToRecovery(err)
	case !p.has(marker) && p.err == nil:
		return err
	}
	return cmp.Or(d.leaveToRecovery(d.removeIfExists(marker)), err)
}

func (d *Dir) finishTriggerMove(from, to Name, triggers []frm.Trigger) error {
	if err := d.SetTriggers(from, nil); err != nil || to.Path == "" {
		return err
	}
	return d.SetTriggers(to, triggers)
}

// settleTriggerMove completes an interrupted MoveTriggers if the table has left its path.
func (d *Dir) settleTriggerMove(table string) error {
	text, err := d.readFile(table + triggerMoveExtension)
	p := probe{d, err}
	if to, file, ok := bytes.Cut(text, []byte("\n")); ok && !p.has(table+".frm") && p.err == nil {
		if len(to) == 0 {
			err = d.SetTriggers(nameOfPath(table), nil)
		} else if triggers, damaged := frm.ParseTriggers(file); damaged == nil && p.has(string(to)+".frm") {
			err = d.resumeTriggerMove(nameOfPath(table), nameOfPath(string(to)), triggers)
		}
	}
	if err = cmp.Or(p.err, err); err != nil {
		return err
	}
	return d.removeIfExists(table + triggerMoveExtension)
}

// resumeTriggerMove is finishTriggerMove, but never replaces a .TRG file of the new name: a server that ignores the marker
// may have changed it since.
func (d *Dir) resumeTriggerMove(from, to Name, triggers []frm.Trigger) (err error) {
	p := probe{dir: d}
	hasOld, hasNew := p.has(from.Path+".TRG"), p.has(to.Path+".TRG")
	if p.err != nil {
		return p.err
	}
	if hasNew {
		if hasOld { // finishTriggerMove removes this one first
			return fmt.Errorf("%w: a crash left the file %s%s, and both %[2]s.TRG and %[4]s.TRG exist; remove the .TRG file that you do not need",
				ErrStaleRecovery, from.Path, triggerMoveExtension, to.Path)
		}
		if triggers, err = d.Triggers(to); err != nil {
			return err
		}
	}
	return d.finishTriggerMove(from, to, triggers)
}

func nameOfPath(table string) Name {
	return Name{collation.TableName(path.Dir(table)), collation.TableName(path.Base(table)), table}
}
