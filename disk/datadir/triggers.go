package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/frm"
)

// A table's triggers are in its .TRG file, and each trigger has a .TRN file that names the table. The .TRG file is
// written first and removed last, so a .TRN file without a .TRG file means that the .TRG file was lost. Earlier
// releases could leave a .TRN file behind, so only a .TRN file with confirmedLine counts as evidence.

// confirmedLine ends a .TRN file if the trigger's table is known to have had a .TRG file. MySQL ignores the line.
const confirmedLine = "panda_needs_trg=1\n"

// ErrTriggersMissing means that a table's .TRG file was lost.
var ErrTriggersMissing = fmt.Errorf("%w: it is missing", frm.ErrDamaged)

// Triggers reads a table's triggers, in the order in which they were made.
func (d *Dir) Triggers(n Name) ([]frm.Trigger, error) {
	data, err := d.readFile(n.Path + ".TRG")
	if errors.Is(err, fs.ErrNotExist) {
		p := probe{dir: d}
		left := slices.DeleteFunc(p.leftTriggerNames(n), func(file string) bool { return !p.isConfirmed(file) })
		if len(left) == 0 && p.err == nil {
			return nil, nil
		}
		err = cmp.Or(p.err, fmt.Errorf("%s.TRG: %w; put back its latest version, or remove %s to give up the table's triggers", n.Path, ErrTriggersMissing, strings.Join(left, " and ")))
		if !d.o.Force {
			return nil, err
		}
		d.o.Damaged(err)
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	triggers, err := frm.ParseTriggers(data)
	if err != nil {
		return nil, fmt.Errorf("%s.TRG: %w", n.Path, err)
	}
	return triggers, nil
}

// readTriggerName returns the content of a .TRN file, or nil if it is missing or the server may not read it.
func (p *probe) readTriggerName(file string) []byte {
	data, err := p.dir.readFile(file)
	p.note(ReadFailure(err))
	return data
}

func (p *probe) isConfirmed(file string) bool {
	return strings.HasSuffix(string(p.readTriggerName(file)), "\n"+confirmedLine)
}

// confirmTriggerNames adds confirmedLine to the .TRN files that MySQL or an earlier release wrote for a table.
func (d *Dir) confirmTriggerNames(n Name) error {
	triggers, err := d.Triggers(n)
	p := probe{dir: d}
	for _, t := range triggers {
		if file := triggerNameFile(n, t); file != "" && !p.isConfirmed(file) {
			d.triggersMu.Lock()
			if p.tableOfTrigger(file) == n.Table && p.has(n.Path+".TRG") {
				_ = d.writeTriggerName(file, n) // the triggers work without the line, so errors such as a full disk are ignored
			}
			d.triggersMu.Unlock()
		}
	}
	return err
}

// missingTriggerNames returns the .TRN files that a table's triggers lack. Panda does not need them, but MySQL does.
func (p *probe) missingTriggerNames(n Name, triggers []frm.Trigger) (files []string) {
	if len(p.knownTriggerNames(path.Dir(n.Path))[n.Table]) >= len(triggers) { // there are enough files, even if MySQL parsed a trigger's name differently
		return nil
	}
	for _, t := range triggers {
		if file := triggerNameFile(n, t); file != "" && !p.has(file) && p.err == nil {
			files = append(files, file)
		}
	}
	return files
}

// auditTriggers is Audit for the triggers of a database.
func (p *probe) auditTriggers(schema Name, warn func(string)) {
	d, folder := p.dir, path.Clean(schema.Path)
	tables := slices.Collect(maps.Keys(p.knownTriggerNames(folder)))
	files, err := d.disk.List(folder)
	p.note(ReadFailure(err))
	for _, f := range files {
		if table, ok := strings.CutSuffix(f.Name(), ".TRG"); ok {
			tables = append(tables, collation.TableName(table))
		}
	}
	slices.Sort(tables)
	for _, table := range slices.Compact(tables) {
		n := Name{schema.Schema, table, schema.Path + collation.FileName(table)}
		if !p.has(n.Path + ".frm") {
			continue
		}
		triggers, err := d.Triggers(n)
		if err != nil {
			warn(err.Error())
		}
		for _, file := range p.missingTriggerNames(n, triggers) {
			if err := d.writeTriggerName(file, n); err != nil {
				warn(fmt.Sprintf("%s is missing, and cannot be written: %v", file, err))
			} else {
				warn(fmt.Sprintf("%s was missing, and has been written again from %s.TRG", file, n.Path))
			}
		}
	}
	d.triggerNames.Delete(folder)
}

// triggerNameFile returns the path of a trigger's .TRN file, or "" if the trigger's name cannot be determined.
func triggerNameFile(n Name, t frm.Trigger) string {
	name := TriggerName(t)
	if name == "" {
		return ""
	}
	return path.Dir(n.Path) + "/" + collation.FileName(name) + ".TRN"
}

func (d *Dir) writeTriggerName(file string, n Name) error {
	return d.writeAtomically(file, append(frm.AppendTriggerTable(nil, n.Table), confirmedLine...))
}

// leftTriggerNames returns the .TRN files that still name a table although its .TRG file is gone.
func (p *probe) leftTriggerNames(n Name) []string {
	return slices.DeleteFunc(slices.Clone(p.knownTriggerNames(path.Dir(n.Path))[n.Table]), func(file string) bool {
		return p.tableOfTrigger(file) != n.Table || p.has(n.Path+".TRG")
	})
}

// knownTriggerNames is listTriggerNames, but searches each database once.
func (p *probe) knownTriggerNames(folder string) map[string][]string {
	known, ok := p.dir.triggerNames.Load(folder)
	if !ok {
		if known = p.listTriggerNames(folder); p.err == nil {
			known, _ = p.dir.triggerNames.LoadOrStore(folder, known)
		}
	}
	return known.(map[string][]string)
}

// listTriggerNames returns the .TRN files of a database, grouped by table.
func (p *probe) listTriggerNames(folder string) map[string][]string {
	files := map[string][]string{}
	entries, err := p.dir.disk.List(folder)
	p.note(ReadFailure(err))
	for _, e := range entries {
		if trigger, ok := strings.CutSuffix(e.Name(), ".TRN"); ok && trigger != "" {
			file := folder + "/" + e.Name()
			table := p.tableOfTrigger(file)
			files[table] = append(files[table], file)
		}
	}
	return files
}

func (p *probe) tableOfTrigger(file string) string {
	table, _ := frm.ParseTriggerTable(p.readTriggerName(file)) // a damaged file names no table
	return table
}

// SetTriggers writes a table's triggers. An empty list removes their files.
func (d *Dir) SetTriggers(n Name, triggers []frm.Trigger) error {
	if err := d.checkWritable(); err != nil {
		return err
	}
	data := frm.AppendCheckedTriggers(nil, triggers)
	if err := frm.CheckFileSize(n.Path+".TRG", data); err != nil { // before the .TRN files are removed
		return err
	}
	d.triggersMu.Lock()
	defer d.triggersMu.Unlock()
	p := probe{dir: d}
	folder, old, had := path.Dir(n.Path), p.leftTriggerNames(n), p.has(n.Path+".TRG")
	if had {
		old = p.listTriggerNames(folder)[n.Table]
	}
	if p.err != nil {
		return p.err
	}
	for _, file := range old {
		if err := d.removeIfExists(file); err != nil {
			return err
		}
	}
	if len(old) > 0 {
		if err := d.disk.SyncFolder(folder); err != nil {
			return err
		}
	}
	if len(triggers) == 0 {
		if !had {
			return nil
		}
		return errors.Join(d.disk.Remove(n.Path+".TRG"), d.disk.SyncFolder(folder))
	}
	err := d.writeAtomically(n.Path+".TRG", data)
	var files []string
	for _, t := range triggers {
		if file := triggerNameFile(n, t); file != "" && err == nil && d.writeTriggerName(file, n) == nil { // the triggers work without it, and Audit writes it later
			files = append(files, file)
		}
	}
	if known, ok := d.triggerNames.Load(folder); ok { // so that a later loss of the .TRG file is noticed
		updated := maps.Clone(known.(map[string][]string))
		updated[n.Table] = files
		d.triggerNames.Store(folder, updated)
	}
	return err
}

const (
	blankPattern   = `(?:\s|/\*.*?\*/)*`
	definerPattern = "^(?:`[^`]*`|\"[^\"]*\"|[^`\"])*?" // an account may be called trigger
	namePattern    = "(?:`((?:[^`]|``)+)`|\"((?:[^\"]|\"\")+)\"|([\\w$\u0080-\uffff]+))"
)

var triggerNamePattern = regexp.MustCompile(`(?s)` + definerPattern + `\b(?i:TRIGGER)\b` + blankPattern + `(?:` + namePattern + `\s*\.\s*)?` + namePattern)

// TriggerName reads a trigger's name out of the statement that made it.
func TriggerName(t frm.Trigger) string {
	create := t.Create
	if client := collation.DefaultOf(t.ClientCharset); client != 0 {
		create = string(collation.CharsetOf(client).AppendUTF8(nil, []byte(create)))
	}
	m := triggerNamePattern.FindStringSubmatch(create)
	if m == nil {
		return ""
	}
	return strings.ReplaceAll(m[4], "``", "`") + strings.ReplaceAll(m[5], `""`, `"`) + m[6]
}
