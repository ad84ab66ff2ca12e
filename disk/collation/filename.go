package collation

import (
	"regexp"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"vitess.io/vitess/go/mysql/collations/charset"
)

// FileName encodes the name of a database or table for the file system.
func FileName(name string) string {
	if len(name) <= len("com1") && kept.MatchString(name) {
		return name + keptMark
	}
	if !strings.ContainsFunc(name, isMarked) {
		return name
	}
	var b strings.Builder
	for _, r := range name {
		file := charset.TablenameToFilename(string(r))
		if len(file) == 3 && (unicode.IsUpper(r) || unicode.ToLower(r) != r) {
			file = capital(file)
		}
		b.WriteString(file)
	}
	return b.String()
}

// isMarked reports whether a character is escaped in file names.
func isMarked(r rune) bool {
	return r != '_' && (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z')
}

// kept matches the names that Windows reserves. MySQL escapes them on all systems.
var kept = regexp.MustCompile(`^(?i:con|prn|aux|nul|(?:com|lpt)[1-9])$`)

const keptMark = "@@@"

// capital derives the escape code of an upper-case letter from that of the lower-case one, by capitalizing the code's
// first letter.
func capital(code string) string {
	for i := range code {
		if 'a' <= code[i] && code[i] <= 'z' {
			return code[:i] + strings.ToUpper(code[i:i+1]) + code[i+1:]
		}
	}
	return code
}

// TableName decodes a file name; it is the inverse of FileName. A name from before MySQL 5.1 is returned unchanged.
func TableName(file string) string {
	file = strings.TrimSuffix(file, keptMark)
	if !strings.Contains(file, "@") {
		return file
	}
	var b strings.Builder
	for i := 0; i < len(file); {
		if file[i] != '@' {
			b.WriteByte(file[i])
			i++
			continue
		}
		if i+5 <= len(file) {
			if r, err := strconv.ParseUint(file[i+1:i+5], 16, 16); err == nil {
				b.WriteRune(rune(r))
				i += 5
				continue
			}
		}
		if i+3 <= len(file) {
			if r, ok := shortNames()[file[i:i+3]]; ok {
				b.WriteRune(r)
				i += 3
				continue
			}
		}
		b.WriteByte('@')
		i++
	}
	return b.String()
}

// shortNames maps the two-character escape codes that follow an @ to their letters.
var shortNames = sync.OnceValue(func() map[string]rune {
	names := map[string]rune{}
	for r := rune(0x80); r < 0x10000; r++ {
		if name := FileName(string(r)); len(name) == 3 && name[0] == '@' {
			names[name] = r
		}
	}
	return names
})
