package resp

import "bytes"

// emptyScan is the cursor and elements with which HSCAN, SSCAN and ZSCAN reply for a missing key.
const emptyScan = "$1\r\n0\r\n*0\r\n"

// FoundAll reports whether a reply proves that all of the command's keys exist: it is not an error, not empty, and has
// no null element. For a single key, it checks only the first element.
func FoundAll(reply []byte, keys int) bool {
	if len(reply) < 4 {
		return false
	}
	switch reply[0] {
	case '$':
		return reply[1] > '0' // GETRANGE of a missing key is empty
	case ':':
		return reply[1] > '0'
	case '*':
		if keys > 1 {
			return reply[1] > '0' && !bytes.Contains(reply, []byte("$-1\r\n"))
		}
		first := reply[bytes.IndexByte(reply, '\n')+1:]
		return len(first) > 1 && first[0] == '$' && first[1] != '-' && string(first) != emptyScan
	}
	return false
}
