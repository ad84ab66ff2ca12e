package manual

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// A block is a fenced block of a page.
type block struct {
	line     int
	language string
	text     string
}

// A page is a Markdown file of the manual.
type page struct {
	name   string // of its script and its subtest
	path   string // from the top of the repository
	blocks []block
}

// splitMarkdown returns the fenced blocks of a text, and the text without them.
func splitMarkdown(text string) (blocks []block, prose string) {
	var rest strings.Builder
	var open *block
	indent, number := "", 0
	for line := range strings.Lines(text) {
		number++
		before, language, fence := strings.Cut(line, "```")
		fence = fence && strings.TrimSpace(before) == ""
		switch {
		case fence && open == nil:
			open, indent = &block{line: number, language: strings.TrimSpace(language)}, before
		case fence:
			blocks, open = append(blocks, *open), nil
		case open != nil:
			open.text += strings.TrimPrefix(line, indent)
		default:
			rest.WriteString(line)
		}
	}
	return blocks, rest.String()
}

func parsePage(path, text string) page {
	p := page{name: strings.TrimSuffix(filepath.Base(path), ".md"), path: path}
	switch path {
	case "README.md":
		p.name = "readme"
	case "docs/README.md":
		p.name = "index"
	}
	blocks, _ := splitMarkdown(text)
	for _, b := range blocks {
		if b.language != "text" && b.language != "json" {
			p.blocks = append(p.blocks, b)
		}
	}
	return p
}

func readPages(t *testing.T) (pages []page) {
	root := testenv.Root(t)
	docs, err := filepath.Glob(filepath.Join(root, "docs", "*.md"))
	if err != nil || len(docs) == 0 {
		t.Fatalf("no pages: %v", err)
	}
	for _, file := range append(docs, filepath.Join(root, "README.md")) {
		pages = append(pages, parsePage(strings.TrimPrefix(file, root+"/"), readFile(t, file)))
	}
	return pages
}

func (p page) scriptPath() string { return filepath.Join("testdata", "pages", p.name+".sh") }

func (p page) hasScript() bool {
	_, err := os.Stat(p.scriptPath())
	return err == nil
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
