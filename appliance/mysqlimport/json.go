package mysqlimport

import (
	"bytes"
	"strconv"
	"strings"
)

// appendJSON appends an expression for the document with the given text. Parsing would turn a DECIMAL such as 1.50 into
// a DOUBLE, so a document that has one is built with functions.
func appendJSON(dst, document []byte) []byte {
	text, hasDecimal := string(document), false
	eachJSONToken(text, func(token string) { hasDecimal = hasDecimal || isDecimal(token) })
	if !hasDecimal {
		return appendString(append(dst, "_utf8mb4"...), document)
	}
	dst = append(dst, "CAST("...)
	at := 0
	eachJSONToken(text, func(token string) {
		switch at += len(token); {
		case jsonPunctuation[token] != "":
			dst = append(dst, jsonPunctuation[token]...)
		case isDecimal(token):
			dst = append(dst, token...)
		case bytes.HasPrefix(document[at:], []byte(":")):
			dst = append(dst, "JSON_UNQUOTE(_utf8mb4"+quoteString(token)+")"...)
		default:
			dst = append(dst, "CAST(_utf8mb4"+quoteString(token)+" AS JSON)"...)
		}
	})
	return append(dst, " AS JSON)"...)
}

var jsonPunctuation = map[string]string{"{": "JSON_OBJECT(", "[": "JSON_ARRAY(", "}": ")", "]": ")", ":": ",", ",": ",", " ": " "}

func eachJSONToken(text string, visit func(token string)) {
	for text != "" {
		end := len(text)
		if text[0] == '"' {
			end = min(closingQuote(text)+1, end)
		} else if i := strings.IndexAny(text, "{}[]:, "); i >= 0 {
			end = max(i, 1)
		}
		visit(text[:end])
		text = text[end:]
	}
}

// isDecimal reports whether a token is a number that neither an integer nor a DOUBLE prints as.
func isDecimal(token string) bool {
	if !isNumber([]byte(token[:1])) || !isNumber([]byte(token)) {
		return false
	}
	if !strings.Contains(token, ".") {
		_, notSigned := strconv.ParseInt(token, 10, 64)
		_, notUnsigned := strconv.ParseUint(token, 10, 64)
		return notSigned != nil && notUnsigned != nil
	}
	f, _ := strconv.ParseFloat(token, 64)
	return strconv.FormatFloat(f, 'f', -1, 64) != strings.TrimSuffix(token, ".0")
}
