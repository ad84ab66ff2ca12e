// Package durable changes files so that the change survives a power failure: it syncs the file
// before a rename, and syncs the directory afterwards.
//
// The package is meant for code that works with plain paths. Storage engines use disk/dio, whose FS has Rename and
// SyncFolder. A test in this package keeps other calls of os.Rename out of the project.
package durable
