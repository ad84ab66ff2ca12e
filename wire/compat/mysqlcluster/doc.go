// Package mysqlcluster tests MySQL in the cluster from outside, with real processes, and is the harness for such tests.
//
// Each node runs in a network namespace of its own, joined to the others and to the test by a bridge. A fault between
// nodes therefore never cuts a client off from its node. The namespaces need root privileges; without them the tests
// are skipped.
// With Options.Loopback, no namespaces are needed.
//
// # Types
//
//   - Network is the bridge and its namespaces. It drops packets on request.
//   - Cluster is the panda nodes on a Network, operated through panda's command line.
//   - Node is one of them. It can be killed, paused, wiped and started again.
//   - Disk is a node's own file system. It can hang, and lose unsynced data.
//   - Bank is a workload of transfers whose outcome can be checked after any fault.
//
// # Invariants
//
//  1. Main runs the tests in network and mount namespaces of their own, so nothing reaches the host's network.
//  2. A process ends with its test.
//
// The long tier runs the tests, and PANDA_TEST_SCALE shortens them. Only the bench tier asserts durations and ratios.
package mysqlcluster
