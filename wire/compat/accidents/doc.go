// Package accidents contains only tests. They damage one file of a node at a time, start panda, and require correct
// data or a clear refusal.
//
// The files come from a standalone node and from a one-node cluster, each of which was either stopped or killed. They
// also come from a backup, from the binary log that is replayed on that backup, and from an archive.
// Each file is removed, emptied, truncated, overwritten at its start or in its content, or made unreadable.
// A table's files also have their last line removed, or single bits flipped. Then
//
//   - a node that starts must refuse a login without the password, and answer each probe as before or with an error;
//   - a node that refuses to start must name a cause, change no file, and serve everything once the file is back.
//
// A cluster's node may also refuse by running without MySQL, if its status or its log names the cause. It may then
// write only the files that mayWrite lists.
//
// `make test` tries a fixed sample, and PANDA_TEST=long tries every combination. The tests run faster with TMPDIR on a
// tmpfs.
//
// Other tests fill the disk, and make syncs fail.
package accidents
