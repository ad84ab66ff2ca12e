package datadir

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"regexp"
	"strings"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/frm"
)

// Each rename of a table is atomic by itself. A statement that renames several tables also keeps a journal of them in a
// file at the top of the directory, and the next start undoes the renames of a journal that was not committed.
//
// The file has a line of JSON for its header, a line for each rename, and finally commitLine. A rename is added before it
// begins, and is cut off after it has been undone, which needs no disk space. So all renames but the last have taken effect,
// even after a crash during recovery. Recovery refuses any other state, and a directory that another server has used.
const (
	renameJournalPrefix = "panda-rename-"
	commitLine          = "committed\n"

	// Undoing a rename writes a marker and the table's triggers. A file with this suffix holds the space for them.
	undoReserveSuffix = ".reserve" + tempSuffix
	undoReserveBytes  = 64 << 10 // markers and directory blocks
	smallFileBytes    = 4 << 10  // what a .TRN file occupies
)

var randomTextPattern = regexp.MustCompile(`^[A-Z2-7]{26,}$`) // of rand.Text

// A RenameJournal makes several renames all or nothing across a crash. A nil journal records nothing.
type RenameJournal struct {
	dir         *Dir
	name        string
	mayExist    bool // its file
	header      renameJournalHeader
	renames     []journaledRename
	isCommitted bool
}

type renameJournalHeader struct {
	Witness  string // see Dir.Witness
	IsLogged bool   // the binary log's recovery needs the outcome
}

type journaledRename struct {
	From, To string // paths
	Identity string // see Dir.identify
	Triggers []byte `json:",omitempty"` // the .TRG file from before the rename; the text of a trigger names its table
}

// NewRenameJournal returns an empty journal. If `isLogged` is set, its file exists from now until Remove, and recovery
// keeps the file for RenameOutcome.
func (d *Dir) NewRenameJournal(isLogged bool) (*RenameJournal, error) {
	witness, err := d.Witness()
	j := &RenameJournal{dir: d, name: renameJournalPrefix + rand.Text(), header: renameJournalHeader{witness, isLogged}}
	if err == nil && isLogged {
		err = j.save()
	}
	if err != nil {
		return nil, errors.Join(err, j.Remove())
	}
	return j, nil
}

// Name returns a name that no other journal has.
func (j *RenameJournal) Name() string { return j.name }

// Add records a rename that is about to begin. The table or view must exist, the new name must be free, and both names must
// stay locked until the journal is committed, emptied or removed.
func (j *RenameJournal) Add(schema, name, toSchema, toName string) error {
	if j == nil {
		return nil
	}
	r := journaledRename{From: PathOf(schema, name), To: PathOf(toSchema, toName)}
	triggers, err := j.dir.Triggers(Name{schema, name, r.From})
	if err == nil {
		r.Identity, err = j.dir.identify(r.From)
	}
	if err != nil {
		return err
	}
	if len(triggers) > 0 {
		r.Triggers = frm.AppendCheckedTriggers(nil, triggers)
	}
	if err = j.reserve(undoReserveBytes + 2*len(r.Triggers) + len(triggers)*smallFileBytes); err != nil {
		return err
	}
	j.renames = append(j.renames, r)
	return j.save()
}

// reserve makes the journal's reserve file at least this large.
func (j *RenameJournal) reserve(size int) error {
	j.mayExist = true
	f, err := j.dir.disk.Open(j.name+undoReserveSuffix, dio.Create)
	if err != nil {
		return err
	}
	return errors.Join(f.Allocate(0, int64(size)), f.Close())
}

func (j *RenameJournal) releaseReserve() error {
	return j.dir.removeUnsynced(j.name + undoReserveSuffix)
}

// Truncate records that only the first n renames are in effect. It must be called before each rename is undone.
// If the file cannot be changed, it is removed, so that the caller can still undo the renames.
func (j *RenameJournal) Truncate(n int) error {
	if j == nil || !j.mayExist {
		return nil
	}
	if cmp.Or(j.dir.Failed(), j.releaseReserve()) == nil && j.cut(n) == nil {
		return nil
	}
	return j.Remove()
}

func (j *RenameJournal) cut(n int) error {
	j.renames, j.isCommitted = j.renames[:n], false
	f, err := j.dir.disk.Open(j.name, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Truncate(int64(len(j.encode()))), f.Sync(), f.Close())
}

// Commit makes the renames permanent, and keeps the file as proof of that. See Dir.RenameOutcome.
func (j *RenameJournal) Commit() error {
	j.isCommitted = true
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
	j.releaseReserve() // otherwise the next start removes it
	return j.dir.leaveToRecovery(j.dir.removeIfExists(j.name))
}

func (j *RenameJournal) save() error {
	if err := cmp.Or(j.dir.checkWritable(), j.dir.Failed()); err != nil {
		return err
	}
	j.mayExist = true
	err := j.dir.writeAtomically(j.name, j.encode())
	if err != nil {
		j.dir.removeUnsynced(j.name + tempSuffix) // otherwise the next start removes it
	}
	return err
}

func (j *RenameJournal) encode() []byte {
	var text bytes.Buffer
	lines := json.NewEncoder(&text) // it cannot fail with these types
	lines.Encode(j.header)
	for _, r := range j.renames {
		lines.Encode(r)
	}
	if j.isCommitted {
		text.WriteString(commitLine)
	}
	return text.Bytes()
}

func (d *Dir) readRenameJournal(name string) (*RenameJournal, error) {
	text, err := d.readFile(name)
	if err != nil {
		return nil, err
	}
	j := &RenameJournal{dir: d, name: name}
	body, isCommitted := bytes.CutSuffix(text, []byte(commitLine))
	lines := json.NewDecoder(bytes.NewReader(body))
	for err = lines.Decode(&j.header); err == nil && lines.More(); {
		j.renames = append(j.renames, journaledRename{})
		err = lines.Decode(&j.renames[len(j.renames)-1])
	}
	if j.isCommitted = isCommitted; err != nil || !bytes.Equal(j.encode(), text) {
		return nil, fmt.Errorf("%w: the file %s of a RENAME TABLE is damaged; %s", ErrStaleRecovery, name, renameAdvice)
	}
	return j, nil
}

// RenameOutcome reports what became of a logged journal after a crash. If the outcome is not known, any of its renames
// may be in effect.
func (d *Dir) RenameOutcome(journal string) (isCommitted, isKnown bool, err error) {
	j, err := d.readRenameJournal(journal)
	if errors.Is(err, fs.ErrNotExist) {
		return false, false, nil
	}
	return err == nil && j.isCommitted, err == nil, err
}

// ForgetRenameOutcomes removes the journals that RenameOutcome finds. No rename may be running.
func (d *Dir) ForgetRenameOutcomes() error {
	return d.eachRenameJournal(func(j *RenameJournal) error { return d.removeIfExists(j.name) })
}

func (d *Dir) eachRenameJournal(each func(*RenameJournal) error) error {
	files, err := d.disk.List(".")
	for _, f := range files {
		if id, ok := strings.CutPrefix(f.Name(), renameJournalPrefix); err == nil && ok && randomTextPattern.MatchString(id) {
			var j *RenameJournal
			if j, err = d.readRenameJournal(f.Name()); err == nil {
				err = each(j)
			}
		}
	}
	return err
}

func (j *RenameJournal) isPending() bool { return len(j.renames) > 0 && !j.isCommitted }

// describe lists the renames.
func (j *RenameJournal) describe() string {
	var pairs []string
	for _, r := range j.renames {
		pairs = append(pairs, fmt.Sprintf("%s TO %s", nameOfPath(r.From), nameOfPath(r.To)))
	}
	return strings.Join(pairs, ", ")
}

const renameAdvice = "remove the file to keep the tables under their present names, and then check those names"

func (j *RenameJournal) refusal(reason string) error {
	return fmt.Errorf("%w: a crash left the file %s during RENAME TABLE %s, and %s; %s", ErrStaleRecovery, j.name, j.describe(), reason, renameAdvice)
}

// prepareRenameRecovery refuses stale journals before recovery changes anything, and frees the space that it needs.
func (d *Dir) prepareRenameRecovery() error {
	return d.eachRenameJournal(func(j *RenameJournal) error {
		if j.isPending() {
			if isIntact, err := d.IsWitnessIntact(j.header.Witness); err != nil || !isIntact {
				return cmp.Or(err, j.refusal(usedSince))
			}
		}
		return j.releaseReserve()
	})
}

// recoverRenames undoes the renames of the journals that were not committed. Each single rename must be settled already.
func (d *Dir) recoverRenames() error {
	return d.eachRenameJournal(func(j *RenameJournal) error {
		if j.isPending() {
			if err := j.rollBack(); err != nil {
				return err
			}
		}
		if j.header.IsLogged {
			return nil
		}
		return d.removeIfExists(j.name)
	})
}

func (j *RenameJournal) rollBack() error {
	done, err := j.countDone()
	if err != nil {
		return err
	}
	statement := j.describe()
	for n := done; n >= 0 && err == nil; n-- {
		if err = j.cut(n); err == nil && n > 0 {
			err = j.dir.undoRename(j.renames[n-1])
		}
	}
	if err != nil {
		return fmt.Errorf("undoing the interrupted RENAME TABLE %s, which the next start will continue: %w", statement, err)
	}
	j.dir.recovered = append(j.dir.recovered, fmt.Sprintf("a crash interrupted RENAME TABLE %s; the tables have their old names again", statement))
	return nil
}

// countDone returns how many renames are in effect. It fails unless each name has exactly the table that all the renames,
// or all but the last, have left there.
func (j *RenameJournal) countDone() (n int, err error) {
	have := map[string]string{} // identities by path
	for _, r := range j.renames {
		for _, at := range []string{r.From, r.To} {
			if have[at], err = j.dir.identify(at); err != nil {
				return 0, err
			}
		}
	}
	want := map[string]string{}
	for _, r := range j.renames {
		want[r.From], want[r.To] = "", r.Identity
	}
	if maps.Equal(have, want) {
		return len(j.renames), nil
	}
	last := j.renames[len(j.renames)-1]
	if want[last.From], want[last.To] = last.Identity, ""; maps.Equal(have, want) {
		return len(j.renames) - 1, nil
	}
	return 0, j.refusal("the tables are not as that statement can have left them")
}

// identify returns a text that tells a table or a view from others and that a rename keeps, or "" if there is none at the
// path. Outside InnoDB, tables with equal definitions have the same text.
func (d *Dir) identify(table string) (string, error) {
	definition, err := d.readFile(table + ".frm")
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	} else if err != nil {
		return "", err
	}
	var id uint64
	if t, err := frm.Parse(definition); err == nil { // it fails for a view
		t.Path = table
		id = d.TableID(t)
		frm.WriteChecksum(nowhere{}, definition) // adds it to this copy; Protect does not sync a checksum, so a crash may lose it
	}
	return fmt.Sprintf("%.16x %d", sha256.Sum256(definition), id), nil
}

// nowhere is an io.WriterAt that discards its data.
type nowhere struct{}

func (nowhere) WriteAt(p []byte, _ int64) (int, error) { return len(p), nil }

// undoRename gives a table or a view its old name.
func (d *Dir) undoRename(r journaledRename) error {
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
