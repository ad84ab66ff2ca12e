package rdb

import (
	"encoding/binary"
	"hash/crc64"
)

// jones holds the tables of Redis's CRC-64, whose polynomial is 0xad93d23594c935a9, in the reflected form that Go
// expects. jones[k][b] is the checksum of byte b followed by k zero bytes. Package crc64 would rebuild these tables on
// every call.
var jones = func() (t [8]crc64.Table) {
	t[0] = *crc64.MakeTable(0x95ac9329ac4bc9b5)
	for k := 1; k < len(t); k++ {
		for b, previous := range t[k-1] {
			t[k][b] = t[0][byte(previous)] ^ previous>>8
		}
	}
	return t
}()

// sum updates a checksum. Redis inverts neither the initial nor the final value.
func sum(crc uint64, b []byte) uint64 {
	for ; len(b) >= 8; b = b[8:] {
		crc ^= binary.LittleEndian.Uint64(b)
		crc = jones[7][byte(crc)] ^ jones[6][byte(crc>>8)] ^ jones[5][byte(crc>>16)] ^ jones[4][byte(crc>>24)] ^
			jones[3][byte(crc>>32)] ^ jones[2][byte(crc>>40)] ^ jones[1][byte(crc>>48)] ^ jones[0][crc>>56]
	}
	for _, x := range b {
		crc = jones[0][byte(crc)^x] ^ crc>>8
	}
	return crc
}
