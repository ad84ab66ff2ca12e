package sql

import (
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/tablecache"
)

// A personalityHolder is a directory that stores its personality.
type personalityHolder interface {
	Personality() personality.Personality
}

var _ personalityHolder = (*datadir.Dir)(nil)

// personalityOf returns the personality of a directory. One that cannot store it has the default.
func personalityOf(dir tablecache.Directory) (p personality.Personality) {
	if d, ok := dir.(personalityHolder); ok {
		p = d.Personality()
	}
	return p
}

// Personality returns the MySQL release that the server behaves like.
func (s *Server) Personality() personality.Personality { return s.variables.Personality() }
