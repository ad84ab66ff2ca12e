// Package demo runs `panda demo`: temporary nodes with the data and the load of a small web shop.
//
// Each node is a child process that runs `panda serve`, so that a user can kill one and watch the
// cluster fail over. The demo reaches the nodes only as a client would.
//
// # Invariants
//
//  1. The demo sends requests only to the addresses that a child reports in its status. It therefore never writes to
//     another server that is using one of the usual ports.
//  2. When Run returns, the children have ended and their directory is removed.
package demo
