package access

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"
)

// socketTables list the TCP sockets of this network namespace, on Linux. They are slow to read, and are the fallback if
// the kernel cannot look up a single socket.
var socketTables = []string{"/proc/self/net/tcp", "/proc/self/net/tcp6"}

var errUnknownPeer = errors.New("the system does not report which user made this connection")

// PeerUser returns the user who owns the client's end of a TCP connection within this host.
func PeerUser(remote, local net.Addr) (uid int, err error) {
	client, errClient := netip.ParseAddrPort(remote.String())
	server, errServer := netip.ParseAddrPort(local.String())
	if errClient != nil || errServer != nil {
		return 0, errUnknownPeer
	}
	if uid, found, err := askKernel(client, server); err == nil && found {
		return uid, nil
	} else if err == nil {
		return 0, errUnknownPeer
	}
	for range 3 { // a read may skip a line while other sockets open and close
		for _, name := range socketTables {
			table, err := os.Open(name)
			if err != nil {
				continue
			}
			uid, found := findSocket(table, client, server)
			table.Close()
			if found {
				return uid, nil
			}
		}
	}
	return 0, errUnknownPeer
}

// findSocket returns the owner of a socket that a process still has open. The kernel lists a closed one as root's.
func findSocket(table io.Reader, local, remote netip.AddrPort) (uid int, found bool) {
	const localAt, remoteAt, stateAt, uidAt, inodeAt, established = 1, 2, 3, 7, 9, "01"
	for lines := bufio.NewScanner(table); lines.Scan(); {
		f := strings.Fields(lines.Text())
		if len(f) > inodeAt && f[stateAt] == established && f[inodeAt] != "0" && isAddress(f[localAt], local) && isAddress(f[remoteAt], remote) {
			uid, err := strconv.Atoi(f[uidAt])
			return uid, err == nil
		}
	}
	return 0, false
}

// isAddress reports whether text is the address `want` in the socket table's format: hexadecimal words in native byte
// order, a colon and the port.
func isAddress(text string, want netip.AddrPort) bool {
	words, port, _ := strings.Cut(text, ":")
	if p, err := strconv.ParseUint(port, 16, 16); err != nil || uint16(p) != want.Port() {
		return false
	}
	var ip []byte
	for ; len(words) >= 8; words = words[8:] {
		word, err := strconv.ParseUint(words[:8], 16, 32)
		if err != nil {
			return false
		}
		ip = binary.NativeEndian.AppendUint32(ip, uint32(word))
	}
	addr, ok := netip.AddrFromSlice(ip)
	return ok && addr.Unmap() == want.Addr().Unmap()
}
