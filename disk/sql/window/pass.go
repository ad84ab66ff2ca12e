package window

import (
	"encoding/binary"
	"slices"

	"github.com/pandabeardb/panda/disk/sql/eval"
)

// A Pass computes the functions that have the same PARTITION BY and ORDER BY.
type Pass struct {
	Functions []*Function
	Keys      []Key           // of PARTITION BY, then of ORDER BY
	Sorts     bool            // false if the rows arrive in the order of Keys
	RankMax   eval.Expression // see LimitRank; may be nil

	ranked        *Function // the function that RankMax bounds
	partitionKeys int
	sortKeys      []sortKey
	inputs        []eval.Expression // of all functions
	firstInput    int               // 1 if the value of the last key precedes the inputs, for RANGE frames
}

// Plan arranges functions in as few passes and sorts as it can.
func Plan(s *eval.Session, all []*Function) (passes []*Pass, err error) {
	for _, f := range all {
		passes = addToPass(passes, f)
	}
	var order []Key
	for _, p := range passes {
		volatile := slices.ContainsFunc(p.Keys, func(k Key) bool { return eval.IsVolatile(k.Expr) }) // each pass gets its own values
		if p.Sorts = volatile || !isPrefix(p.Keys, order); p.Sorts {
			order = p.Keys
		}
		if err := p.compile(s); err != nil {
			return nil, err
		}
	}
	return passes, nil
}

// NewSortPass returns a Pass that only sorts the rows.
func NewSortPass(s *eval.Session, keys []Key) (*Pass, error) {
	p := &Pass{Keys: keys, Sorts: true, partitionKeys: len(keys)}
	return p, p.compile(s)
}

// addToPass adds a function to the pass with its keys. A new pass goes next to one with which it can share a sort.
func addToPass(passes []*Pass, f *Function) []*Pass {
	keys, at := f.Window.Keys(), len(passes)
	for i, p := range slices.Backward(passes) {
		switch shorter, longer := isPrefix(keys, p.Keys), isPrefix(p.Keys, keys); {
		case shorter && longer && p.partitionKeys == len(f.Window.Partition):
			p.Functions = append(p.Functions, f)
			return passes
		case len(keys) == 0 || len(p.Keys) == 0:
		case shorter:
			at = i + 1
		case longer:
			at = i
		}
	}
	return slices.Insert(passes, at, &Pass{Functions: []*Function{f}, Keys: keys, partitionKeys: len(f.Window.Partition)})
}

func isPrefix(prefix, keys []Key) bool {
	return len(prefix) <= len(keys) && slices.Equal(prefix, keys[:len(prefix)])
}

func (p *Pass) compile(s *eval.Session) error {
	for _, key := range p.Keys {
		compiled, err := newSortKey(s, key)
		if err != nil {
			return err
		}
		p.sortKeys = append(p.sortKeys, compiled)
	}
	if slices.ContainsFunc(p.Functions, func(f *Function) bool { return f.Window.hasValueOffset() }) {
		last := &p.sortKeys[len(p.Keys)-1]
		*last = sortKeyOfValue(newStored(p.Keys[len(p.Keys)-1].Expr), last.descending)
		p.firstInput = 1
	}
	for _, f := range p.Functions {
		p.inputs = append(p.inputs, f.inputs...)
	}
	return nil
}

// abbreviate returns the first eight bytes of those leading keys that compare as bytes.
func (p *Pass) abbreviate(tuple [][]byte) uint64 {
	var head [8]byte
	for i, n := 0, 0; i < len(p.sortKeys) && p.sortKeys[i].compareText == nil && n < len(head); i++ {
		n += copy(head[n:], tuple[i])
	}
	return binary.BigEndian.Uint64(head[:])
}
