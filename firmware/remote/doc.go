// Package remote manages a machine that runs the boot image. It uses SSH, with public key
// authentication and without a shell.
//
//	panda appliance …, or ssh ─ Call ─ network ─ Server ─ Machine (firmware/boot)
//
// # Types
//
//   - Machine is the interface of management operations. Each method corresponds to one client command.
//   - Server accepts connections, authenticates them by key, and runs one command per session.
//   - Client sends a command. Like ssh, it records machines in a file of known hosts.
//
// # Invariants
//
//  1. A key is the only way to log in. If none is configured, the server does not run.
//  2. A command only calls a method of Machine. It cannot run a program, open a terminal or name a
//     file outside a fixed list.
//  3. Port forwarding reaches only the machine's own loopback addresses.
//
// # Limits
//
// The server allows 16 connections. It disconnects a client that has not authenticated within 20 s,
// or that transfers nothing for two minutes during a command.
package remote
