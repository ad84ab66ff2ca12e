package resp

import (
	"math/rand/v2"
	"testing"
)

func TestPlainSumEqualsLongDouble(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	decimal := func() []byte {
		b := []byte("-1")[random.IntN(2):]
		alphabet := []string{"0123456789", "0000000001", "9999999995", "05"}[random.IntN(4)]
		digits := func(n int) {
			for range n {
				b = append(b, alphabet[random.IntN(len(alphabet))])
			}
		}
		if random.IntN(3) == 0 {
			b[len(b)-1] = '0'
		} else {
			digits(random.IntN(integerDigits))
		}
		if n := random.IntN(fractionDigits + 1); n > 0 {
			b = append(b, '.')
			digits(n)
		}
		return b
	}
	for range 20_000 {
		a, b := decimal(), decimal()
		x, _ := ParseLongDouble(a)
		y, _ := ParseLongDouble(b)
		want := AppendLongDouble(nil, x.Add(x, y))
		if got, ok := AppendPlainSum(nil, a, b); !ok || string(got) != string(want) {
			t.Fatalf("%s + %s = %s, %v; want %s", a, b, got, ok, want)
		}
	}
	for _, text := range []string{"", "-", ".5", "1e3", " 1", "1 ", "+1", "010", "inf", "1.2.3", "1000000000000000000", "0.000000000000000001"} {
		if _, ok := AppendPlainSum(nil, []byte("1"), []byte(text)); ok {
			t.Errorf("%q was accepted as a plain decimal", text)
		}
	}
}
