package load

import "strconv"

// template is a request in which only the digits of keys change.
type template struct {
	bytes []byte
	keys  []int // offset of each key's digits
	value int   // offset of the digits in the stored value; 0: none

	opaque int // offset of the request's number; 0: none
}

// put writes the digits of key i of a request that starts at dst.
func (t *template) put(dst []byte, i int, key uint32) {
	putDigits(dst[t.keys[i]:], key)
	if t.value > 0 {
		putDigits(dst[t.value:], key)
	}
}

// templates holds the read-only data that all streams of a run share.
type templates struct {
	get, set template
	bare     bool // a value's header has no key, and no terminator follows the value, as in the meta protocol and RESP
	binary   bool
	quiet    bool // the binary protocol with quiet requests, so only hits and noops are answered
	anyKey   bool

	// head and tail are the text before and after the digits in a value's header line ("VALUE key:" and " 0 100\r\n").
	// If `bare` is set, `head` is the whole line ("VA 100\r\n").
	head, tail string
	end        string // the line that ends a get's reply or reports a miss
	stored     string
	// value is a reply's data block with its line end. If the block is long enough, it begins with the key's digits.
	value []byte
}

func newTemplates(c *Config) *templates {
	t := &templates{bare: c.Meta || c.RESP, anyKey: c.AnyKey, value: valueOf(c.ValueSize)}
	size := strconv.Itoa(c.ValueSize)
	if c.Binary {
		t.useBinary(c)
		return t
	}
	if c.RESP {
		t.useRESP(c)
		return t
	}
	if c.Meta {
		t.get = newTemplate("mg ", c.KeyPrefix, 1, " v\r\n", nil)
		t.set = newTemplate("ms ", c.KeyPrefix, 1, " "+size+"\r\n", t.value)
		t.head, t.end, t.stored = "VA "+size+"\r\n", "EN\r\n", "HD\r\n"
		return t
	}
	t.get = newTemplate("get", " "+c.KeyPrefix, c.KeysPerGet, "\r\n", nil)
	t.set = newTemplate("set ", c.KeyPrefix, 1, " 0 0 "+size+"\r\n", t.value)
	t.head, t.tail = "VALUE "+c.KeyPrefix, " 0 "+size+"\r\n"
	t.end, t.stored = "END\r\n", "STORED\r\n"
	return t
}

// useRESP makes the templates of redis's protocol.
func (t *templates) useRESP(c *Config) {
	key := "$" + strconv.Itoa(len(c.KeyPrefix)+digits) + "\r\n" + c.KeyPrefix
	size := "$" + strconv.Itoa(c.ValueSize) + "\r\n"
	t.get = newTemplate("*2\r\n$3\r\nGET\r\n", key, 1, "\r\n", nil)
	t.set = newTemplate("*3\r\n$3\r\nSET\r\n", key, 1, "\r\n"+size, t.value)
	t.head, t.end, t.stored = size, "$-1\r\n", "+OK\r\n"
}

func newTemplate(verb, prefix string, keys int, tail string, value []byte) template {
	t := template{bytes: []byte(verb)}
	for range keys {
		t.bytes = append(t.bytes, prefix...)
		t.keys = append(t.keys, len(t.bytes))
		t.bytes = append(t.bytes, "00000000"...)
	}
	t.bytes = append(t.bytes, tail...)
	if len(value) >= digits+2 {
		t.value = len(t.bytes)
	}
	t.bytes = append(t.bytes, value...)
	return t
}

// valueOf returns a value of the given size, followed by a line terminator. The value's letters repeat with a period
// that does not divide any buffer size, so that a lost or misplaced block is detected.
func valueOf(size int) []byte {
	v := make([]byte, size, size+2)
	for i := range v {
		v[i] = 'a' + byte(i%23)
	}
	if size >= digits {
		putDigits(v, 0)
	}
	return append(v, "\r\n"...)
}
