package wire

import "testing"

func TestFramingCountsWholeRecords(t *testing.T) {
	const writes, output, sealed = 10_000, 10, 32
	var f Framing
	f.Begin()
	for range writes {
		f.AddSealed(sealed)
		f.AddOutput(output)
	}
	for arrived := uint64(0); arrived <= writes*sealed; arrived += 8 {
		got, exact := f.Readable(arrived), arrived/sealed*output
		if got > exact || got < exact && arrived/sealed > writes-framingEnds {
			t.Fatalf("%d bytes of records yield %d of output, not %d", arrived, exact, got)
		}
	}
}
