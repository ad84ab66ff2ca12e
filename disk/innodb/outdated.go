package innodb

import (
	"slices"

	"github.com/pandabeardb/panda/disk/dio"
)

// FindReplacedFile returns the name of a file that has replaced one of the absent tablespaces, or "". Such a file may
// be an old copy from before an ALTER TABLE.
func (e *Engine) FindReplacedFile(absent []uint32) string {
	e.mu.Lock()
	defer e.mu.Unlock()
	for path, entry := range e.tables {
		if _, found := slices.BinarySearch(absent, entry.space); !found {
			continue
		}
		if f, err := e.disk.Open(path+".ibd", dio.ReadOnly); err == nil {
			f.Close()
			return path + ".ibd"
		}
	}
	return ""
}
