package link

// A Receipt says how much of a session's output has reached its client.
type Receipt struct {
	// Bytes counts the bytes that the client's host has acknowledged. If the connection ended while the client could
	// still read, the field counts the bytes sent instead, because neither a reset nor a close by the server waits for an
	// acknowledgement.
	Bytes uint64
	State ClientState
}

// A ClientState is the state of the connection between a node and its client.
type ClientState uint8

const (
	ClientClosed   ClientState = iota // also used if the node does not know the client
	ClientReset                       // the client reset the connection without ending its input first
	ClientOpen                        //
	ClientFinished                    // the client has ended its input, and may still read
)

// IsFinal reports whether no further byte can reach the client.
func (r Receipt) IsFinal() bool { return r.State == ClientClosed || r.State == ClientReset }

// A PeerState is the kernel's information about a TCP socket's peer.
type PeerState struct {
	AckedBytes  uint64 // comparable with the result of BytesWritten
	IsSilent    bool   // the peer has not answered recent retransmissions or window probes
	HasFinished bool   // the peer has closed its side; the event loop may not have read the EOF yet
	HasEnded    bool   // no more data will arrive
	IsBroken    bool   // the connection has been reset, and no read or write has reported that yet
}

// ClientNode takes a client's ID and returns the node to which the client is connected.
func ClientNode(client uint64) uint16 { return uint16(client >> clientSerialBits) }

// ClientID returns the ID of a node's client. The ID is nonzero if `node` is nonzero.
func ClientID(node uint16, serial uint64) uint64 {
	return uint64(node)<<clientSerialBits | serial&(1<<clientSerialBits-1)
}

const clientSerialBits = 48
