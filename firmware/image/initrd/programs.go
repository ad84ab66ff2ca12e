package main

import (
	"debug/elf"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// libraryFolders matches Debian's library folders on every architecture.
var libraryFolders = []string{"lib/*-linux-gnu*", "usr/lib/*-linux-gnu*", "lib64", "usr/lib64"}

// addPrograms adds programs with the libraries that they need.
func addPrograms(a *archive, root string, names []string) error {
	for _, name := range names {
		from, err := findFile(root, []string{"sbin", "usr/sbin"}, name)
		if err != nil {
			return err
		}
		if err := addProgram(a, root, from, "sbin/"+name); err != nil {
			return err
		}
	}
	return nil
}

func addProgram(a *archive, root, from, to string) error {
	if _, ok := a.files[to]; ok {
		return nil
	}
	b, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	a.add(to, programMode, b)
	f, err := elf.Open(from)
	if err != nil {
		return err
	}
	defer f.Close()
	for _, p := range f.Progs {
		if p.Type != elf.PT_INTERP {
			continue
		}
		loader := make([]byte, p.Filesz)
		if _, err := p.ReadAt(loader, 0); err != nil {
			return err
		}
		path := strings.Trim(string(loader), "/\x00")
		at, err := findFile(root, libraryFolders, filepath.Base(path))
		if err != nil {
			return err
		}
		if err := addProgram(a, root, at, path); err != nil {
			return err
		}
	}
	libraries, err := f.ImportedLibraries()
	if err != nil {
		return err
	}
	for _, name := range libraries {
		if strings.HasPrefix(name, "ld-linux") {
			continue // the loader has been added already
		}
		at, err := findFile(root, libraryFolders, name)
		if err != nil {
			return err
		}
		if err := addProgram(a, root, at, "lib/"+name); err != nil {
			return err
		}
	}
	return nil
}

// findFile finds a file in one of several folders, and resolves symbolic links.
func findFile(root string, folders []string, name string) (string, error) {
	for _, folder := range folders {
		found, err := filepath.Glob(filepath.Join(root, folder, name))
		if err != nil {
			return "", err
		}
		if len(found) > 0 {
			return filepath.EvalSymlinks(found[0])
		}
	}
	return "", fmt.Errorf("the packages do not contain %s", name)
}
