package frm

import (
	"fmt"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// ShortKeyPartBytesMax is the longest part of an InnoDB key without innodb_large_prefix.
const ShortKeyPartBytesMax = 767

// LaterFeatures lists the features of later MySQL versions that a table uses, one phrase for each column or key. MySQL
// 5.5 can open the table only if the list is empty; for long keys, 5.5.14 with innodb_large_prefix is enough.
func LaterFeatures(t *disk.Table) (features []string) {
	if NeedsOwnFormat(t) {
		features = append(features, "its definition has features of MySQL 8, in a format that only panda reads")
	}
	automatic := false
	for i := range t.Columns {
		c := &t.Columns[i]
		name, now := QuoteIdentifier(c.Name), c.DefaultsToNow() || c.UpdatesToNow()
		switch {
		case c.Type.IsFractional() || c.Type == disk.TypeJSON:
			features = append(features, fmt.Sprintf("column %s is %s", name, strings.ToUpper(string(AppendType(nil, c)))))
		case now && c.Type == disk.TypeDateTime:
			features = append(features, fmt.Sprintf("column %s is a DATETIME with CURRENT_TIMESTAMP", name))
		case now && automatic:
			features = append(features, fmt.Sprintf("column %s is a second TIMESTAMP with CURRENT_TIMESTAMP", name))
		case c.Collation == collation.Unicode520:
			features = append(features, fmt.Sprintf("column %s has the collation utf8mb4_unicode_520_ci", name))
		}
		automatic = automatic || now && c.Type == disk.TypeTimestamp
	}
	if t.Collation == collation.Unicode520 {
		features = append(features, "the default collation is utf8mb4_unicode_520_ci")
	}
	for i := range t.Indexes {
		if strings.EqualFold(string(t.Indexes[i].Parser), "ngram") {
			features = append(features, fmt.Sprintf("key %s has the parser ngram", QuoteIdentifier(t.Indexes[i].Name)))
		}
		for _, p := range t.Indexes[i].Parts {
			if p.Length > ShortKeyPartBytesMax && t.Transactional() {
				features = append(features, fmt.Sprintf("key %s has a part of %d bytes", QuoteIdentifier(t.Indexes[i].Name), p.Length))
				break
			}
		}
	}
	return features
}
