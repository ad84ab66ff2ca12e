package tablecache

import (
	"hash/crc32"
	"sync"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/planner/statistics"
)

// A statisticsDirectory is a Directory that outlives the process.
type statisticsDirectory interface {
	ReadStatistics() ([]byte, error)
	WriteStatistics(data []byte) error
}

// keptStatistics holds the sampled statistics of a Cache's tables, and tracks the file that stores them.
type keptStatistics struct {
	statistics.Store
	saving sync.Mutex
	onDisk fileSummary
}

// A fileSummary tells whether a file's contents have changed. The zero value means no file.
type fileSummary struct {
	size     int
	checksum uint32
}

// summarize returns the fileSummary of a file. It must not use the same CRC polynomial as the file's own checksum,
// because every valid file would then give the same result.
func summarize(file []byte) fileSummary {
	return fileSummary{len(file), crc32.Checksum(file, crc32.MakeTable(crc32.Castagnoli))}
}

// loadStatistics reads the statistics file. If it is missing or unreadable, tables are sampled again on first use.
func (t *Cache) loadStatistics() {
	dir, ok := t.Dir.(statisticsDirectory)
	if !ok {
		return
	}
	if file, err := dir.ReadStatistics(); err == nil {
		t.statistics.onDisk = summarize(file)
		t.statistics.Load(file, func(path string) bool {
			_, err := t.Dir.Definition(datadir.Name{Path: path})
			return err == nil
		})
	}
}

// SaveStatistics writes the statistics file, unless it is up to date.
func (t *Cache) SaveStatistics() error {
	dir, ok := t.Dir.(statisticsDirectory)
	if !ok {
		return nil
	}
	s := &t.statistics
	s.saving.Lock()
	defer s.saving.Unlock()
	file := s.Encode()
	summary := summarize(file)
	if summary == s.onDisk {
		return nil
	}
	err := dir.WriteStatistics(file)
	if err == nil {
		s.onDisk = summary
	}
	return err
}
