// Package sentinel implements the part of Redis Sentinel's protocol that clients use to find their master.
//
// The appliance gives this package a separate listener and a View of a one-owner cluster. The owner is presented as the
// master.
// The package decides nothing: the cluster's voters do the failover.
//
// A session belongs to its event loop. A session with subscriptions is parked. It announces +switch-master when it sees
// that the View's master has changed (session.go). commands.go has the commands.
//
// # Invariants
//
//  1. No command changes anything but its own session.
//  2. With a password, a client learns nothing before it has authenticated.
//
// The limits are the constants at the top of session.go.
package sentinel
