// Command initrd writes the kernel's initial file system, with panda as /init, drivers and file
// system tools. The same input produces the same bytes.
//
//	initrd -root FOLDER -panda FILE -version 0.3.0 -keys FILE -out FILE DRIVER…
//
// FOLDER holds unpacked Debian packages. Each DRIVER is a module of the kernel in those packages, and is included
// with its dependencies. A driver prefixed with + is loaded on every machine, and the others only
// if their hardware is present. The command appends a checksum of the whole content to the version,
// and prints the result.
//
// firmware/image/image.sh runs it. firmware/boot reads the files that the command writes: /lib/drivers,
// /etc/version, /etc/keys and /etc/line.
//
//	drivers.go     kernel modules and the devices that need them
//	programs.go    Debian's programs and their libraries
package main
