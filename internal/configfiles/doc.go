// Package configfiles remembers the configuration files that a process has started with.
//
// If an upgrade fails after the old process has released its data, that process restarts itself. The files on disk may be
// the cause of the failure, so the restarted process reads the remembered copies.
//
// # Invariants
//
//  1. Only reads before Started are answered from memory. Later reads go to the disk, and only ReadCurrent remembers what
//     it has read.
//  2. A process reads remembered files only if Save has run under the same process ID.
//  3. Standard input and other descriptors are exceptions to both rules. They are read once, and a daemon or a successor
//     gets their content from its parent. If a descriptor refers to a regular file, ReadCurrent still rereads that file.
package configfiles
