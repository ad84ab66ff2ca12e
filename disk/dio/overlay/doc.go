// Package overlay is a file system that reads a folder, and keeps all changes in memory. A server uses it for a dry run
// of startup, so that no file changes if the server must refuse to start.
//
// A dry run has a budget of bytes to read and to write. When the budget is spent, or a call is not supported, the FS
// gives up: that call and all later transfers fail, and the outcome of the run means nothing.
//
// An FS is safe for concurrent use. It opens the folder's files only for reading.
package overlay
