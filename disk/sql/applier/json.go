package applier

import (
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// completeDocuments replaces the lists of JSON changes in the after image by the documents that they make of a row.
func (w *rowWriter) completeDocuments(old [][]byte) (err error) {
	for _, i := range w.partial {
		if i >= w.shared {
			break
		}
		if w.after[i], err = applyDiffs(old[i], w.after[i]); err != nil {
			return err
		}
		if w.after[i] == nil {
			return errno.New(errno.CouldNotApplyJSONDiff, w.table.Name, w.table.Columns[i].Name)
		}
	}
	return nil
}

// applyDiffs returns nil if a change does not fit the document.
func applyDiffs(stored, diffs []byte) ([]byte, error) {
	document, err := jsondoc.Open(stored)
	if stored == nil || err != nil {
		return nil, nil
	}
	for len(diffs) > 0 {
		var diff binlog.JSONDiff
		diff, diffs, err = binlog.CutJSONDiff(diffs)
		path, badPath := jsondoc.ParsePath(diff.Path)
		value, badValue := jsondoc.Open(diff.Value)
		if err != nil || badPath != nil || badValue != nil || len(path) == 0 || path.HasWildcard() || len(path)+value.Depth() > jsondoc.DepthMax+1 {
			return nil, errno.New(errno.SlaveCorruptEvent)
		}
		path = path.WithoutWrapping()
		parent, hasParent := document.Lookup(path[:len(path)-1])
		_, exists := document.Lookup(path)
		switch inserts := diff.Operation == binlog.JSONInsert && hasParent; {
		case diff.Operation == binlog.JSONReplace && exists:
			document = document.Set(path, value, false, true)
		case diff.Operation == binlog.JSONRemove && exists:
			document = document.Remove(path)
		case inserts && parent.Kind() == jsondoc.Array && path.EndsInCell():
			document = document.Insert(path, value)
		case inserts && parent.Kind() == jsondoc.Object && !path.EndsInCell() && !exists:
			document = document.Set(path, value, true, false)
		default:
			return nil, nil
		}
	}
	return document.AppendBinary(nil), nil
}

// appendDocumentKey appends bytes that are the same for equal documents. Their stored forms may differ, because MySQL 8
// leaves gaps when it changes a document in place.
func appendDocumentKey(dst, stored []byte) []byte {
	document, err := jsondoc.Open(stored)
	if err != nil {
		return append(dst, stored...)
	}
	return append(document.AppendText(dst), 0)
}
