package datadir

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"github.com/pandabeardb/panda/disk/frm"
)

// Each rename of a table is atomic by itself. A statement that renames several tables also keeps a journal of them in a
// file at the top of the directory, and the next start undoes the renames of a journal that was not committed.
//
// A rename is added to the journal before it begins, and is removed after it has been undone. So all renames but the last
// have taken effect, and the last one has if its table has the new name. That also holds after a crash during recovery.
const renameJournalPrefix = "panda-rename-"

var renameJournalPattern = regexp.MustCompile(`^` + renameJournalPrefix + `[A-Z2-7]+$`)

// A RenameJournal makes several renames all or nothing across a crash. A nil journal records nothing.
type RenameJournal struct {
	dir      *Dir
	name     string
	mayExist bool // its file
	content  renameJournalFile
}

type renameJournalFile struct {
	Renames   []journaledRename
	Committed bool
}

type journaledRename struct {
	From, To string // paths
	Triggers []byte `json:",omitempty"` // the .TRG file from before the rename; the text of a trigger names its table
}

// NewRenameJournal returns an empty journal.
func (d *Dir) NewRenameJournal() *RenameJournal {
	return &RenameJournal{dir: d, name: renameJournalPrefix + rand.Text()}
}

// Name returns a name that no other journal has.
func (j *RenameJournal) Name() string { return j.name }

// Add records a rename that is about to begin. The table or view must exist, the new name must be free, and both names must
// stay locked until the journal is committed or removed.
func (j *RenameJournal) Add(schema, name, toSchema, toName string) error {
	if j == nil {
		return nil
	}
	r := journaledRename{From: PathOf(schema, name), To: PathOf(toSchema, toName)}
	triggers, err := j.dir.Triggers(Name{schema, name, r.From})
	if err != nil {
		return err
	}
	if len(triggers) > 0 {
		r.Triggers = frm.AppendCheckedTriggers(nil, triggers)
	}
	j.content.Renames = append(j.content.Renames, r)
	return j.save()
}

// Truncate records that only the first n renames are in effect. It must be called before each rename is undone.
// If the file cannot be written, as on a full disk, it is removed, so that the caller can still undo the renames.
func (j *RenameJournal) Truncate(n int) error {
	if j == nil || !j.mayExist {
		return nil
	}
	if j.content = (renameJournalFile{Renames: j.content.Renames[:n]}); j.save() == nil {
		return nil
	}
	return j.Remove()
}

// Commit makes the renames permanent, and keeps the file as proof of that. See Dir.HasCommittedRenames.
func (j *RenameJournal) Commit() error {
	j.content.Committed = true
	return j.save()
}

// Remove makes the renames permanent, and removes the file.
func (j *RenameJournal) Remove() error {
	if j == nil || !j.mayExist {
		return nil
	}
	if err := j.dir.Failed(); err != nil { // recovery needs the file
		return err
	}
	j.mayExist = false
	return j.dir.leaveToRecovery(j.dir.removeIfExists(j.name))
}

func (j *RenameJournal) save() error {
	text, err := json.Marshal(&j.content)
	if err = cmp.Or(err, j.dir.checkWritable(), j.dir.Failed()); err != nil {
		return err
	}
	j.mayExist = true
	if err = j.dir.writeAtomically(j.name, text); err != nil {
		j.dir.removeUnsynced(j.name + tempSuffix) // otherwise the next start removes it
	}
	return err
}

// HasCommittedRenames reports whether a journal was committed, but not removed, before the directory was opened.
func (d *Dir) HasCommittedRenames(journal string) bool { return d.exists(journal) } // recoverRenames has removed the others

// ForgetCommittedRenames removes the journals that HasCommittedRenames finds. No rename may be running.
func (d *Dir) ForgetCommittedRenames() error { return d.eachRenameJournal(d.removeIfExists) }

func (d *Dir) eachRenameJournal(each func(name string) error) error {
	files, err := d.disk.List(".")
	for _, f := range files {
		if err == nil && renameJournalPattern.MatchString(f.Name()) {
			err = each(f.Name())
		}
	}
	return err
}

// recoverRenames undoes the renames of the journals that were not committed. Each single rename must be settled already.
func (d *Dir) recoverRenames() error {
	return d.eachRenameJournal(func(name string) error {
		j := &RenameJournal{dir: d, name: name}
		text, err := d.readFile(name)
		if err == nil {
			err = json.Unmarshal(text, &j.content)
		}
		if err == nil && !j.content.Committed {
			err = j.rollBack()
		}
		if err != nil {
			return fmt.Errorf("undoing the interrupted RENAME TABLE that the file %s describes: %w", name, err)
		}
		return nil
	})
}

func (j *RenameJournal) rollBack() error {
	for i, r := range slices.Backward(j.content.Renames) {
		if err := j.dir.undoRename(r); err != nil {
			return err
		}
		j.content.Renames = j.content.Renames[:i]
		if err := j.save(); err != nil {
			return err
		}
	}
	return j.dir.removeIfExists(j.name)
}

// undoRename gives a table or a view its old name, if it has the new one.
func (d *Dir) undoRename(r journaledRename) error {
	if d.exists(r.From+".frm") || !d.exists(r.To+".frm") {
		return nil
	}
	old, now := nameOfPath(r.From), nameOfPath(r.To)
	t, err := d.Definition(now)
	if errors.Is(err, frm.ErrView) {
		return d.RenameView(now.Schema, now.Table, old.Table)
	}
	var triggers []frm.Trigger
	if err == nil && r.Triggers != nil {
		triggers, err = frm.ParseTriggers(r.Triggers)
	}
	if err != nil {
		return err
	}
	restored := *t
	restored.Schema, restored.Name = old.Schema, old.Table
	return d.MoveTriggers(now, old, triggers, func() error { return d.Rename(t, &restored) })
}
