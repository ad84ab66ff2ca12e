package main

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// programs lists the Debian programs that the image includes.
var programs = []string{"mke2fs", "e2fsck", "resize2fs", "mkfs.fat"}

type options struct{ root, panda, version, keys, line, out string }

func main() {
	var o options
	flag.StringVar(&o.root, "root", "", "folder with Debian's packages")
	flag.StringVar(&o.panda, "panda", "", "panda's binary")
	flag.StringVar(&o.version, "version", "", "panda's version")
	flag.StringVar(&o.keys, "keys", "", "file with the public keys that updates are signed with")
	flag.StringVar(&o.line, "line", "", "the kernel's command line")
	flag.StringVar(&o.out, "out", "", "file to write")
	flag.Parse()
	version, err := o.run(flag.Args())
	if err != nil {
		fmt.Fprintln(os.Stderr, "initrd:", err)
		os.Exit(1)
	}
	fmt.Println(version)
}

func (o *options) run(drivers []string) (version string, err error) {
	var a archive
	for _, folder := range []string{"boot", "data", "dev", "etc", "later", "lib", "lib/modules", "lib64", "proc", "run", "sbin", "sys", "tmp"} {
		a.add(folder, folderMode, nil)
	}
	kernels, err := filepath.Glob(filepath.Join(o.root, "lib/modules/*"))
	if err != nil || len(kernels) != 1 {
		return "", fmt.Errorf("%s has %d kernels, want one", o.root, len(kernels))
	}
	if err := addDrivers(&a, kernels[0], drivers); err != nil {
		return "", err
	}
	if err := addPrograms(&a, o.root, programs); err != nil {
		return "", err
	}
	if err := addProgram(&a, o.root, o.panda, "init"); err != nil {
		return "", err
	}
	keys, err := os.ReadFile(o.keys)
	if err != nil {
		return "", err
	}
	a.add("etc/keys", fileMode, keys)
	a.add("etc/line", fileMode, []byte(o.line+"\n"))
	sum := sha256.New()
	fmt.Fprintln(sum, filepath.Base(kernels[0]))
	sum.Write(a.bytes())
	version = fmt.Sprintf("%s-%x", strings.TrimPrefix(o.version, "v"), sum.Sum(nil)[:4])
	a.add("etc/version", fileMode, []byte(version+"\n"))
	return version, os.WriteFile(o.out, a.bytes(), 0o644)
}

const (
	folderMode  = 0o040755
	fileMode    = 0o100644
	programMode = 0o100755
)

type file struct {
	mode uint32
	data []byte
}

// archive is a cpio archive in the "newc" format. Each entry has a header of 110 hexadecimal digits, a name and the
// data, padded to four bytes. The entries are sorted by name.
type archive struct{ files map[string]file }

func (a *archive) add(name string, mode uint32, data []byte) {
	if a.files == nil {
		a.files = map[string]file{}
	}
	a.files[name] = file{mode, data}
}

func (a *archive) bytes() (b []byte) {
	names := make([]string, 0, len(a.files))
	for name := range a.files {
		names = append(names, name)
	}
	slices.Sort(names)
	for i, name := range append(names, "TRAILER!!!") {
		f := a.files[name]
		b = append(b, "070701"...)
		for _, v := range []uint32{uint32(i + 1), f.mode, 0, 0, 1, 0, uint32(len(f.data)), 0, 0, 0, 0, uint32(len(name) + 1), 0} {
			b = fmt.Appendf(b, "%08X", v)
		}
		b = fill(append(append(b, name...), 0))
		b = fill(append(b, f.data...))
	}
	return b
}

func fill(b []byte) []byte {
	for len(b)%4 != 0 {
		b = append(b, 0)
	}
	return b
}
