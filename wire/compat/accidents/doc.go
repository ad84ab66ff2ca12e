// Package accidents contains only tests. They damage one file of a node at a time, start panda, and require right
// data or a clear refusal.
//
// The files are those of a stopped node, a killed node, a cluster's node and a backup. Each is removed, emptied,
// truncated, overwritten at its start or in its content, or made unreadable. A table's files also lose their last
// line, or single bits. Then
//
//   - a node that starts must refuse a login without the password, and answer each probe as before or with an error;
//   - a node that refuses must name a cause, add and remove no file, and serve everything once the file is back.
//
// A cluster's node may also refuse by running without MySQL, if its status says so.
//
// Two kinds of damage to the latest rows of a killed node's MyISAM table are skipped, because panda cannot detect them.
//
// The gate tries a fixed sample, and PANDA_TEST=long every combination.
package accidents
