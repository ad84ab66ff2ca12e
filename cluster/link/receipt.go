package link

// A Receipt says how much of a session's output has reached its client.
type Receipt struct {
	// Bytes have been acknowledged by the client's host. If the connection has ended while the client could still read, they
	// have been sent: a reset, and a close by the server, do not wait for an acknowledgement.
	Bytes uint64
	State ClientState
}

// A ClientState is the state of the connection between a node and its client.
type ClientState uint8

const (
	ClientClosed   ClientState = iota // or the node knows no such client
	ClientReset                       // by the client, which had not ended its input
	ClientOpen                        //
	ClientFinished                    // the client has ended its input, and may still read
)

// IsFinal reports whether no further byte can reach the client.
func (r Receipt) IsFinal() bool { return r.State == ClientClosed || r.State == ClientReset }

// A PeerState is what a TCP socket knows of its peer.
type PeerState struct {
	AckedBytes  uint64 // on the scale of BytesWritten
	IsSilent    bool   // it has answered neither a retransmission nor a window probe lately
	HasFinished bool   // it has closed its side, which the event loop may not have read yet
	HasEnded    bool   // nothing arrives any more
	IsBroken    bool   // the connection has been reset, and no read or write has reported that yet
}

// ClientNode returns the node to which a client is connected, from the client's ID.
func ClientNode(client uint64) uint16 { return uint16(client >> clientSerialBits) }

// ClientID returns the ID of a node's client. It is not 0 unless node is.
func ClientID(node uint16, serial uint64) uint64 {
	return uint64(node)<<clientSerialBits | serial&(1<<clientSerialBits-1)
}

const clientSerialBits = 48
