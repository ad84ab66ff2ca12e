package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/pandabeardb/panda/disk/personality"
)

// PersonalityFile holds the name of the directory's personality. A directory without it is MySQL 5.5.
const PersonalityFile = "panda-mysql-version"

// Personality returns the MySQL release that the directory behaves like.
func (d *Dir) Personality() personality.Personality { return d.personality }

// ReadPersonality returns the personality of a directory without opening it.
func ReadPersonality(dir string) (personality.Personality, error) {
	return parsePersonality(os.ReadFile(filepath.Join(dir, PersonalityFile)))
}

// parsePersonality interprets the result of reading a PersonalityFile.
func parsePersonality(data []byte, failure error) (p personality.Personality, err error) {
	switch {
	case errors.Is(failure, fs.ErrNotExist):
		return p, nil
	case failure != nil:
		return p, failure
	}
	if p, err = personality.Parse(strings.TrimSpace(string(data))); err != nil {
		return p, fmt.Errorf("%s is damaged, or was written by a later release: %w", PersonalityFile, err)
	}
	return p, nil
}

// recordPersonality durably gives the directory a personality, unless it has a record already.
func (d *Dir) recordPersonality(p personality.Personality) error {
	if !p.IsRecorded() || d.personality.IsRecorded() {
		return nil
	}
	err := d.writeAtomically(PersonalityFile, []byte(p.String()+"\n"))
	if err == nil {
		d.personality = p
	}
	return err
}

// checkPersonality enforces Options.RequirePersonality.
func (d *Dir) checkPersonality() error {
	want := d.o.Personality
	if !d.o.RequirePersonality || d.personality == want {
		return nil
	}
	advice := "move the data to a new directory with a dump"
	if !d.personality.IsRecorded() {
		advice = fmt.Sprintf("see what `panda convert %s --mysql-version %s` would change", d.path, want)
	}
	return fmt.Errorf("the data directory is for MySQL %s, but the settings ask for %s; remove that setting, or %s", d.personality, want, advice)
}

// markPersonality marks the system tablespace of a directory that has a PersonalityFile. The mark keeps MySQL 5.5 and
// earlier releases out, and reveals the loss of that file.
func (d *Dir) markPersonality() error {
	e, err := innodbOf(d)
	if err != nil {
		return err
	}
	marked, err := e.HasOwnFormat()
	switch {
	case err != nil || marked == d.personality.IsRecorded():
		return err
	case marked:
		return fmt.Errorf("%s is missing; create it in the data directory, with the line %s", PersonalityFile, personality.MySQL84)
	}
	return e.MarkOwnFormat()
}

// Convert gives a MySQL 5.5 directory another personality. No SQL server may be using the directory.
func (d *Dir) Convert(to personality.Personality) error {
	if err := d.recordPersonality(to); err != nil {
		return err
	}
	return d.markPersonality()
}
