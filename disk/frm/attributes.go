package frm

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// appendCollation appends a column's character set and collation, as far as the table does not imply them.
func (f Format) appendCollation(dst []byte, t *disk.Table, c *disk.Column) []byte {
	info, _ := collation.Lookup(c.Collation)
	if c.Collation != t.Collation || c.ExplicitCollation {
		dst = append(append(dst, " CHARACTER SET "...), f.ShownCharset(info.Charset)...)
	}
	if !f.isDefault(info) || c.ExplicitCollation || c.Collation == collation.Unicode900 && c.Collation != t.Collation {
		dst = append(append(dst, " COLLATE "...), f.ShownCharset(info.Name)...)
	}
	return dst
}

func (f Format) isDefault(info *collation.Info) bool {
	if f.ShowsDictionaryDefinitions() {
		return info.ID == collation.DefaultFor(f.Personality, info.Charset)
	}
	return info.Default
}

// CharsetOptions returns the table options that select a collation.
func (f Format) CharsetOptions(id uint16) string {
	info, ok := collation.Lookup(id)
	if !ok {
		return ""
	}
	text := " DEFAULT CHARSET=" + f.ShownCharset(info.Charset)
	if !f.isDefault(info) || id == collation.Unicode900 {
		text += " COLLATE=" + f.ShownCharset(info.Name)
	}
	return text
}

func appendGeneration(dst []byte, c *disk.Column) []byte {
	switch c.Generation {
	case disk.GeneratedVirtual:
		return fmt.Appendf(dst, " GENERATED ALWAYS AS (%s) VIRTUAL", c.Expression)
	case disk.GeneratedStored:
		return fmt.Appendf(dst, " GENERATED ALWAYS AS (%s) STORED", c.Expression)
	}
	return dst
}

// appendVersioned appends a clause in a versioned comment, unless this server would skip the comment.
func (f Format) appendVersioned(dst []byte, version int, clause string) []byte {
	if !f.ShowsDictionaryDefinitions() {
		return append(append(dst, ' '), clause...)
	}
	return fmt.Appendf(dst, " /*!%d %s */", version, clause)
}

// appendConstraints appends the foreign keys and the CHECK constraints.
func (f Format) appendConstraints(dst []byte, t *disk.Table, more *disk.Details) []byte {
	var keys []disk.ForeignKey
	if more != nil {
		keys = more.ForeignKeys
	}
	if f.ShowsDictionaryDefinitions() {
		keys = slices.SortedFunc(slices.Values(keys), func(a, b disk.ForeignKey) int {
			return strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name))
		})
	}
	for i := range keys {
		dst = appendForeignKey(append(dst, ",\n  "...), t, &keys[i])
	}
	for _, c := range t.ChecksByName() {
		dst = fmt.Appendf(dst, ",\n  CONSTRAINT %s CHECK (%s)", QuoteIdentifier(c.NameIn(t.Name)), c.Expression)
		if c.NotEnforced {
			dst = f.appendVersioned(dst, 80016, "NOT ENFORCED")
		}
	}
	return dst
}
