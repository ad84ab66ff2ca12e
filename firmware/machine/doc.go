// Package machine parses the settings of a machine that runs the boot image: its addresses, its
// administrators' keys and its log destination. The node itself is configured by the settings of
// `panda serve`.
//
// firmware/boot reads the files and applies the resulting Settings. This package does no I/O.
//
//	the kernel's command line ─ Line ─┐
//	machine.conf, boot partition ─ File ─ Over ─ Settings
//	cloud-init's NoCloud ─ Cloud ─────┘
//
// # Invariants
//
//  1. An invalid line is reported and skipped, and the others still apply. Nobody can log in at the console to fix a
//     mistake, so the machine must boot with the settings that are valid.
//  2. The kernel command line overrides the file, which overrides cloud-init. A list is replaced as a whole, except
//     that SSH keys and `panda serve` settings accumulate.
//
// # Limits
//
// From cloud-config the package takes the host name, keys, time servers, rsyslog's address and
// files for panda. From the network configuration (versions 1 and 2) it takes one interface. It
// runs no commands and creates no users, and accepts only the keys of users to whom cloud-init
// would give full privileges.
package machine
