// Package disk creates, grows, checks and mounts the partitions of a machine that runs the boot
// image.
//
// firmware/boot calls it before the node starts. File system work is left to Debian's mke2fs,
// e2fsck, resize2fs and mkfs.fat, which the image includes.
//
// # Disk layout
//
//	1 MiB     panda         FAT: systemd-boot, settings, and the image's original version
//	64 MiB    panda-later   FAT: later versions
//	320 MiB   panda-data    ext4: items, MySQL's directory, the host key; to the end of the disk
//
// The image contains only the first partition. The first boot adds the others, and every boot grows
// the last one to the end of the disk.
//
// # Invariants
//
//  1. A partition is formatted only while its name marks it as new (panda-data-new). Formatting is therefore repeated
//     if a power failure interrupts it, and a damaged partition is never mistaken for an empty one.
//  2. Writing a new image over the start of the disk keeps the data. If the next boot finds an ext4 file system with
//     the right label at the data partition's offset, it reuses that file system.
//  3. A disk with foreign data is refused.
//  4. Device names are not trusted to be stable between boots. The data disk is recognized by its data partition, even
//     if the disk's name has changed.
//
// # Limits
//
// A disk below 1 GiB gets no further partitions, and the machine keeps its data in memory. If
// several disks hold an image, a fixed disk is preferred, then one with data, then the first by
// name.
package disk
