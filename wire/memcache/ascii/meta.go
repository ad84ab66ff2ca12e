package ascii

// Error replies for the flags of a meta command.
const (
	ErrFormat        = "CLIENT_ERROR bad command line format\r\n"
	ErrTooManyFlags  = "CLIENT_ERROR options flags are too long\r\n"
	ErrDuplicateFlag = "CLIENT_ERROR duplicate flag\r\n"
	ErrUnknownFlag   = "CLIENT_ERROR invalid flag\r\n"
	ErrToken         = "CLIENT_ERROR bad token in command line format\r\n"
	ErrDecodeKey     = "CLIENT_ERROR error decoding key\r\n"
	ErrModeLength    = "CLIENT_ERROR incorrect length for M token\r\n"
	ErrInitial       = "CLIENT_ERROR invalid numeric initial value\r\n"
	ErrDelta         = "CLIENT_ERROR invalid numeric delta value\r\n"
)

// Flags holds the parsed flags of a meta command. Flags that only affect the reply are read again from the Request,
// which keeps their order.
type Flags struct {
	Key         []byte // decoded if b is given
	KeyEncoded  bool   // b
	Value       bool   // v
	Vivify      bool   // N
	NoBump      bool   // u
	Quiet       bool   // q
	Invalidate  bool   // I
	RemoveValue bool   // x
	HasTTL      bool   // T
	HasCAS      bool   // C
	HasNewCAS   bool   // E
	Mode        byte   // M's letter, 0 without M

	ClientFlags uint32 // F
	TTL         int32  // T, seconds as the client gave them
	VivifyTTL   int32  // N
	RecacheTTL  int32  // R
	CAS         uint64 // C
	NewCAS      uint64 // E
	Initial     uint64 // J
	Delta       uint64 // D

	seen    [2]uint64 // a bit for each flag letter in the request
	decoded [MaxKey/4*3 + 3]byte
}

// reset clears all fields except the buffer for decoded keys.
func (f *Flags) reset() {
	f.Key = nil
	f.KeyEncoded, f.Value, f.Vivify, f.NoBump, f.Quiet = false, false, false, false, false
	f.Invalidate, f.RemoveValue, f.HasTTL, f.HasCAS, f.HasNewCAS = false, false, false, false, false
	f.Mode = 0
	f.ClientFlags, f.TTL, f.VivifyTTL, f.RecacheTTL = 0, 0, 0, 0
	f.CAS, f.NewCAS, f.Initial, f.Delta = 0, 0, 0, 1
	f.seen = [2]uint64{}
}

// Has reports whether the request has the flag.
func (f *Flags) Has(letter byte) bool {
	return letter < 128 && f.seen[letter>>6]&(1<<(letter&63)) != 0
}

// Parse parses the flags of r, starting at the token with the index `first`; token 1 is the key. It returns the error
// reply, or "". As in memcached, a duplicate or unknown flag stops parsing, and otherwise the last error wins.
func (f *Flags) Parse(r *Request, first int, d Dialect) (errText string) {
	f.reset()
	f.Key = r.Token(1)
	if first >= r.Len() {
		return ""
	}
	failed, text := false, ErrFormat
	for i := first; i < r.Len(); i++ {
		token := r.Token(i)
		letter := token[0]
		if letter >= 127 || f.Has(letter) {
			return ErrDuplicateFlag
		}
		f.seen[letter>>6] |= 1 << (letter & 63)
		e, ok := f.flag(token, r.Tail(i), d)
		if ok {
			continue
		}
		if e == ErrUnknownFlag {
			return e
		}
		failed = true
		if e != "" {
			text = e
		}
	}
	if failed {
		return text
	}
	return ""
}

// flag parses one flag. If it fails with an empty errText, the previous error text is kept.
func (f *Flags) flag(token, tail []byte, d Dialect) (errText string, ok bool) {
	switch letter, arg := token[0], token[1:]; letter {
	case 'O', 'P', 'L', 'k', 's', 't', 'c', 'f', 'l', 'h':
		return "", true
	case 'v':
		f.Value = true
	case 'q':
		f.Quiet = true
	case 'u':
		f.NoBump = true
	case 'I':
		f.Invalidate = true
	case 'b':
		f.KeyEncoded = true
		n := DecodeKey(f.decoded[:], f.Key)
		f.Key = f.decoded[:n]
		return ErrDecodeKey, n > 0
	case 'N':
		f.Vivify = true
		f.VivifyTTL, ok = d.argInt32(arg)
		return ErrToken, ok
	case 'T':
		f.TTL, ok = d.argInt32(arg)
		f.HasTTL = ok
		return ErrToken, ok
	case 'R':
		f.RecacheTTL, ok = d.argInt32(arg)
		return ErrToken, ok
	case 'F':
		f.ClientFlags, ok = d.argUint32(arg)
		return "", ok
	case 'C':
		f.CAS, ok = d.argUint64(arg)
		f.HasCAS = ok
		return ErrToken, ok
	case 'M':
		return f.mode(arg, tail, d)
	case 'J':
		f.Initial, ok = d.argUint64(arg)
		return ErrInitial, ok
	case 'D':
		f.Delta, ok = d.argUint64(arg)
		return ErrDelta, ok
	default:
		return f.newFlag(letter, arg, d)
	}
	return "", true
}

// newFlag parses the flags added after 1.6.18: x and E.
func (f *Flags) newFlag(letter byte, arg []byte, d Dialect) (errText string, ok bool) {
	switch {
	case d == Old:
		return ErrUnknownFlag, false
	case letter == 'x':
		f.RemoveValue = true
		return "", true
	case letter == 'E':
		f.NewCAS, ok = d.argUint64(arg)
		f.HasNewCAS = ok
		return ErrToken, ok
	}
	return ErrUnknownFlag, false
}

// mode parses M. The new dialect uses whatever byte follows the M, so the mode of a bare M is the following space or
// newline.
func (f *Flags) mode(arg, tail []byte, d Dialect) (errText string, ok bool) {
	switch {
	case d == Old && len(arg) != 1:
		return ErrModeLength, false
	case len(arg) > 0:
		f.Mode = arg[0]
	case len(tail) > 1:
		f.Mode = tail[1]
	default:
		f.Mode = '\n'
	}
	return "", true
}

func (d Dialect) argUint64(arg []byte) (uint64, bool) {
	if len(arg) == 0 {
		return 0, false
	}
	return d.Uint64(arg)
}

func (d Dialect) argUint32(arg []byte) (uint32, bool) {
	if len(arg) == 0 {
		return 0, false
	}
	return d.Uint32(arg)
}

func (d Dialect) argInt32(arg []byte) (int32, bool) {
	if len(arg) == 0 {
		return 0, false
	}
	return d.Int32(arg)
}

// MetaShape reports whether the new dialect's tokenizer accepts the line as a meta command. Starting at the index
// `first`, each token must begin with a letter, a digit or one of [\]^_`.
func (r *Request) MetaShape(first int) bool {
	for i := first; i < r.n; i++ {
		c := r.line[r.tokens[i].start]
		if c-'A' > 'z'-'A' && c-'0' > 9 {
			return false
		}
	}
	return true
}
