// Package inventory notices when another program changes the table files of a data directory. The binary log lacks such
// a change, so a restore that replays the log would differ from the server's data.
//
// Package datadir routes its file operations through an Inventory. The Inventory is inactive until the directory's first
// backup. From then on it knows the size and the modification time of each file that defines a table or holds its rows,
// and updates them around each of the server's own changes. The writes of one statement count as one change. The Inventory
// checks the sizes and times when the server opens, changes or lists a file, at startup, and about once a second.
//
// InnoDB's files are compared only at startup, since InnoDB keeps them open and writes them all the time.
//
// # Crashes
//
// FileName stores the inventory as a header followed by lines. Only the last line for each name counts:
//
//	panda inventory 1
//	BOOT IS-RUNNING IS-WRITING INNODB-LEASE
//	STATE SIZE TIME LEASE "NAME"
//
// Before the server writes a file, it appends a line with a lease: the time until which it may write without another line.
// After a crash, a change therefore counts as the server's own if the file's modification time is between TIME and LEASE in
// its last line. Lines that were not synced survive a process crash but not a host crash, so the first line for a settled
// file is synced. When a file has been idle for some seconds, the file and the binary log are synced. The file then counts
// as settled again.
//
// A crash itself can make the tables differ from the log, and is then reported like another program's change. That happens
// if the crash interrupts a statement that cannot be rolled back, or if the host fails while a file with rows is not
// settled.
//
// # Invariants
//
//  1. A change is durably reported, or stored as unreported, before the inventory accepts the file's new state.
//  2. No statement fails because the inventory cannot be stored. At worst, there is a needless report at the next start.
//  3. A report is itself an InnoDB commit. So once there is a Log, InnoDB's writes never wait for Inventory.mu.
//
// # Changes that go unnoticed
//
//   - A change that keeps a file's size and time, such as an edit in the same clock tick as the server's last write.
//   - A change to a file while a statement writes to its table, and any change to InnoDB's files while the server runs.
//   - After a crash: a file whose time is within half a second of the server's last write, and an .ibd file that was
//     replaced by a copy with an older time.
//   - After a failure of the host: changes to InnoDB's files, and to files that the server had changed in its last six
//     seconds.
//   - A data directory that was replaced by an older copy of a running server, if the binary log is outside it and has
//     neither a newer InnoDB commit nor a change in a newer file.
//   - Anything after FileName was removed, until the next backup; or emptied, until the next start.
//   - Changes to the files of a cluster's replicas.
package inventory
