package myisam

import "hash/crc32"

// checksum returns the checksum of a row in the server's format. A dynamic row stores the checksum's lowest byte, and
// the table's state stores the sum over all rows.
func (h *Header) checksum(row []byte, blobs [][]byte) (sum uint32) {
	for i := range h.Columns {
		c := &h.Columns[i]
		value := row[:c.Length]
		row = row[c.Length:]
		switch {
		case c.Type == ColumnBlob:
			value = blobs[i]
		case c.Type == ColumnVarchar && c.Length <= 256:
			value = value[1 : 1+int(value[0])]
		case c.Type == ColumnVarchar:
			value = value[2 : 2+int(value[0])+int(value[1])<<8]
		}
		sum = crc32.Update(sum, crc32.IEEETable, value)
	}
	return sum
}
