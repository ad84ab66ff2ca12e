// Package firmware holds the scripts and files that install panda on a machine (`make install`,
// `make package`), and their tests.
//
// Like perf, it is outside the program: its scripts run panda and import nothing.
//
//	install.sh        installs the binary, man pages, completions and units under a directory;
//	                  make install, the .deb and the archive all use it
//	manual.sh         generates man pages from the commands' --help
//	package.sh        builds a .deb and a .tar.gz per architecture, with checksums
//	deb/              the .deb's metadata (nfpm.yaml) and maintainer scripts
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
//  4. Purging removes the settings. It keeps the data and the user who owns it.
//
// The tests install from a copy of the working tree, and install the .deb in a Debian 12 made by
// debootstrap, where it must serve a memcached client.
package firmware
