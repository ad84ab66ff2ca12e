// Package boot is the init process of the boot image. It sets up the machine and supervises the
// node as its only child, as systemd would elsewhere.
//
// In the images that firmware/image builds, panda is /init, and appliance/cli calls Run before
// anything else. The node is an ordinary `panda serve`.
//
//	Run ─ mounts ─ drivers ─ disk, machine ─┬─ node: start, heartbeat, restart   (node_linux.go)
//	                                        ├─ network: address, time            (boot_linux.go)
//	                                        ├─ remote: management over SSH       (manage_linux.go)
//	                                        └─ watchdog, power button
//
// # Types
//
//   - system is the machine with its settings.
//   - node is the child process. It uses systemd's notification protocol (READY=1, WATCHDOG=1).
//   - journal writes the log to the console and to a syslog server, and keeps the last lines.
//   - drivers maps hardware to the image's kernel modules.
//
// # Invariants
//
//  1. A failed step is logged and the boot continues, except that the node does not start if its
//     data is unreachable.
//  2. A version is marked good once the node reports that it is serving. Otherwise the machine
//     restarts, and systemd-boot falls back to the previous version.
//  3. Logging never waits for the console or the network.
//  4. The node runs without root privileges.
//
// The package requires Linux and UEFI. `make image-test` tests it in a virtual machine.
package boot
