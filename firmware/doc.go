// Package firmware holds the scripts and files that install panda on a machine (`make install`,
// `make package`, `make dist`), and their tests.
//
// Like perf, it is outside the program: its scripts run panda and import nothing.
//
//	install.sh        installs the binary, man pages, completions and units under a directory;
//	                  make install, the packages and the archive all use it
//	manual.sh         generates man pages from the commands' --help
//	pages.sh          copies the manual, with the files that it links to
//	package.sh        builds a .deb, an .rpm and a .tar.gz per architecture, with checksums
//	dist.sh           builds a release: the packages, the container image and the boot image
//	deb/              metadata (nfpm.yaml) and scripts, which the .deb and the .rpm share
//	systemd/          the units
//	container/        the container image
//	image/            a disk image that boots into panda
//	boot/             panda as that image's init process, with disk/, machine/, network/,
//	                  release/ and remote/
//	tune/             kernel settings for a dedicated host (`panda tune`)
//	install-peers.sh  installs what the tests need
//
// # Invariants
//
//  1. Builds are reproducible: they contain no current time, user name or build path. All files are
//     dated by SOURCE_DATE_EPOCH, which defaults to the commit time.
//  2. The installed program needs no compiler and no system library.
//  3. Installing a package starts nothing, because memcached may still be using port 11211.
//     Upgrading the package does not restart the node, because a restart would empty its cache. `panda upgrade`
//     switches the node to the new binary.
//  4. Removal never deletes data, or the user who owns it. Purging the .deb deletes the settings.
//
// The long tests build a release from a copy of the working tree. The packages are installed, upgraded and removed in a
// Debian 12 made by debootstrap. They, the archive, the result of `go install` and, under qemu-user, the other
// architecture's binary must each serve the clients of all three protocols.
package firmware
