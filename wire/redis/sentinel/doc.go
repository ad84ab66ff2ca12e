// Package sentinel implements the part of Redis Sentinel's protocol that clients use to find their master.
//
// The appliance gives it a separate listener and a View of a one-owner cluster. The owner is presented as the master.
// The package decides nothing: the cluster's voters do the failover.
//
// A session belongs to its event loop. While it has subscriptions it is parked, and announces +switch-master when the
// View's master differs from the one that it last saw (session.go). commands.go has the commands.
//
// # Invariants
//
//  1. No command changes anything but its own session.
//  2. With a password, a client learns nothing before it has authenticated.
//
// The limits are the constants at the top of session.go.
package sentinel
