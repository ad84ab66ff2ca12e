//go:build !linux

package access

import "net/netip"

func askKernel(_, _ netip.AddrPort) (uid int, found bool, err error) { return 0, false, errUnknownPeer }
