// Package network configures the network interface, addresses, name servers and clock of a machine
// that runs the boot image.
//
// firmware/boot runs Connect and Clock.Keep on separate goroutines. The node listens on all
// addresses, so it need not wait for those goroutines.
//
// # Addresses
//
// Static addresses are set if the settings have any. Otherwise the package sends DHCP requests until it
// gets an answer, and renews the lease at half its duration. The kernel takes IPv6 addresses from
// router advertisements.
//
// # Time
//
// The time comes from the servers in the settings, or else from those that DHCP supplies; there is no
// built-in default. The clock is stepped once, and afterwards slewed so that it never goes
// backwards.
//
// # Limits
//
// Only one interface is configured. DHCPv6 and name servers from router advertisements are not
// supported.
package network
