package command

import "bytes"

// A KeyRef identifies a key of a request: its argument index, and how the command accesses it.
type KeyRef struct {
	Arg    int
	Access Access
}

// keysOf has a function for each command whose key specifications are incomplete or too broad.
var keysOf = map[string]func(*Spec, []KeyRef, [][]byte) ([]KeyRef, bool){
	"set":               keysOfSet,
	"delex":             keysOfDeleteIf,
	"bitfield":          keysOfBitfield,
	"sort":              keysOfSort,
	"sort_ro":           keysOfSortRO,
	"georadius":         keysOfRadius,
	"georadiusbymember": keysOfRadius,
	"migrate":           keysOfMigrate,
	"xreadgroup":        keysOfReadGroup,
}

// AppendKeys appends the keys of a request. ok is false if a key specification does not match the arguments. The
// request may be valid even so, as PFMERGE without sources is, and then uses the keys that were found.
func (r *Spec) AppendKeys(dst []KeyRef, args [][]byte) (keys []KeyRef, ok bool) {
	if r.single {
		return append(dst, r.only), len(args) > 1
	}
	return r.appendKeys(dst, args)
}

func (r *Spec) appendKeys(dst []KeyRef, args [][]byte) (keys []KeyRef, ok bool) {
	if r.keys != nil {
		return r.keys(r, dst, args)
	}
	ok = true
	for i := range r.Keys {
		var this bool
		dst, this = r.Keys[i].appendKeys(dst, args)
		ok = ok && this
	}
	return dst, ok
}

// appendKeys appends the keys that one specification finds.
func (s *KeySpec) appendKeys(dst []KeyRef, args [][]byte) (keys []KeyRef, ok bool) {
	first := s.At
	if s.Begin == ByKeyword {
		if first = s.afterKeyword(args); first == 0 {
			return dst, true
		}
	}
	last, step := 0, max(1, s.Step)
	switch {
	case s.Begin == BeginUnknown || s.Find == FindUnknown:
		return dst, true
	case s.Find == ByNumber:
		at := first + s.Last
		if at >= len(args) {
			return dst, false
		}
		n := atoi(args[at])
		if n < 0 || n > len(args) {
			return dst, false
		}
		first += s.First
		last = first + (n-1)*step
		if n == 0 {
			return dst, false
		}
	case s.Last >= 0:
		last = first + s.Last
	case s.Limit <= 1:
		last = len(args) + s.Last
	default:
		last = first + (len(args)-first)/s.Limit + s.Last
	}
	if last >= len(args) || last < first {
		return dst, false
	}
	for i := first; i <= last; i += step {
		dst = append(dst, KeyRef{i, s.Access})
	}
	return dst, true
}

// atoi parses the leading number of b as C does, or returns 0. The handlers are stricter.
func atoi(b []byte) int {
	if len(b) > 0 && b[0] <= ' ' {
		b = bytes.TrimLeft(b, " \t\n\v\f\r")
	}
	n, negative := 0, len(b) > 0 && b[0] == '-'
	if negative || len(b) > 0 && b[0] == '+' {
		b = b[1:]
	}
	for ; len(b) > 0 && b[0] >= '0' && b[0] <= '9' && n < 1<<40; b = b[1:] {
		n = n*10 + int(b[0]-'0')
	}
	if negative {
		return -n
	}
	return n
}

// afterKeyword returns the index of the argument after the specification's keyword, or 0 if the keyword is missing.
func (s *KeySpec) afterKeyword(args [][]byte) int {
	if s.At < 0 {
		for i := len(args) + s.At; i > 0; i-- {
			if equalFold(args[i], s.Keyword) {
				return i + 1
			}
		}
		return 0
	}
	for i := s.At; i < len(args)-1; i++ {
		if equalFold(args[i], s.Keyword) {
			return i + 1
		}
	}
	return 0
}

// equalFold is Equal for an uppercase keyword.
func equalFold(word []byte, keyword string) bool {
	if word = beforeNUL(word, len(keyword)); len(word) != len(keyword) {
		return false
	}
	for i, b := range word {
		if lower(b) != lower(keyword[i]) {
			return false
		}
	}
	return true
}

// keysOfSet finds the key of SET. With the GET option or a comparison, SET also reads the old value.
func keysOfSet(_ *Spec, dst []KeyRef, args [][]byte) ([]KeyRef, bool) {
	access := Overwrites | Updates
	for i := 3; i < len(args); i++ {
		if a := args[i]; Equal(a, "get") || Equal(a, "ifeq") || Equal(a, "ifne") || Equal(a, "ifdeq") || Equal(a, "ifdne") {
			access = ReadWrite | GetsData | Updates
		}
	}
	return append(dst, KeyRef{1, access}), len(args) > 1
}

// keysOfDeleteIf finds the key of DELEX. A comparison counts as a read, because it reveals the value.
func keysOfDeleteIf(_ *Spec, dst []KeyRef, args [][]byte) ([]KeyRef, bool) {
	access := Removes | Deletes
	if len(args) > 2 {
		access = ReadWrite | GetsData | Deletes
	}
	return append(dst, KeyRef{1, access}), len(args) > 1
}

// keysOfBitfield finds the key of BITFIELD. The access is read-only if all operations are GET.
func keysOfBitfield(_ *Spec, dst []KeyRef, args [][]byte) ([]KeyRef, bool) {
	access := Reads | GetsData
	for i := 2; i < len(args); {
		switch more := len(args) - i - 1; {
		case Equal(args[i], "get") && more >= 2:
			i += 3
		case Equal(args[i], "overflow") && more >= 1:
			i += 2
		default: // an invalid operation counts as a write, too
			access, i = ReadWrite|GetsData|Updates, len(args)
		}
	}
	return append(dst, KeyRef{1, access}), len(args) > 1
}

// NeedsAllKeys reports whether a request may use keys that it does not name. SORT does so only with BY or GET.
func (r *Spec) NeedsAllKeys(args [][]byte) bool { return r.Everything && !r.isPlainSort(args) }

func (r *Spec) isPlainSort(args [][]byte) bool {
	if r.Name != "sort" && r.Name != "sort_ro" {
		return false
	}
	for _, arg := range args {
		if Equal(arg, "by") || Equal(arg, "get") {
			return false
		}
	}
	return true
}

// keysOfSort finds the keys of SORT. It skips the arguments of other options while it looks for STORE.
func keysOfSort(_ *Spec, dst []KeyRef, args [][]byte) ([]KeyRef, bool) {
	dst = append(dst, KeyRef{1, Reads | GetsData})
	store := 0
	for i := 2; i < len(args); i++ {
		switch {
		case Equal(args[i], "limit"):
			i += 2
		case Equal(args[i], "get"), Equal(args[i], "by"):
			i++
		case Equal(args[i], "store") && i+1 < len(args):
			i++
			store = i // the last STORE wins
		}
	}
	if store > 0 {
		dst = append(dst, KeyRef{store, Overwrites | Updates})
	}
	return dst, len(args) > 1
}

// keysOfRadius finds the keys of GEORADIUS and GEORADIUSBYMEMBER. The last STORE or STOREDIST wins.
func keysOfRadius(r *Spec, dst []KeyRef, args [][]byte) ([]KeyRef, bool) {
	dst = append(dst, KeyRef{1, r.Keys[0].Access})
	var stores [2]int
	for i := r.Keys[1].At; i+1 < len(args); i++ {
		for which, word := range [...]string{"store", "storedist"} {
			if Equal(args[i], word) {
				i++
				stores[which] = i
				break
			}
		}
	}
	for _, at := range stores {
		if at > 0 {
			dst = append(dst, KeyRef{at, r.Keys[1].Access})
		}
	}
	return dst, len(args) > 1
}

func keysOfSortRO(_ *Spec, dst []KeyRef, args [][]byte) ([]KeyRef, bool) {
	return append(dst, KeyRef{1, Reads | GetsData}), len(args) > 1
}

// keysOfReadGroup finds the keys of XREADGROUP, whose group or consumer may be named "streams".
func keysOfReadGroup(r *Spec, dst []KeyRef, args [][]byte) ([]KeyRef, bool) {
	spec, i := r.Keys[0], 1
	for ; i < len(args) && !Equal(args[i], "streams"); i++ {
		if Equal(args[i], "group") {
			i += 2
		}
	}
	spec.At = max(spec.At, i)
	return spec.appendKeys(dst, args)
}

// keysOfMigrate finds the keys of MIGRATE. If the key argument is empty, the keys follow the keyword KEYS.
func keysOfMigrate(r *Spec, dst []KeyRef, args [][]byte) ([]KeyRef, bool) {
	access := r.Keys[0].Access
	if len(args) > 3 && len(args[3]) > 0 {
		return append(dst, KeyRef{3, access}), true
	}
	for i := 6; i < len(args); i++ {
		switch {
		case Equal(args[i], "auth"):
			i++
		case Equal(args[i], "auth2"):
			i += 2
		case Equal(args[i], "keys"):
			for i++; i < len(args); i++ {
				dst = append(dst, KeyRef{i, access})
			}
		}
	}
	return dst, true
}
