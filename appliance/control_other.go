//go:build !linux

package appliance

import (
	"errors"
	"net"
)

// peersKnown is false, so only SIGUSR2 can request an upgrade.
const peersKnown = false

func peerOf(*net.UnixConn) (uid, pid int, err error) {
	return 0, 0, errors.New("not supported on this platform")
}
