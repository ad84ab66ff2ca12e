package xpath

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
)

// FuzzXPath runs any query on any document. The nodes must form a tree within the text and within the memory that
// callers reserve, and a query must leave the document as it was.
func FuzzXPath(f *testing.F) {
	const document = `<?xml v?><!DOCTYPE a><a k="1" l=m><!-- c --><b>x</b><b n='2'>y<c/></b><![CDATA[z]]></a>`
	for _, query := range []string{
		"/a/b[2]", "//b[@n = 2 or position() = last()]/c | /a/@k", "count(//*) * 2 mod 3 - sum(//@k)", "/a/b[$@v]/following-sibling::b/text()",
		"substring(concat(/a, 'bc'), 2, 1)", "//c/ancestor::*[not(contains(., 'x'))]/..", "round(string-length(/a/b) div 0)",
	} {
		f.Add([]byte(document), query)
	}
	f.Fuzz(func(t *testing.T, source []byte, query string) {
		q, queryErr := Compile(query)
		d, err := Parse(source)
		if err != nil {
			return
		}
		checkTree(t, d)
		if queryErr != nil {
			return
		}
		env := &Environment{
			Compare: strings.Compare, Contains: strings.Contains, Variables: make([]Variable, len(q.Variables)),
			Length:         func(text []byte) int { return len(text) },
			FirstCharacter: func(text []byte) []byte { return text[:1] },
			FormatNumber:   func(x float64) string { return fmt.Sprint(x) },
		}
		first, err := q.Extract(d, env)
		if err != nil {
			return
		}
		if updated, err := q.Update(d, nil, env); err != nil || len(updated) > len(source) {
			t.Fatalf("deleting a fragment gives %q, %v", updated, err)
		}
		if second, _ := q.Extract(d, env); !bytes.Equal(first, second) {
			t.Fatalf("%q, then %q", first, second)
		}
	})
}

func checkTree(t *testing.T, d *Document) {
	const nodeBytes = 48
	if marks := bytes.Count(d.text, []byte("<")) + bytes.Count(d.text, []byte("=")); (len(d.nodes)-2)*nodeBytes > marks*NodeBytes {
		t.Fatalf("%d nodes for %d marks", len(d.nodes), marks)
	}
	for i, n := range d.nodes {
		if n.start > n.end || n.end > n.tagEnd || n.tagEnd > len(d.text) || i > 0 && n.parent >= i || n.after > d.nodes[n.parent].after {
			t.Fatalf("node %d is %+v", i, n)
		}
	}
}
