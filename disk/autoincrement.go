package disk

import "math"

// A CounterFollower is an AutoIncrementer that can advance its counter without storing it.
type CounterFollower interface {
	FollowCounter(number uint64)
	// StoreCounter is like FollowCounter, but then makes the counter durable.
	StoreCounter(number uint64) error
}

// CounterValue returns the AUTO_INCREMENT number that a value of the column uses up. It is 0 for NULL and for a negative
// value.
func (c *Column) CounterValue(value []byte, form Form) uint64 {
	switch {
	case len(value) == 0:
		return 0
	case c.Type == TypeFloat:
		return clampToUint(float64(math.Float32frombits(uint32(FormRow.Uint(value)))))
	case c.Type == TypeDouble:
		return clampToUint(math.Float64frombits(FormRow.Uint(value)))
	case c.Unsigned():
		return form.Uint(value)
	}
	return uint64(max(form.Int(value), 0))
}

func clampToUint(x float64) uint64 {
	if x >= math.MaxUint64 {
		return math.MaxUint64
	}
	return uint64(max(x, 0))
}
