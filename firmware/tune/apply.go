package tune

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// Apply writes each setting whose desired value differs from its current value. It first saves the current values for
// Undo, in the file whose path is `kept`. A second Apply adds to that file, and does not overwrite the values that the
// first call saved.
func Apply(root, kept string, list []Setting) (changed int, err error) {
	before, err := readKept(kept)
	if err != nil {
		return 0, err
	}
	for _, s := range list {
		if _, ok := before[s.File]; !ok && s.Changes() {
			before[s.File] = s.Now
		}
	}
	if err := writeKept(kept, before); err != nil {
		return 0, err
	}
	for _, s := range list {
		if !s.Changes() {
			continue
		}
		if e := write(root, s.File, s.Want); e != nil {
			err = errors.Join(err, e)
			continue
		}
		changed++
	}
	return changed, err
}

// Undo restores the values that Apply saved.
func Undo(root, kept string) (changed int, err error) {
	before, err := readKept(kept)
	if err != nil {
		return 0, err
	}
	for file, value := range before {
		if e := write(root, file, value); e != nil {
			err = errors.Join(err, e)
			continue
		}
		changed++
		delete(before, file)
	}
	if len(before) > 0 {
		return changed, errors.Join(err, writeKept(kept, before))
	}
	if e := os.Remove(kept); !errors.Is(e, fs.ErrNotExist) {
		err = errors.Join(err, e)
	}
	return changed, err
}

func write(root, file, value string) error {
	if err := os.WriteFile(filepath.Join(root, file), []byte(value), 0o644); err != nil {
		return fmt.Errorf("%s cannot be set to %s: %w", file, value, err)
	}
	return nil
}

func readKept(name string) (before map[string]string, err error) {
	b, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return map[string]string{}, nil
	}
	if err == nil {
		err = json.Unmarshal(b, &before)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the saved settings in %s: %w", name, err)
	}
	return before, nil
}

func writeKept(name string, before map[string]string) error {
	b, err := json.MarshalIndent(before, "", "\t")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(name+".new", b, 0o644); err != nil {
		return err
	}
	return os.Rename(name+".new", name)
}
