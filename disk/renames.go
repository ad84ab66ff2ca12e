package disk

import "strings"

// Renames lists pairs of old and new column names.
type Renames [][2]string

// Add records a new name, unless it is the old one.
func (r *Renames) Add(old, now string) {
	if !strings.EqualFold(old, now) {
		*r = append(*r, [2]string{old, now})
	}
}

// NewName returns the name that a column has afterwards.
func (r Renames) NewName(old string) string {
	for _, pair := range r {
		if strings.EqualFold(pair[0], old) {
			return pair[1]
		}
	}
	return old
}
