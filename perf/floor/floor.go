package floor

import (
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

//go:embed floor.c
var source string

// ErrNoCompiler means that the machine has no C compiler.
var ErrNoCompiler = errors.New("floor: no C compiler (cc) on this machine")

// ValueMax is the largest value that the floor serves.
const ValueMax = 4096

// Build compiles the floor into dir and returns the program's path.
func Build(dir string) (string, error) {
	c := filepath.Join(dir, "floor.c")
	if err := os.WriteFile(c, []byte(source), 0o600); err != nil {
		return "", err
	}
	return BuildFrom(dir, c)
}

// BuildFrom is like Build for another minimal server. A file whose name ends in .c is compiled where it is, so that it
// finds its headers. Any other file is taken to be the program.
func BuildFrom(dir, file string) (string, error) {
	c, err := filepath.Abs(file)
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(c); err != nil {
		return "", fmt.Errorf("floor: %w", err)
	}
	if filepath.Ext(c) != ".c" {
		return c, nil
	}
	cc, err := exec.LookPath("cc")
	if err != nil {
		return "", ErrNoCompiler
	}
	program := filepath.Join(dir, "floor")
	out, err := exec.Command(cc, "-O2", "-Wall", "-Wextra", "-o", program, c).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("floor: %w: %s", err, out)
	}
	return program, nil
}
