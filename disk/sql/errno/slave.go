package errno

import "maps"

// Codes of MySQL 8.4 for a slave.
const (
	PositionWithAutoPosition Code = 1776
	AutoPositionWithoutGTIDs Code = 1777
	CouldNotApplyJSONDiff    Code = 3648
)

func init() {
	maps.Copy(laterMessages, map[Code]struct{ state, text string }{
		PositionWithAutoPosition: {"HY000", "A log file or position cannot be given while SOURCE_AUTO_POSITION is on"},
		AutoPositionWithoutGTIDs: {"HY000", "SOURCE_AUTO_POSITION cannot be used while gtid_mode is OFF"},
		CouldNotApplyJSONDiff:    {"HY000", "A partial JSON update does not fit the document in table %s, column %s"},
	})
}
