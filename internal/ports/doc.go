// Package ports finds free loopback ports for servers that tests start, including servers that restart on the same
// port. It avoids the ephemeral range, because an outgoing connection could take such a port at any moment and hold it
// for a minute.
package ports
