package executor

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
)

// A PlanNode is a line of EXPLAIN FORMAT=TREE, or an object of FORMAT=JSON.
type PlanNode struct {
	Operation     string       `json:"operation"`
	Table         string       `json:"table_name,omitempty"`
	Index         string       `json:"index_name,omitempty"`
	EstimatedRows *float64     `json:"estimated_rows,omitempty"` // of one run; nil for a heading
	Actual        *Measurement `json:"actual,omitempty"`         // nil without ANALYZE
	Inputs        []*PlanNode  `json:"inputs,omitempty"`
}

// A Measurement holds the totals of all runs of an operator.
type Measurement struct {
	Rows   int     `json:"rows"`
	Loops  int     `json:"loops"`
	TimeMS float64 `json:"time_ms"`
}

// indentMax keeps the size of a deep tree's text linear.
const indentMax = 64

func (n *PlanNode) add(operation string) *PlanNode {
	input := &PlanNode{Operation: operation}
	n.Inputs = append(n.Inputs, input)
	return input
}

// AppendText appends the tree, with each operator below its consumer.
func (n *PlanNode) AppendText(dst []byte, depth int) []byte {
	dst = fmt.Appendf(dst, "%s-> %s", strings.Repeat("    ", min(depth, indentMax)), n.Operation)
	if n.EstimatedRows != nil {
		dst = fmt.Appendf(dst, "  (estimated rows=%.0f)", *n.EstimatedRows)
	}
	if m := n.Actual; m != nil && m.Loops > 0 {
		dst = fmt.Appendf(dst, " (actual rows=%d loops=%d time=%.3f ms)", m.Rows, m.Loops, m.TimeMS)
	} else if m != nil {
		dst = append(dst, " (never executed)"...)
	}
	dst = append(dst, '\n')
	for _, input := range n.Inputs {
		dst = input.AppendText(dst, depth+1)
	}
	return dst
}

// JSON returns the tree as a JSON document.
func (n *PlanNode) JSON() ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	if e.SetEscapeHTML(false); n.height() <= indentMax {
		e.SetIndent("", "  ")
	}
	err := e.Encode(n)
	return bytes.TrimSpace(b.Bytes()), err
}

func (n *PlanNode) height() (below int) {
	for _, input := range n.Inputs {
		below = max(below, input.height())
	}
	return below + 1
}
