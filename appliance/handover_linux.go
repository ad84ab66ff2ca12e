package appliance

import (
	"os"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/slab"
)

// newHandover creates the memory files. They are anonymous, and disappear when the last process closes them.
func newHandover() (*slab.Handover, error) {
	var files [2]*os.File
	for i, name := range []string{"panda-items", "panda-metadata"} {
		var err error
		if files[i], err = newAnonymousFile(name); err != nil {
			files[0].Close()
			return nil, err
		}
	}
	return &slab.Handover{Arena: files[0], Metadata: files[1]}, nil
}

func newAnonymousFile(name string) (*os.File, error) {
	fd, err := unix.MemfdCreate(name, unix.MFD_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("memfd_create", err)
	}
	return os.NewFile(uintptr(fd), name), nil
}
