package window

import (
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A result computes a function for the current row. It must be called for every row.
type result func() values.Value

// newResult returns the result of a function whose inputs begin at the given position.
func (p *partition) newResult(f *Function, input int) result {
	switch f.Name {
	case "row_number":
		return func() values.Value { return ordinal(p.row) }
	case "rank":
		return func() values.Value { return ordinal(p.peersFrom) }
	case "dense_rank":
		return func() values.Value { return ordinal(p.peerGroups - 1) }
	case "percent_rank":
		return func() values.Value { return values.OfDouble(float64(p.peersFrom) / float64(max(p.size-1, 1))) }
	case "cume_dist":
		return func() values.Value { return values.OfDouble(float64(p.peersTo) / float64(p.size)) }
	case "ntile":
		buckets := p.evalCount(f, 1)
		return func() values.Value { return ordinal(bucketOf(p.row, p.size, buckets)) }
	case "lag":
		return p.newNeighbor(f, input, -p.evalCount(f, 0))
	case "lead":
		return p.newNeighbor(f, input, p.evalCount(f, 0))
	case "first_value", "last_value", "nth_value":
		return p.newFrameValue(f, input)
	}
	return p.newAggregate(f, input)
}

func ordinal(index int) values.Value { return values.OfUint(uint64(index) + 1) }

func (p *partition) evalCount(f *Function, lowest int) int {
	if f.count == nil {
		return 1
	}
	v := evalOffset(p.ctx, f.count)
	n, ok := rowCount(&v)
	if !ok || n < lowest {
		p.ctx.Fail(errno.New(errno.WrongArguments, f.Name))
	}
	return n
}

// bucketOf implements NTILE. If the rows do not divide evenly, the first buckets have one more.
func bucketOf(row, rows, buckets int) int {
	size, larger := rows/buckets, rows%buckets
	if row < larger*(size+1) {
		return row / (size + 1)
	}
	return (row - larger) / size
}

// newNeighbor implements LAG and LEAD.
func (p *partition) newNeighbor(f *Function, input, distance int) result {
	value, otherwise := p.newReader(input), p.newReader(input+1)
	return func() values.Value {
		switch row := p.row + distance; {
		case row >= 0 && row < p.size:
			return value.at(row)
		case len(f.inputs) > 1:
			return otherwise.at(p.row)
		}
		return values.Value{}
	}
}

// newFrameValue implements FIRST_VALUE, LAST_VALUE and NTH_VALUE.
func (p *partition) newFrameValue(f *Function, input int) result {
	value, rows, n, last := p.newReader(input), p.newFrame(f.Window), p.evalCount(f, 1), f.Name == "last_value"
	return func() values.Value {
		switch from, to := rows(); {
		case to-from < n:
			return values.Value{}
		case last:
			return value.at(to - 1)
		default:
			return value.at(from + n - 1)
		}
	}
}
