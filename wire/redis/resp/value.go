package resp

import (
	"bytes"
	"math"
)

// A Value is a parsed reply. Kind is its first byte on the wire.
type Value struct {
	Kind   byte
	Text   []byte  // the content of the kinds + - $ , ( = # and :
	Values []Value // the elements of the kinds * ~ and >; for %, alternating keys and values
	Null   bool
}

// valueDepth limits the nesting of replies. COMMAND DOCS has 12 levels.
const valueDepth = 64

// ParseValue parses the reply at the start of src. n is 0 if the reply is incomplete. Text points into src.
func ParseValue(src []byte) (v Value, n int, err error) { return parseValue(src, valueDepth) }

func parseValue(src []byte, depth int) (v Value, n int, err error) {
	end := bytes.Index(src, []byte("\r\n"))
	if end < 0 {
		return v, 0, nil
	}
	if end == 0 || depth == 0 {
		return v, 0, errValue
	}
	v.Kind, v.Text, n = src[0], src[1:end], end+2
	switch v.Kind {
	case '+', '-', ':', ',', '(', '#':
		return v, n, nil
	case '_':
		v.Null = true
		return v, n, nil
	case '$', '=', '*', '~', '>', '%':
	default:
		return v, 0, errValue
	}
	size, ok := ParseInt(v.Text)
	switch {
	case size == -1 && ok:
		v.Null, v.Text = true, nil
		return v, n, nil
	case !ok || size < 0 || size > math.MaxInt64/2 || v.Kind == '=' && size < int64(len("txt:")):
		return v, 0, errValue
	case v.Kind == '$' || v.Kind == '=':
		if int64(len(src)-n) < size+2 {
			return v, 0, nil
		}
		v.Text = src[n : n+int(size)]
		return v, n + int(size) + 2, nil
	case v.Kind == '%':
		size *= 2
	}
	v.Text = nil
	for range size {
		part, m, err := parseValue(src[n:], depth-1)
		if m == 0 || err != nil {
			return v, 0, err
		}
		v.Values = append(v.Values, part)
		n += m
	}
	return v, n, nil
}

// AppendRequest appends a request as clients write it.
func AppendRequest(dst []byte, args ...string) []byte {
	w := Writer{Buf: dst}
	w.Array(len(args))
	for _, a := range args {
		w.BulkString(a)
	}
	return w.Buf
}

// Value writes a parsed reply in the client's protocol version.
func (w *Writer) Value(v Value) {
	switch {
	case v.Null && v.Kind == '*':
		w.NullArray()
		return
	case v.Null:
		w.Null()
		return
	}
	switch v.Kind {
	case '*':
		w.Array(len(v.Values))
	case '~':
		w.Set(len(v.Values))
	case '>':
		w.Push(len(v.Values))
	case '%':
		w.Map(len(v.Values) / 2)
	case '$':
		w.Bulk(v.Text)
	case '=':
		w.Verbatim(string(v.Text[:3]), string(v.Text[4:]))
	case '(':
		w.BigNumber(string(v.Text))
	case '#':
		w.Bool(string(v.Text) == "t")
	case ',':
		if !w.RESP3 {
			w.Bulk(v.Text)
			return
		}
		fallthrough
	default:
		w.Buf = append(w.Buf, v.Kind)
		w.Buf = append(w.Buf, v.Text...)
		w.Buf = append(w.Buf, '\r', '\n')
	}
	for _, part := range v.Values {
		w.Value(part)
	}
}
