package parser

import (
	"regexp"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
)

// variableHint matches the two optimizer hints that do more than choose a plan. It matches only the name of a malformed
// SET_VAR.
var variableHint = regexp.MustCompile(`(?i)\bmax_execution_time\s*\(\s*(\d+)\s*\)|` +
	`\bset_var\s*\((?:\s*(\w+)\s*=\s*('[^']*'|"[^"]*"|[\w.]+)\s*\))?`)

var resourceGroupHint = regexp.MustCompile(`(?i)\bresource_group\s*\(`)

// takeHints stores the hints after an offset. If `into` is nil, SET_VAR is refused, and the time limit does not apply.
func (p *parser) takeHints(from int, into *[]ast.VariableHint) {
	if !p.personality.HasNewerVariables() {
		return
	}
	const hintsMax = 256
	for _, comment := range p.TakeHints(from) {
		p.refuseClause(resourceGroupHint.MatchString(comment.Text), "RESOURCE_GROUP")
		for _, m := range variableHint.FindAllStringSubmatch(comment.Text, hintsMax+1) {
			h := ast.VariableHint{Name: "max_execution_time", Value: m[1]}
			if m[1] == "" {
				p.refuseClause(into == nil, "SET_VAR in this kind of statement")
				p.refuseClause(m[2] == "", "this form of SET_VAR")
				h.Name, h.Value = strings.ToLower(m[2]), strings.Trim(m[3], `'"`)
				h.Quoted = h.Value != m[3]
			} else if comment.At < p.firstSelect[0] || comment.At > p.firstSelect[1] { // as in MySQL, it does not apply elsewhere
				continue
			}
			if into != nil {
				p.refuseClause(len(*into) == hintsMax, "so many SET_VAR hints")
				*into = append(*into, h)
			}
		}
	}
}
