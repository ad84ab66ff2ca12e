package memory

import (
	"errors"
	"fmt"

	"github.com/pandabeardb/panda/internal/varbin"
)

// layout describes how the values of the columns are stored.
func (m *Table) layout() (text []byte) {
	for _, c := range m.definition.Columns {
		text = fmt.Append(text, c.Type, c.Length, c.Collation, c.Nullable(), c.Unsigned(), ";")
	}
	return text
}

// Image serializes the rows in order, with the AUTO_INCREMENT counter and the table's size limit, so that another
// process can Load them.
func (m *Table) Image() []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	image := varbin.AppendUints(varbin.AppendBytes(nil, m.layout()), m.autoIncrement, m.limit)
	Deref(m.rows).AscendGreaterOrEqual(&record{}, func(r *record) bool {
		for _, v := range r.values {
			if image = varbin.AppendFlags(image, v != nil); v != nil {
				image = varbin.AppendBytes(image, v)
			}
		}
		return true
	})
	return image
}

// Load replaces the content of an unused table with an Image, and calls `loaded` with each row. A malformed
// image changes nothing.
func (m *Table) Load(image []byte, loaded func(values [][]byte) error) error {
	r := varbin.NewReader(image)
	if string(r.Bytes()) != string(m.layout()) {
		return errors.New("its columns have changed")
	}
	autoIncrement, limit, values := r.Uint(), r.Uint(), make([][]byte, len(m.definition.Columns))
	check := r
	for check.More() {
		readRow(&check, values)
	}
	if err := check.Err(); err != nil {
		return err
	}
	m.Truncate()
	m.autoIncrement, m.limit = autoIncrement, limit
	for r.More() {
		readRow(&r, values)
		m.Add(cloneAll(values))
		if err := loaded(values); err != nil {
			return err
		}
	}
	return nil
}

// readRow reads a row of an image. The values point into the image.
func readRow(r *varbin.Reader, values [][]byte) {
	for i := range values {
		var present bool
		values[i] = nil
		if r.Flags(&present); present {
			values[i] = r.Bytes()
		}
	}
}
