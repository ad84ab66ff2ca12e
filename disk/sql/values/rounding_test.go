package values

import "testing"

func TestOffsetIsToldFromMonthOfPaddedYear(t *testing.T) {
	for text, want := range map[string]bool{
		"000000002024-03-31":               false,
		"00000000002024-03-31 02:30:00":    false,
		"000000002024-03/31":               false,
		"000000002024-03-31 02:30:00+0200": true,
		"2024-03-31 02:30:00+02-00":        true,
		"2024-03-31 02:30:00-05-00":        true,
		"20240331023000-05-00":             true,
		"000331023000-0500":                true,
	} {
		if hasSignAfterSeconds([]byte(text)) != want {
			t.Errorf("%s: want %t", text, want)
		}
	}
}
