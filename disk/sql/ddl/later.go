package ddl

import (
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// LaterFeatureWarning returns the warning for a definition that MySQL 5.5 cannot open, or nil.
func LaterFeatureWarning(t *disk.Table) *errno.Error {
	features := frm.LaterFeatures(t)
	if len(features) == 0 {
		return nil
	}
	needed := "MySQL 5.7"
	if frm.NeedsOwnFormat(t) {
		needed = "panda"
	}
	const listedMax = 3
	if len(features) > listedMax {
		features = append(features[:listedMax], "and more")
	}
	return &errno.Error{Code: errno.UnknownError, State: errno.State(errno.UnknownError),
		Text: "MySQL 5.5 cannot open table '" + t.Name + "', which needs " + needed + ": " + strings.Join(features, "; ")}
}
