package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// A raceLog is a folder in which the race detector creates a file for each process that has a race.
type raceLog string

func newRaceLog() (raceLog, error) {
	folder, err := os.MkdirTemp("", "panda-races-")
	if err != nil {
		return "", err
	}
	return raceLog(folder), os.Chmod(folder, 0o777|os.ModeSticky) // some tests run servers as other users
}

// variable returns the environment variable that sends reports to the folder. It keeps the user's other options.
func (l raceLog) variable() string {
	return fmt.Sprintf(`GORACE=%s log_exe_name=1 log_path="%s"`, os.Getenv("GORACE"), filepath.Join(string(l), "race"))
}

// print prints all reports, and returns an error if there are any.
func (l raceLog) print(w io.Writer) error {
	files, err := os.ReadDir(string(l))
	if err != nil {
		return err
	}
	for _, f := range files {
		report, err := os.ReadFile(filepath.Join(string(l), f.Name()))
		if err != nil {
			return err
		}
		fmt.Fprintf(w, "FAIL\t%s:\n%s", f.Name(), report)
	}
	if len(files) > 0 {
		return fmt.Errorf("processes with data races: %d", len(files))
	}
	return nil
}

func (l raceLog) remove() { os.RemoveAll(string(l)) }
