package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// addDrivers adds kernel modules, and the file lib/drivers, which lists their dependencies and the devices that they
// support.
func addDrivers(a *archive, folder string, wanted []string) error {
	k := &kernel{folder: folder, paths: map[string]string{}, needs: map[string][]string{}, builtIn: map[string]bool{}, added: map[string]bool{}}
	aliases, err := k.index()
	if err != nil {
		return err
	}
	list := ""
	for _, name := range wanted {
		module, always := strings.CutPrefix(name, "+")
		if module = nameOf(module); k.builtIn[module] {
			continue
		}
		if err := k.add(a, module, &list); err != nil {
			return err
		}
		if always {
			list += "always " + module + "\n"
		}
	}
	for line := range strings.Lines(aliases) {
		f := strings.Fields(line) // alias PATTERN MODULE
		if len(f) == 3 && f[0] == "alias" && k.added[nameOf(f[2])] && strings.Contains(f[1], ":") {
			list += "alias " + f[1] + " " + nameOf(f[2]) + "\n"
		}
	}
	a.add("lib/drivers", fileMode, []byte(list))
	return nil
}

type kernel struct {
	folder  string
	paths   map[string]string   // path of each module
	needs   map[string][]string // paths of each module's dependencies
	builtIn map[string]bool     // drivers built into the kernel
	added   map[string]bool
}

// index reads the files that depmod wrote.
func (k *kernel) index() (aliases string, err error) {
	texts := map[string]string{}
	for _, name := range []string{"modules.dep", "modules.builtin", "modules.alias"} {
		b, e := os.ReadFile(filepath.Join(k.folder, name))
		texts[name], err = string(b), errors.Join(err, e)
	}
	for line := range strings.Lines(texts["modules.dep"]) {
		path, list, _ := strings.Cut(line, ":")
		k.paths[nameOf(path)], k.needs[nameOf(path)] = path, strings.Fields(list)
	}
	for path := range strings.FieldsSeq(texts["modules.builtin"]) {
		k.builtIn[nameOf(path)] = true
	}
	return texts["modules.alias"], err
}

// add adds a module after its dependencies.
func (k *kernel) add(a *archive, module string, list *string) error {
	if k.added[module] {
		return nil
	}
	k.added[module] = true
	path := k.paths[module]
	if path == "" {
		return fmt.Errorf("the kernel has no driver %s", module)
	}
	line := "module " + module
	for _, other := range slices.Backward(k.needs[module]) {
		if err := k.add(a, nameOf(other), list); err != nil {
			return err
		}
		line += " " + nameOf(other)
	}
	b, err := os.ReadFile(filepath.Join(k.folder, path))
	if err != nil {
		return err
	}
	if strings.HasSuffix(path, ".xz") {
		b, err = unpacked(b)
	}
	if err == nil {
		b, err = stripped(b)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", module, err)
	}
	*list += line + "\n"
	a.add("lib/modules/"+module, fileMode, b)
	return nil
}

// stripped returns a module without its debug information and signature. The kernel takes longer to check those parts
// than to load the rest of the module, and the signature of the whole update already covers the modules.
func stripped(module []byte) ([]byte, error) {
	folder, err := os.MkdirTemp("", "driver")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(folder)
	file := filepath.Join(folder, "module")
	if err := os.WriteFile(file, module, 0o600); err != nil {
		return nil, err
	}
	if text, err := exec.Command("strip", "--strip-debug", "--remove-section=.BTF", file).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("strip: %w: %s", err, text)
	}
	return os.ReadFile(file)
}

func unpacked(b []byte) ([]byte, error) {
	c := exec.Command("xz", "-dc")
	c.Stdin, c.Stderr = bytes.NewReader(b), os.Stderr
	out, err := c.Output()
	if err != nil {
		return nil, fmt.Errorf("xz: %w", err)
	}
	return out, nil
}

func nameOf(path string) string {
	name, _, _ := strings.Cut(filepath.Base(path), ".ko")
	return strings.ReplaceAll(name, "-", "_")
}
