package infoschema

import "strings"

// statementStates maps a statement's first word to the state that SHOW PROCESSLIST shows while the statement is not
// waiting.
var statementStates = map[string]string{"select": "Sending data", "insert": "update", "replace": "update", "update": "Updating", "delete": "updating"}

// ProcessState returns the SHOW PROCESSLIST state of a running statement; it may be empty.
func ProcessState(text string) string {
	end := strings.IndexAny(text, " \t\r\n(")
	return statementStates[strings.ToLower(text[:max(end, 0)])]
}
