package innodb

import "github.com/pandabeardb/panda/disk"

var (
	_ disk.CompressibleTable = (*openTable)(nil)
	_ disk.IndexSizer        = (*openTable)(nil)
)
