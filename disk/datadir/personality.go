package datadir

import "github.com/pandabeardb/panda/disk/personality"

// Personality returns the MySQL release that the directory behaves like.
func (d *Dir) Personality() personality.Personality { return d.o.Personality }
