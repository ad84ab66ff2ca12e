package manual

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var directive = regexp.MustCompile(`(?m)^(block|skip) '([^']+)'(?: '([^']+)')?`)

// checkScript returns an error unless the script names each of the page's blocks, in order.
func checkScript(p page, script string) error {
	named := directive.FindAllStringSubmatch(script, -1)
	for i, b := range p.blocks {
		switch {
		case i == len(named):
			return fmt.Errorf("%s:%d: the block is neither run nor skipped", p.path, b.line)
		case !strings.Contains(b.text, named[i][2]):
			return fmt.Errorf("%s:%d: the block does not contain %q, which the script names next", p.path, b.line, named[i][2])
		case named[i][1] == "skip" && named[i][3] == "":
			return fmt.Errorf("%s:%d: the block is skipped without a reason", p.path, b.line)
		}
	}
	if len(named) > len(p.blocks) {
		return fmt.Errorf("%s has no block left for %q", p.path, named[len(p.blocks)][2])
	}
	return nil
}

func TestEveryBlockIsRunOrSkipped(t *testing.T) {
	scripts, _ := filepath.Glob("testdata/pages/*")
	for _, p := range readPages(t) {
		script := ""
		if p.hasScript() {
			script = readFile(t, p.scriptPath())
			scripts = slices.DeleteFunc(scripts, func(s string) bool { return s == p.scriptPath() })
		}
		if err := checkScript(p, script); err != nil {
			t.Errorf("%v; see %s and doc.go", err, p.scriptPath())
		}
	}
	if len(scripts) > 0 {
		t.Errorf("scripts without a page: %v", scripts)
	}
}

func TestCheckScript(t *testing.T) {
	p := parsePage("docs/a.md", "```sh\none\n```\n```text\noutput\n```\n1. Then:\n   ```sql\n   two\n   ```\n")
	for script, want := range map[string]string{
		"block 'one'\nrun\nskip 'two' 'a reason'\n": "<nil>",
		"block 'one'\n":                           "a.md:8: the block is neither run nor skipped",
		"block 'two'\nblock 'one'\n":              "a.md:1: the block does not contain",
		"block 'one'\nskip 'two'\n":               "without a reason",
		"block 'one'\nblock 'two'\nblock 'three'": "no block left",
	} {
		if got := fmt.Sprint(checkScript(p, script)); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", script, got, want)
		}
	}
}
