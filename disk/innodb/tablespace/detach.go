package tablespace

import (
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/redo"
)

// A Detached is a changed page on its way from one Writer to another. It pins no page of the buffer pool.
type Detached struct {
	at   PageID
	copy *PageCopy // nil once it is attached
}

// ID names the page.
func (d Detached) ID() PageID { return d.at }

// IsLast reports whether the page has no right sibling. It must not be attached yet.
func (d Detached) IsLast() bool { return page.Next(d.copy.Data) == page.None }

// Detach moves the pages of a Writer with PatchesOnly to a list. The function `log` encodes their PageCopy.Redo.
func (w *Writer) Detach(list []Detached, log func(*redo.Group, PageID, *PageCopy)) []Detached {
	for at, d := range w.Copies {
		log(&d.Redo, at, d)
		d.unpin()
		list = append(list, Detached{at, d})
	}
	clear(w.Copies)
	return list
}

// Attach takes over all pages of a list. It takes none, and returns false, if the Writer or a commit has changed one of
// them since it was read, or if the pool has lost one.
func (w *Writer) Attach(list []Detached) bool {
	for i, d := range list {
		if w.Copies[d.at] == nil {
			d.copy.Before = d.at.Space.GetCached(d.at.No)
		}
		if p := d.copy.Before; p == nil || page.LSN(p.Data) != page.LSN(d.copy.Data) {
			for _, d := range list[:i+1] {
				d.copy.unpin()
			}
			return false
		}
	}
	for i, d := range list {
		d.copy.Rebase(d.copy.Before.Data)
		w.Copies[d.at], list[i].copy = d.copy, nil
	}
	return true
}

// DropDetached discards the pages that no Writer has taken over.
func DropDetached(list []Detached) {
	for _, d := range list {
		if d.copy != nil {
			d.copy.recycle()
		}
	}
	clear(list)
}
