// Package soak runs a cluster of three nodes for a long time, and checks that it loses no data and leaks nothing.
//
// The nodes are those of mysqlcluster. They keep two copies of each key at the level "quorum" with fsync "always", so
// no acknowledged write may be lost. Clients of all three protocols overwrite a bounded data set at a low rate, and
// keep moving to other nodes. Each value is read back before it is overwritten.
//
// The test proceeds in rounds. A round causes one fault, waits until the cluster is healthy, and samples each node's
// memory, open files, goroutines and directories. Some rounds also take a backup, restore it, or compare the replicas.
// Node 1 is paused and cut off like the others but never restarted, so that a leak accumulates there.
//
// The first quarter of the run is the warm-up. After it, a resource counts as leaking if it stays well above the
// warm-up's peak for an eighth of the run. A finding fails the test but does not end it.
//
// The long tier runs for three minutes. `make soak-cluster DURATION=2h` runs longer, and needs root and curl.
package soak
