package lua

import (
	"bytes"
	"slices"
)

func (s *State) openString() {
	t := s.NewLibrary([]Export{
		{"byte", stringByte}, {"char", stringChar}, {"dump", stringDump}, {"find", stringFind}, {"format", stringFormat},
		{"gfind", stringMatches}, {"gmatch", stringMatches}, {"gsub", stringReplace}, {"len", stringLength}, {"lower", stringLower},
		{"match", stringMatch}, {"rep", stringRepeat}, {"reverse", stringReverse}, {"sub", stringSub}, {"upper", stringUpper},
	})
	s.SetField(s.globals, "string", t.Value())
	s.stringMeta = s.NewTable(0, 1)
	s.Set(s.stringMeta, s.names[nameIndex], t.Value())
}

// The function `absolute` resolves a position that may be relative to the end. A position before the start becomes 0.
func absolute(position, length int) int {
	if position < 0 {
		return max(position+length+1, 0)
	}
	return position
}

// slice returns text from one position to another, both included.
func slice(text []byte, first, last int) []byte {
	first, last = max(absolute(first, len(text)), 1), min(absolute(last, len(text)), len(text))
	if first > last {
		return nil
	}
	return text[first-1 : last]
}

func stringSub(s *State) int {
	return s.Return(s.NewBytes(slice(s.CheckBytes(1), s.CheckInt(2), s.OptInt(3, -1))))
}

func stringByte(s *State) int {
	text, first := s.CheckBytes(1), s.OptInt(2, 1)
	text = slice(text, first, s.OptInt(3, first))
	if !s.HasRoom(len(text)) {
		s.Errorf("stack overflow (string slice too long)")
	}
	for _, c := range text {
		s.Push(Int(int(c)))
	}
	return len(text)
}

func stringChar(s *State) int {
	text := s.Buffer()
	for n := 1; n <= s.ArgCount(); n++ {
		c := s.CheckInt(n)
		if c < 0 || c > 255 {
			s.ArgError(n, "invalid value")
		}
		text = append(text, byte(c))
	}
	return s.Return(s.Finish(text))
}

// stringDump returns only the signature of bytecode, since loadstring does not accept bytecode.
func stringDump(s *State) int {
	if s.closure(s.CheckFunction(1)).native != nil {
		s.Errorf("unable to dump given function")
	}
	return s.Return(s.NewString("\x1bLua"))
}

func stringLength(s *State) int { return s.Return(Int(len(s.CheckBytes(1)))) }

// copyArg returns a Buffer that holds argument 1.
func (s *State) copyArg() []byte {
	s.CheckBytes(1)
	return s.AppendText(s.Buffer(), s.Arg(1))
}

func stringLower(s *State) int { return s.changeCase('A') }
func stringUpper(s *State) int { return s.changeCase('a') }

// changeCase flips the case of the letters in the range `first` to `first`+25, where `first` is 'a' or 'A'.
func (s *State) changeCase(first byte) int {
	text := s.copyArg()
	for i, c := range text {
		if c-first < 26 {
			text[i] ^= 'a' - 'A'
		}
	}
	return s.Return(s.Finish(text))
}

func stringReverse(s *State) int {
	text := s.copyArg()
	slices.Reverse(text)
	return s.Return(s.Finish(text))
}

func stringRepeat(s *State) int {
	piece, count := s.CheckBytes(1), s.CheckInt(2)
	if count <= 0 || len(piece) == 0 {
		return s.Return(s.NewBytes(nil))
	}
	size := len(piece) * min(count, MaxStringBytes+1)
	s.CheckLength(size)
	s.spend(size / bytesPerStep)
	text := append(slices.Grow(s.Buffer(), size), piece...)
	for len(text) < size {
		text = append(text, text[:min(len(text), size-len(text))]...)
	}
	return s.Return(s.Finish(text))
}

// searchArgs returns the subject, the pattern and the offset that were passed to string.find or string.match.
func (s *State) searchArgs() (text, pattern []byte, offset int) {
	text, pattern = s.CheckBytes(1), s.CheckBytes(2)
	return text, pattern, min(max(absolute(s.OptInt(3, 1), len(text))-1, 0), len(text))
}

func stringFind(s *State) int {
	text, pattern, offset := s.searchArgs()
	if s.Arg(4).IsTrue() || !bytes.ContainsAny(pattern, "^$*+?.([%-") {
		i := bytes.Index(text[offset:], pattern)
		if i < 0 {
			return s.Return(Nil)
		}
		s.Push(Int(offset + i + 1))
		s.Push(Int(offset + i + len(pattern)))
		return 2
	}
	m := matcher{s: s, text: text}
	m.setPattern(pattern)
	if !m.search(offset) {
		return s.Return(Nil)
	}
	s.Push(Int(m.start + 1))
	s.Push(Int(m.end))
	if m.count == 0 {
		return 2
	}
	return 2 + m.pushCaptures()
}

func stringMatch(s *State) int {
	text, pattern, offset := s.searchArgs()
	m := matcher{s: s, text: text}
	m.setPattern(pattern)
	if !m.search(offset) {
		return s.Return(Nil)
	}
	return m.pushCaptures()
}

// stringMatches is gmatch. Its iterator is bound to the subject, the pattern and the offset.
func stringMatches(s *State) int {
	s.CheckBytes(1)
	s.CheckBytes(2)
	iterator := s.newNative(nextMatch)
	iterator.bound = [3]Value{s.Arg(1), s.Arg(2), Int(0)}
	return s.Return(iterator.value())
}

func nextMatch(s *State) int {
	bound := s.bound()
	m := matcher{s: s, text: s.Bytes(bound[0]), pattern: s.Bytes(bound[1])}
	if !m.search(int(bound[2].Float())) {
		return 0
	}
	bound[2] = Int(max(m.end, m.start+1))
	return m.pushCaptures()
}

// stringReplace is gsub.
func stringReplace(s *State) int {
	m := matcher{s: s, text: s.CheckBytes(1)}
	m.setPattern(s.CheckBytes(2))
	limit := s.OptInt(4, len(m.text)+1)
	if v := s.Arg(3); v.IsText() {
		s.CheckBytes(3)
	} else if !v.IsTable() && !v.IsFunction() {
		s.ArgError(3, "string/function/table expected")
	}
	result, replacement, count, copied := s.Buffer(), s.Arg(3), 0, 0
	for offset := 0; count < limit && m.search(offset); offset = max(m.end, m.start+1) {
		result = append(result, m.text[copied:m.start]...)
		if replacement.IsString() {
			result = m.appendTemplate(result, s.Bytes(replacement))
		} else {
			result = m.appendLookup(result, replacement)
		}
		if count, copied = count+1, m.end; m.anchored {
			break
		}
	}
	s.CheckLength(len(result) + len(m.text) - copied)
	s.Push(s.Finish(append(result, m.text[copied:]...)))
	s.Push(Int(count))
	return 2
}

// appendTemplate appends a replacement string, in which %0 to %9 stand for captures.
func (m *matcher) appendTemplate(dst, template []byte) []byte {
	m.s.spend(len(template) / 8)
	for i := 0; i < len(template); i++ {
		c := template[i]
		if c == '%' {
			if i++; i < len(template) {
				c = template[i]
			} else {
				c = 0 // as in Lua 5.1, which reads the string's terminator
			}
			if isDigit(c) {
				dst = m.appendCapture(dst, int(c)-'1')
				continue
			}
		}
		dst = append(dst, c)
	}
	m.s.CheckLength(len(dst))
	return dst
}

// appendLookup appends a table's value for the first capture, or the result of calling a function with all captures.
func (m *matcher) appendLookup(dst []byte, source Value) []byte {
	s := m.s
	s.bufferedBytes += len(dst)
	var v Value
	if source.IsTable() {
		v = s.index(source, m.capture(0), noRegister)
	} else {
		s.Push(source)
		s.Call(m.pushCaptures(), 1)
		v = s.Pop()
	}
	s.bufferedBytes -= len(dst)
	if !v.IsTrue() {
		return m.appendCapture(dst, wholeMatch)
	}
	if !v.IsText() {
		s.Errorf("invalid replacement value (a %s)", v.Type())
	}
	return s.AppendText(dst, v)
}
