package cli

import (
	"regexp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
)

type exportView struct {
	name datadir.Name
	*frm.View
}

// sortViews puts each view after the views that it references. Views that reference objects outside the export come
// last, because a server that lacks those objects rejects the views, and the loading client then stops.
func sortViews(views []exportView, written []datadir.Name) []exportView {
	there := map[string]bool{}
	for _, n := range written {
		there[strings.ToLower(n.String())] = true
	}
	var sure, unsure []exportView
	for _, v := range behindEachOther(views) {
		if asksOther(v, there) || slices.ContainsFunc(unsure, func(u exportView) bool { return v.Uses(u.name.Schema, u.name.Table) }) {
			unsure = append(unsure, v)
		} else {
			sure = append(sure, v)
		}
	}
	return append(sure, unsure...)
}

func behindEachOther(views []exportView) (sorted []exportView) {
	for len(views) > 0 {
		var later []exportView
		for i, v := range views {
			waits := false
			for j, other := range views {
				waits = waits || i != j && v.Uses(other.name.Schema, other.name.Table)
			}
			if waits {
				later = append(later, v)
			} else {
				sorted = append(sorted, v)
			}
		}
		if len(later) == len(views) {
			return append(sorted, views...) // circular references, which no server can run
		}
		views = later
	}
	return sorted
}

// askedTable matches a table reference in a view's query.
var askedTable = regexp.MustCompile("(?:from|join) \\(*`((?:[^`]|``)+)`\\.`((?:[^`]|``)+)`")

func asksOther(v exportView, there map[string]bool) bool {
	for _, m := range askedTable.FindAllStringSubmatch(v.Text(), -1) {
		asked := datadir.Name{Schema: strings.ReplaceAll(m[1], "``", "`"), Table: strings.ReplaceAll(m[2], "``", "`")}
		if !there[strings.ToLower(asked.String())] && !slices.Contains(ownSchemas, strings.ToLower(asked.Schema)) {
			return true
		}
	}
	return false
}
