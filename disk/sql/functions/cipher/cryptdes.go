package cipher

import (
	"math/bits"
	"strings"
	"sync"
)

// Tables of DES. Bits are numbered from 1, starting at the most significant bit.
var (
	desKeyFirst = [56]byte{
		57, 49, 41, 33, 25, 17, 9, 1, 58, 50, 42, 34, 26, 18, 10, 2, 59, 51, 43, 35, 27, 19, 11, 3, 60, 52, 44, 36,
		63, 55, 47, 39, 31, 23, 15, 7, 62, 54, 46, 38, 30, 22, 14, 6, 61, 53, 45, 37, 29, 21, 13, 5, 28, 20, 12, 4,
	}
	desKeyRound = [48]byte{
		14, 17, 11, 24, 1, 5, 3, 28, 15, 6, 21, 10, 23, 19, 12, 4, 26, 8, 16, 7, 27, 20, 13, 2,
		41, 52, 31, 37, 47, 55, 30, 40, 51, 45, 33, 48, 44, 49, 39, 56, 34, 53, 46, 42, 50, 36, 29, 32,
	}
	desShifts = [16]int{1, 1, 2, 2, 2, 2, 2, 2, 1, 2, 2, 2, 2, 2, 2, 1}
	desMix    = [32]byte{16, 7, 20, 21, 29, 12, 28, 17, 1, 15, 23, 26, 5, 18, 31, 10, 2, 8, 24, 14, 32, 27, 3, 9, 19, 13, 30, 6, 22, 11, 4, 25}
	desLast   = [64]byte{
		40, 8, 48, 16, 56, 24, 64, 32, 39, 7, 47, 15, 55, 23, 63, 31, 38, 6, 46, 14, 54, 22, 62, 30, 37, 5, 45, 13, 53, 21, 61, 29,
		36, 4, 44, 12, 52, 20, 60, 28, 35, 3, 43, 11, 51, 19, 59, 27, 34, 2, 42, 10, 50, 18, 58, 26, 33, 1, 41, 9, 49, 17, 57, 25,
	}
	// desBoxes have four rows of 16 hexadecimal digits each.
	desBoxes = [8]string{
		"e4d12fb83a6c59070f74e2d1a6cb953841e8d62bfc973a50fc8249175b3ea06d",
		"f18e6b34972dc05a3d47f28ec01a69b50e7ba4d158c6932fd8a13f42b67c05e9",
		"a09e63f51dc7b428d709346a285ecbf1d6498f30b12c5ae71ad069874fe3b52c",
		"7de3069a1285bc4fd8b56f03472c1ae9a690cb7df13e52843f06a1d8945bc72e",
		"2c417ab6853fd0e9eb2c47d150fa3986421bad78f9c5630eb8c71e2d6f09a453",
		"c1af92680d34e75baf427c9561de0b389ef528c3704a1db6432c95fabe17608d",
		"4b2ef08d3c975a61d0b7491ae35c2f8614bdc37eaf6805926bd814a7950fe23c",
		"d2846fb1a93e50c71fd8a374c56b0e927b419ce206adf35821e74a8dfc90356b",
	}
)

// permute selects bits from a number that is `size` bits wide, in the order in which `table` lists them.
func permute(n uint64, size int, table []byte) (made uint64) {
	for _, at := range table {
		made = made<<1 | n>>(size-int(at))&1
	}
	return made
}

// desSPBoxes holds the S-box outputs for each six-bit input, with the P permutation applied.
var desSPBoxes = sync.OnceValue(func() *[8][64]uint32 {
	made := &[8][64]uint32{}
	for box := range made {
		for in := range 64 {
			row, column := in>>4&2|in&1, in>>1&15
			digit := strings.IndexByte("0123456789abcdef", desBoxes[box][16*row+column])
			made[box][in] = uint32(permute(uint64(digit)<<(28-4*box), 32, desMix[:]))
		}
	}
	return made
})

// cryptDES encrypts a zero block 25 times with the password. The salt selects bits to swap in each round.
func cryptDES(password []byte, salt string) string {
	key := uint64(0)
	for i := range 8 {
		key <<= 8
		if i < len(password) {
			key |= uint64(password[i]<<1) & 0xff
		}
	}
	exchanged := uint32(0)
	for i := range 12 {
		if strings.IndexByte(cryptDigits, salt[i/6])>>(i%6)&1 != 0 {
			exchanged |= 1 << (23 - i)
		}
	}
	halves := permute(key, 64, desKeyFirst[:])
	var keys [16]uint64
	left, right := uint32(halves>>28), uint32(halves&(1<<28-1))
	for i, n := range desShifts {
		left, right = (left<<n|left>>(28-n))&(1<<28-1), (right<<n|right>>(28-n))&(1<<28-1)
		keys[i] = permute(uint64(left)<<28|uint64(right), 56, desKeyRound[:])
	}
	boxes := desSPBoxes()
	l, r := uint32(0), uint32(0)
	for range 25 {
		for _, k := range keys {
			l, r = r, l^desRound(boxes, r, k, exchanged)
		}
		l, r = r, l
	}
	block := permute(uint64(l)<<32|uint64(r), 64, desLast[:])
	made := []byte(salt)
	for i := range 11 {
		made = append(made, cryptDigits[bits.RotateLeft64(block, 6*(i+1))&63&^(3*uint64(i/10))])
	}
	return string(made)
}

func desRound(boxes *[8][64]uint32, r uint32, key uint64, exchanged uint32) (out uint32) {
	wide := uint64(0)
	for i := range 8 {
		wide = wide<<6 | uint64(bits.RotateLeft32(r, 4*i+5)&63)
	}
	swapped := (uint32(wide>>24) ^ uint32(wide)) & exchanged
	wide ^= uint64(swapped)<<24 | uint64(swapped)
	wide ^= key
	for i := range 8 {
		out |= boxes[i][wide>>(42-6*i)&63]
	}
	return out
}
