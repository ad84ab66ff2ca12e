package manual

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/pandabeardb/panda/internal/testenv"
)

var (
	link        = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	codeSpan    = regexp.MustCompile("`[^`\n]*`")
	heading     = regexp.MustCompile(`(?m)^#+ (.*)$`)
	notInAnchor = regexp.MustCompile(`[^\pL\pN _-]`)
	// mention matches a page's name in a program's messages and comments.
	mention = regexp.MustCompile(`\bdocs/[a-z0-9/-]+\.md(#[a-z0-9_-]+)?`)
)

// anchors returns the anchors that GitHub gives to a page's headings.
func anchors(text string) (names []string) {
	_, prose := splitMarkdown(text)
	seen := map[string]int{}
	for _, h := range heading.FindAllStringSubmatch(prose, -1) {
		name := notInAnchor.ReplaceAllString(strings.ToLower(link.ReplaceAllString(h[1], "")), "")
		name = strings.ReplaceAll(name, " ", "-")
		if seen[name]++; seen[name] > 1 {
			name = fmt.Sprintf("%s-%d", name, seen[name]-1)
		}
		names = append(names, name)
	}
	return names
}

// targets returns the pages and files that a file refers to, as paths from the top of the tree.
func targets(name, text string) (found []string) {
	if path.Ext(name) != ".md" {
		if !strings.Contains(text, "docs/") {
			return nil
		}
		return mention.FindAllString(text, -1)
	}
	_, prose := splitMarkdown(text)
	for _, m := range link.FindAllStringSubmatch(codeSpan.ReplaceAllString(prose, ""), -1) {
		if strings.HasPrefix(m[1], "#") {
			found = append(found, name+m[1])
		} else if !strings.Contains(m[1], ":") {
			found = append(found, path.Join(path.Dir(name), m[1]))
		}
	}
	return found
}

func brokenLinks(tree fs.FS) (broken []string, err error) {
	headings := map[string][]string{}
	err = fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && slices.Contains([]string{".git", ".cache", "bin", "testdata"}, entry.Name()) {
			return fs.SkipDir
		}
		if !slices.Contains([]string{".md", ".go", ".js", ".yml", ".service"}, path.Ext(name)) || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		text, err := fs.ReadFile(tree, name)
		for _, target := range targets(name, string(text)) {
			file, anchor, _ := strings.Cut(target, "#")
			if anchor != "" && headings[file] == nil {
				content, _ := fs.ReadFile(tree, file)
				headings[file] = anchors(string(content))
			}
			if _, err := fs.Stat(tree, file); err != nil || anchor != "" && !slices.Contains(headings[file], anchor) {
				broken = append(broken, name+": "+target)
			}
		}
		return err
	})
	return broken, err
}

func TestLinks(t *testing.T) {
	broken, err := brokenLinks(os.DirFS(testenv.Root(t)))
	if err != nil || len(broken) > 0 {
		t.Errorf("broken links (error: %v):\n%s", err, strings.Join(broken, "\n"))
	}
}

func TestBrokenLinksAreFound(t *testing.T) {
	broken, err := brokenLinks(fstest.MapFS{
		"docs/a.md": {Data: []byte("# The `a` page, again\n```sh\n# comment\n```\n[1](#the-a-page-again) [2](#comment) [3](../b.go) [4](c.md) `[5](d)`\n")},
		"b.go":      {Data: []byte("// See docs/a.md and docs/a.md#gone.\n")},
	})
	if want := []string{"b.go: docs/a.md#gone", "docs/a.md: docs/a.md#comment", "docs/a.md: docs/c.md"}; err != nil || !slices.Equal(broken, want) {
		t.Errorf("got %q and %v, want %q", broken, err, want)
	}
}
