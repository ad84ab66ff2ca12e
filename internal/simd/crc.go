package simd

const crcPolynomial = 0x1021

// crcTables[k][b] is the CRC of byte b followed by k zero bytes, so that eight independent look-ups fold eight bytes.
var crcTables = func() (t [8][256]uint16) {
	for b := range 256 {
		crc := uint16(b) << 8
		for range 8 {
			crc = crc<<1 ^ crc>>15*crcPolynomial
		}
		t[0][b] = crc
	}
	for k := 1; k < 8; k++ {
		for b := range 256 {
			prev := t[k-1][b]
			t[k][b] = prev<<8 ^ t[0][prev>>8]
		}
	}
	return t
}()

// crcConstants are the constants for carry-less multiplication, where P is the polynomial. The first two, x^64 mod P
// and x^96 mod P, fold a word into the next one. The last two, x^80 / P and P, are for the Barrett reduction.
var crcConstants = func() [4]uint64 {
	fold64, _ := dividePower(64)
	fold96, _ := dividePower(96)
	_, quotient := dividePower(80)
	return [4]uint64{fold64, fold96, quotient, crcPolynomial}
}()

// dividePower divides x^n by the polynomial. It returns the remainder and the low 64 bits of the quotient.
func dividePower(n int) (remainder, quotient uint64) {
	for remainder = 1; n > 0; n-- {
		if remainder, quotient = remainder<<1, quotient<<1; remainder>>16 != 0 {
			remainder, quotient = remainder^(1<<16|crcPolynomial), quotient|1
		}
	}
	return remainder, quotient
}

// CRC16 returns the CRC-16/XMODEM of p, as Redis Cluster uses it.
func CRC16(p []byte) (crc uint16) {
	if selected != plain && len(p) > 8 {
		return crcCarryless(&p[0], len(p), &crcConstants)
	}
	for ; len(p) >= 8; p = p[8:] {
		crc = crcTables[7][p[0]^byte(crc>>8)] ^ crcTables[6][p[1]^byte(crc)] ^
			crcTables[5][p[2]] ^ crcTables[4][p[3]] ^ crcTables[3][p[4]] ^
			crcTables[2][p[5]] ^ crcTables[1][p[6]] ^ crcTables[0][p[7]]
	}
	for _, b := range p {
		crc = crc<<8 ^ crcTables[0][byte(crc>>8)^b]
	}
	return crc
}
