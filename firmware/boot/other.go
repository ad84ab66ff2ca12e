//go:build !linux

package boot

// Program is the path of panda in the boot image. It is empty on systems other than Linux.
const Program = ""

// Run does nothing on systems other than Linux.
func Run() {}
