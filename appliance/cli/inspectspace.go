package cli

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/innodb"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// pageLetters maps each page type to its letter in the map of a tablespace.
var pageLetters = map[page.Type]byte{
	page.TypeAllocated: '.', page.TypeUndo: 'u', page.TypeInode: 'n', page.TypeBufferFree: 'f', page.TypeBitmap: 'b', page.TypeSystem: 's',
	page.TypeTrxSystem: 't', page.TypeSpace: 'h', page.TypeExtents: 'e', page.TypeBlob: 'L', page.TypeZBlob: 'Z', page.TypeZBlobNext: 'z', page.TypeIndex: 'I',
}

const pagesOfLine = 64 // an extent

var sharedFile = regexp.MustCompile(`(?i)^ibdata\d+$`)

// indexLevel is one level of an index.
type indexLevel struct {
	Type    string `json:"type"`
	Index   uint64 `json:"index"`
	Name    string `json:"name,omitempty"`
	Level   int    `json:"level"`
	Pages   int64  `json:"pages"`
	Records int64  `json:"records"`
	Fill    int64  `json:"fill_percent"`
	used    int64
}

// inspectSpace shows a tablespace, or one of its pages.
func inspectSpace(f *mysqlFile, l *damageLister) error {
	folder, err := datadir.Folder(f.folder)
	if err != nil {
		return err
	}
	var names []string
	if sharedFile.MatchString(f.name) {
		if names, err = innodb.SystemFiles(folder); err != nil {
			return err
		}
	}
	if len(names) == 0 { // ibdata1 may also be missing or truncated; opening it reports that
		names = []string{f.name}
	}
	in, err := innodb.Inspect(folder, names, f.table)
	if err != nil {
		return err
	}
	defer in.Close()
	if in.Pages() == 0 {
		return fmt.Errorf("%s is not an InnoDB file: it is smaller than one page", f.name)
	}
	if f.place >= 0 {
		return inspectPage(f, in, l)
	}
	l.print(map[string]any{"type": "space", "space": in.Space(), "pages": in.Pages(), "page_bytes": in.PageBytes()},
		"space %d: %d pages of %d bytes", in.Space(), in.Pages(), in.PageBytes())
	if in.Space() == 0 {
		err = in.Tables(func(name string, space uint32, indexes []string) {
			l.print(map[string]any{"type": "table", "name": name, "space": space, "indexes": indexes}, "table %s: space %d, %v", name, space, indexes)
		})
		if err != nil {
			l.damaged(err)
		}
	}
	return inspectPages(in, l)
}

// inspectPages reads all pages, and prints their map, the indexes and any damage.
func inspectPages(in *innodb.Inspector, l *damageLister) error {
	levels := map[[2]uint64]*indexLevel{}
	var (
		data   []byte
		wrong  []error
		line   []byte
		before string
		alike  int
	)
	end := func(first uint32) {
		if text := string(line); text != before {
			if alike > 0 {
				l.print(nil, "  … %d similar lines", alike)
			}
			l.print(map[string]any{"type": "map", "page": first, "kinds": text}, "%8d  %s", first, text)
			before, alike = text, 0
		} else {
			alike++
		}
		line = line[:0]
	}
	if l.lines == nil {
		l.print(nil, "pages: h header, b change buffer bitmap, n inodes, e extents, I index, L Z z long values, u undo, s t system, d doublewrite, . unused, ? other, X damaged")
	}
	for no := range in.Pages() {
		var err error
		data, err = in.Read(no, data)
		letter := byte('X')
		if in.IsDoublewrite(no) {
			letter = 'd'
		} else if err == nil {
			letter = cmp.Or(pageLetters[page.TypeOf(data)], '?')
			if page.TypeOf(data) == page.TypeIndex {
				countIndex(in, levels, data)
			}
		} else {
			wrong = append(wrong, err)
		}
		if line = append(line, letter); len(line) == pagesOfLine || no == in.Pages()-1 {
			end(no / pagesOfLine * pagesOfLine)
		}
	}
	if alike > 0 {
		l.print(nil, "  … %d similar lines", alike)
	}
	sorted := make([]*indexLevel, 0, len(levels))
	for _, x := range levels {
		sorted = append(sorted, x)
	}
	slices.SortFunc(sorted, func(a, b *indexLevel) int {
		return cmp.Or(cmp.Compare(a.Index, b.Index), cmp.Compare(b.Level, a.Level))
	})
	for _, x := range sorted {
		x.Fill = 100 * x.used / (x.Pages * page.Size)
		l.print(x, "index %d %s: level %d, %d pages, %d records, %d %% full", x.Index, x.Name, x.Level, x.Pages, x.Records, x.Fill)
	}
	for _, err := range wrong {
		l.damaged(err)
	}
	return nil
}

func countIndex(in *innodb.Inspector, levels map[[2]uint64]*indexLevel, data []byte) {
	h := page.ParseIndex(data)
	key := [2]uint64{h.ID, uint64(h.Level)}
	x := levels[key]
	if x == nil {
		x = &indexLevel{Type: "index", Index: h.ID, Name: in.IndexName(h.ID), Level: h.Level}
		levels[key] = x
	}
	x.Pages++
	x.Records += int64(h.Records)
	x.used += int64(h.HeapTop - h.Garbage + 2*h.Slots)
}

// inspectPage shows a page's bytes.
func inspectPage(f *mysqlFile, in *innodb.Inspector, l *damageLister) error {
	if f.place >= int64(in.Pages()) {
		return fmt.Errorf("%s has %d pages, numbered from 0", f.name, in.Pages())
	}
	data, err := in.Read(uint32(f.place), nil)
	if err != nil {
		l.damaged(err)
	}
	if data == nil {
		return errors.New("the page cannot be read")
	}
	at := 0
	for _, n := range in.Notes(data) {
		if n.At < at || n.At+n.Size > len(data) { // already covered by the previous field, or damaged
			l.hex(int64(n.At), nil, n.Text)
			continue
		}
		if n.At > at {
			l.hex(int64(at), data[at:n.At], "")
		}
		l.hex(int64(n.At), data[n.At:n.At+n.Size], n.Text)
		at = n.At + n.Size
	}
	if at < len(data) {
		l.hex(int64(at), data[at:], "")
	}
	return nil
}
