// Package release defines the signed update file of the boot image, and the slots in which a
// machine keeps two versions.
//
// firmware/image/sign creates the file with Write. firmware/remote receives it with Read and
// Slots.Install. firmware/boot calls Slots.Bless once the running version is serving.
//
// # File format
//
//	panda-appliance 1
//	version 0.3.0-1a2b3c4d
//	size 31457280
//	sha256 <64 digits>
//	signature <ed25519 of the lines above, in base64>
//	                                      an empty line
//	<a unified kernel image>
//
// # Slots
//
// The image's original version stays on the boot partition. Later versions go to a separate
// partition, each as a program and a systemd-boot entry. The entry's name holds a boot counter:
// `NAME+2.conf` has two attempts left, and each boot uses one. An entry without a counter, `NAME.conf`, has booted
// successfully. systemd-boot starts the newest entry that has not run out of attempts.
//
// # Invariants
//
//  1. No program is started unless its signature was verified, and no entry names a program that is
//     not completely on disk.
//  2. The running version is never removed, so a working version always remains.
package release
