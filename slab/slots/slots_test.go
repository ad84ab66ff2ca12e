package slots

import (
	"testing"

	"github.com/pandabeardb/panda/internal/simd"
)

func TestCRC16(t *testing.T) {
	if got := simd.CRC16([]byte("123456789")); got != 0x31c3 {
		t.Errorf("crc16 = %#x, want 0x31c3 (Redis Cluster's test vector)", got)
	}
	for key, same := range map[string]string{"{user1000}.following": "user1000", "foo{}{bar}": "foo{}{bar}", "foo{{bar}}zap": "{bar", "a{b}c{d}": "b"} {
		if Of([]byte(key)) != simd.CRC16([]byte(same))&(Count-1) {
			t.Errorf("%q and %q have different slots", key, same)
		}
	}
}
