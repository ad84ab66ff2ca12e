package frm

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/collation"
)

// viewParts matches a query's identifiers, and its string literals with their optional introducers.
var viewParts = regexp.MustCompile("(?s)`(?:[^`]|``)*`|(_[a-z0-9]+)?'((?:[^'\\\\]|\\\\.)*)'")

// The escapes of a view's string literals, in both directions.
var (
	viewQuoter   = strings.NewReplacer("\\", `\\`, "'", `\'`, "\n", `\n`, "\r", `\r`, "\x00", `\0`, "\x1a", `\Z`)
	viewUnquoter = strings.NewReplacer(`\\`, "\\", `\'`, "'", `\n`, "\n", `\r`, "\r", `\0`, "\x00", `\Z`, "\x1a")
)

// HexIntroduced rewrites the non-ASCII literals of a view that have an introducer in hexadecimal, so that a conversion of
// the statement to another character set keeps their bytes.
func HexIntroduced(create []byte) []byte {
	return viewParts.ReplaceAllFunc(create, func(part []byte) []byte {
		if part[0] != '_' || !bytes.ContainsFunc(part, func(r rune) bool { return r >= utf8.RuneSelf }) {
			return part
		}
		introducer, text, _ := strings.Cut(string(part[:len(part)-1]), "'")
		return fmt.Appendf(nil, "%s 0x%X", introducer, viewUnquoter.Replace(text))
	})
}

// Text returns the view's query in UTF-8. MySQL stores names in the client's character set and string literals in the
// connection's character set. If Query equals Body, as in the views that EncodeNames leaves alone, names are in UTF-8
// and literals in the client's character set. An introducer overrides the character set of a literal.
func (v *View) Text() string {
	client, connection := collation.DefaultOf(v.ClientCharset), collation.ByName(v.ConnectionCollation)
	if client == 0 || connection == 0 { // written by a server before 5.1
		return v.Query
	}
	if v.Query == v.Body {
		if client == collation.Binary || strings.HasPrefix(v.ClientCharset, "utf8") {
			return v.Query
		}
		client, connection = collation.DefaultOf("utf8"), client
	}
	names, texts := collation.CharsetOf(client), collation.CharsetOf(connection)
	var dst []byte
	at := 0
	for _, m := range viewParts.FindAllStringSubmatchIndex(v.Query, -1) {
		if m[4] < 0 {
			continue // a name
		}
		text := []byte(viewUnquoter.Replace(v.Query[m[4]:m[5]]))
		charset := texts
		if m[2] >= 0 {
			charset = collation.CharsetOf(collation.DefaultOf(v.Query[m[2]+1 : m[3]]))
		}
		dst, at = names.AppendUTF8(dst, []byte(v.Query[at:m[0]])), m[1]
		switch plain := charset.AppendUTF8(nil, text); {
		case bytes.Equal(plain, text) && utf8.Valid(text):
			dst = append(dst, v.Query[m[0]:m[1]]...)
		case m[2] < 0:
			dst = append(append(append(dst, '\''), viewQuoter.Replace(string(plain))...), '\'')
		default:
			dst = fmt.Appendf(dst, "%s 0x%X", v.Query[m[2]:m[3]], text)
		}
	}
	return string(names.AppendUTF8(dst, []byte(v.Query[at:])))
}

// EncodeNames converts the names in a new view's query from UTF-8 to the client's character set, in which MySQL reads
// them. It leaves the view alone if Text would then return another query, for example because that character set lacks
// a character.
func (v *View) EncodeNames() {
	client, encoded := collation.CharsetOf(collation.DefaultOf(v.ClientCharset)), *v
	encoded.Body = v.Text()
	encoded.Query = viewParts.ReplaceAllStringFunc(v.Query, func(part string) string {
		if part[0] != '`' {
			return part
		}
		var name []byte
		for _, r := range part {
			c := []byte{byte(r)}
			if r >= utf8.RuneSelf {
				c, _ = client.Encode(r)
			}
			name = append(name, c...)
		}
		return string(name)
	})
	if encoded.Query != v.Query && encoded.Text() == encoded.Body {
		*v = encoded
	}
}
