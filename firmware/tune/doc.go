// Package tune derives kernel settings from a host's hardware, applies them, and can restore the previous values.
//
// `panda tune` and the systemd unit panda-tune run it. The node itself never changes host settings.
//
//	Read(root) ─ Host ─ Plan ─ Settings ─ Apply / Undo
//
// # Types
//
//   - Host describes the processors, NUMA nodes, network queues and disks, as read from /proc and
//     /sys.
//   - Setting is a file in /proc or /sys with its current value, its desired value and the reason.
//
// # Invariants
//
//  1. Plan depends only on the Host. It includes a setting only if the setting's file exists on the host and the reason
//     for the setting fits in one line.
//  2. A limit that is already higher than the desired value is left alone.
//  3. Apply records the current values before it changes anything. Undo restores those and nothing
//     else.
//
// The tests make plans for six simulated machines of 1 to 128 processors, and compare the plans with testdata. -rewrite
// regenerates testdata.
package tune
