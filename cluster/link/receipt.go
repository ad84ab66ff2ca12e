package link

// A Receipt says how much of the output of a tunnel has reached its client.
type Receipt struct {
	// Bytes have been acknowledged by the client's host. After a reset, which acknowledges nothing, they have been written.
	Bytes uint64
	State ClientState
}

// A ClientState is the state of the connection between a node and the client of one of its tunnels.
type ClientState uint8

const (
	ClientClosed   ClientState = iota // or the node knows no such tunnel
	ClientReset                       // by the client, which had not ended its input
	ClientOpen                        //
	ClientFinished                    // the client has ended its input, and may still read
)

// IsFinal reports whether no further byte can reach the client.
func (r Receipt) IsFinal() bool { return r.State == ClientClosed || r.State == ClientReset }

// TunnelNode returns the node that has opened a tunnel, from the tunnel's ID.
func TunnelNode(tunnel uint64) uint16 { return uint16(tunnel >> tunnelSerialBits) }

// TunnelID returns the ID of a node's tunnel. It is not 0 unless node is.
func TunnelID(node uint16, serial uint64) uint64 {
	return uint64(node)<<tunnelSerialBits | serial&(1<<tunnelSerialBits-1)
}

const tunnelSerialBits = 48
