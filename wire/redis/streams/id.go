package streams

import (
	"bytes"
	"math"
	"strconv"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

const errID = "ERR Invalid stream ID specified as stream command argument"

// parseNumber parses one part of an ID. Like C's strtoull, it accepts leading blanks and a plus sign.
func parseNumber(text []byte) (n uint64, ok bool) {
	text = bytes.TrimPrefix(bytes.TrimLeft(text, " \t\n\v\f\r"), []byte("+"))
	n, err := strconv.ParseUint(string(text), 10, 64)
	return n, err == nil
}

// parseID parses an ID. The second argument is the sequence number to use if the text has none.
func parseID(text []byte, missing uint64) (id object.ID, ok bool) {
	ms, seq, both := bytes.Cut(resp.CText(text), []byte("-"))
	if id.MS, ok = parseNumber(ms); !ok {
		return id, false
	}
	id.Seq = missing
	if both {
		id.Seq, ok = parseNumber(seq)
	}
	return id, ok
}

// idArg parses an ID. It returns false after writing an error.
func idArg(c *command.Call, arg int) (id object.ID, ok bool) {
	if id, ok = parseID(c.Args[arg], 0); !ok {
		c.Error(errID)
	}
	return id, ok
}

// idArgs parses the remaining arguments as IDs. It returns false after writing an error.
func idArgs(c *command.Call, arg int) (list []object.ID, ok bool) {
	list = make([]object.ID, len(c.Args)-arg)
	for i := range list {
		if list[i], ok = idArg(c, arg+i); !ok {
			return nil, false
		}
	}
	return list, true
}

// boundArg parses one end of a range: "-", "+", or an ID, which is exclusive after "(". It returns false after writing
// an error.
func boundArg(c *command.Call, arg int, end bool) (id object.ID, ok bool) {
	text, missing := resp.CText(c.Args[arg]), uint64(0)
	if end {
		missing = math.MaxUint64
	}
	exclusive := len(text) > 1 && text[0] == '('
	switch {
	case string(text) == "-":
		return object.ID{}, true
	case string(text) == "+":
		return object.MaxID, true
	case exclusive:
		text = text[1:]
	}
	if id, ok = parseID(text, missing); !ok {
		c.Error(errID)
		return id, false
	}
	switch {
	case exclusive && end:
		if id, ok = id.Previous(); !ok {
			c.Error("ERR invalid end ID for the interval")
		}
	case exclusive:
		if id, ok = id.Next(); !ok {
			c.Error("ERR invalid start ID for the interval")
		}
	}
	return id, ok
}

func appendID(b []byte, id object.ID) []byte {
	b = strconv.AppendUint(b, id.MS, 10)
	return strconv.AppendUint(append(b, '-'), id.Seq, 10)
}

func writeID(c *command.Call, id object.ID) {
	var b [41]byte
	c.Bulk(appendID(b[:0], id))
}
