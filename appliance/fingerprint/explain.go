package fingerprint

import "strings"

// exampleMax bounds the statement that is kept for EXPLAIN.
const exampleMax = 4 << 10

// explainable returns a SELECT that finds rows in the same way as the statement, or "". MySQL 5.5 explains only SELECT,
// so an UPDATE or DELETE is rewritten. The result is only a sample: the same statement with other literals may get a
// different plan.
func (s *Statement) explainable() string {
	if len(s.Text) > exampleMax {
		return ""
	}
	text, verb, depth := string(s.Text), "", 0
	tables, set, where := -1, -1, -1
	for i := 0; i < len(text); {
		k, end := s.token(i)
		token := strings.ToUpper(text[i:end])
		switch {
		case k == blank:
		case token == ";":
			if rest := strings.Trim(text[i:], "; \t\r\n"); rest != "" {
				return "" // several statements
			}
			text = text[:i]
		case token == "(":
			depth++
		case token == ")":
			depth--
		case verb == "":
			if verb = token; verb == "UPDATE" {
				tables = end
			}
		case depth > 0 || where >= 0:
		case verb == "WITH" && token == "SELECT":
			verb = token
		case verb == "UPDATE" && set < 0 && (token == "LOW_PRIORITY" || token == "IGNORE"):
			tables = end
		case verb == "UPDATE" && token == "SET" && set < 0:
			set = i
		case verb == "DELETE" && (token == "FROM" && tables < 0 || token == "USING" && !strings.HasPrefix(strings.TrimSpace(text[end:]), "(")):
			tables = end
		case token == "WHERE" || token == "ORDER" || token == "LIMIT":
			where = i
		}
		i = end
	}
	if where < 0 {
		where = len(text)
	}
	switch {
	case verb == "SELECT", verb == "TABLE":
		return text
	case verb == "UPDATE" && set > 0:
		return "SELECT * FROM" + text[tables:set] + " " + text[where:]
	case verb == "DELETE" && tables > 0:
		return "SELECT * FROM" + text[tables:]
	}
	return ""
}
