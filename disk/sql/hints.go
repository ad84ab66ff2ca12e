package sql

import (
	"bytes"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// Optimizer hints are comments to the parser. Only two of them do more than choose a plan.
var (
	// hintComment matches the hints after a statement's first keyword. Other comments may precede the statement.
	hintComment   = regexp.MustCompile(`(?i)^(?:[\s(]|/\*[^*]*\*/)*(?:select|insert|replace|update|delete)\s*/\*\+([^*]*)`)
	timeLimitHint = regexp.MustCompile(`(?i)\bmax_execution_time\s*[(=]\s*(\d+)\s*\)`) // also within SET_VAR
	setVarHint    = regexp.MustCompile(`(?i)\bset_var\s*\(\s*(\w+)`)
)

// acceptedSetVars have an effect in this server, but SET_VAR may name them. The last two change no result.
var acceptedSetVars = []string{"max_execution_time", "max_heap_table_size", "sort_buffer_size"}

// readHints returns the milliseconds of a statement's MAX_EXECUTION_TIME hint, or 0. It refuses a SET_VAR that could
// change the result.
func readHints(text []byte) (milliseconds uint64, err error) {
	if !bytes.Contains(text, []byte("/*+")) {
		return 0, nil
	}
	comment := hintComment.FindSubmatch(text)
	if comment == nil {
		return 0, nil
	}
	for _, hint := range setVarHint.FindAllSubmatch(comment[1], -1) {
		if name := strings.ToLower(string(hint[1])); variables.HasEffect(name) && !slices.Contains(acceptedSetVars, name) {
			return 0, errno.New(errno.NotSupportedYet, "the hint SET_VAR for "+name)
		}
	}
	if hint := timeLimitHint.FindSubmatch(comment[1]); hint != nil {
		milliseconds, _ = strconv.ParseUint(string(hint[1]), 10, 32) // too large a number gives the maximum
	}
	return milliseconds, nil
}
