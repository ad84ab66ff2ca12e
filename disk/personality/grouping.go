package personality

// KnowsFunctionalDependence reports whether ONLY_FULL_GROUP_BY allows the columns that depend on the grouped ones. It
// then also checks ORDER BY, HAVING and DISTINCT.
func (p Personality) KnowsFunctionalDependence() bool { return p == MySQL84 }

// DropsSubqueryGrouping reports whether the subquery of IN, ANY, ALL or EXISTS ignores a GROUP BY without aggregates.
func (p Personality) DropsSubqueryGrouping() bool { return p == MySQL84 }

// AssignsInIndexedGroups reports whether a select list's assignments follow the order of the groups whenever an index
// could provide it, whichever plan is chosen.
func (p Personality) AssignsInIndexedGroups() bool { return p == MySQL84 }

// SubstitutesRollupKeys reports whether every occurrence of a key is NULL in the summary rows of ROLLUP. ORDER BY can
// then sort those rows.
func (p Personality) SubstitutesRollupKeys() bool { return p == MySQL84 }
