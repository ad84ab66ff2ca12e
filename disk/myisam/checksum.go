package myisam

import "hash/crc32"

// checksum returns the checksum of a row in the server's format. A dynamic row stores the checksum's lowest byte, and
// the table's state stores the sum over all rows.
func (h *Header) checksum(row []byte, blobs [][]byte) uint32 {
	if h.Options&(optionPacked|optionSkipNulls) == 0 {
		return crc32.ChecksumIEEE(row)
	}
	return h.sumColumns(row, blobs, h.Options&optionSkipNulls != 0)
}

// matchesChecksum reports whether a dynamic row has the stored checksum, of either kind. The header does not settle the
// kind: a header built from the .frm file lacks optionSkipNulls, myisamchk --unpack clears it, and earlier releases
// ignored it.
func (h *Header) matchesChecksum(row []byte, blobs [][]byte, stored byte) bool {
	skipNulls := h.Options&optionSkipNulls != 0
	return stored == byte(h.sumColumns(row, blobs, skipNulls)) || stored == byte(h.sumColumns(row, blobs, !skipNulls))
}

func (h *Header) sumColumns(row []byte, blobs [][]byte, skipNulls bool) (sum uint32) {
	rest := row
	for i := range h.Columns {
		c := &h.Columns[i]
		value := rest[:c.Length]
		rest = rest[c.Length:]
		switch {
		case skipNulls && c.NullAt < len(row) && row[c.NullAt]&c.NullBit != 0:
			continue
		case c.Type == ColumnBlob:
			value = blobs[i]
		case c.Type == ColumnVarchar && c.Length > 256:
			value = value[2:min(2+int(value[0])+int(value[1])<<8, c.Length)]
		case c.Type == ColumnVarchar && c.Length > 0:
			value = value[1:min(1+int(value[0]), c.Length)]
		}
		sum = crc32.Update(sum, crc32.IEEETable, value)
	}
	return sum
}
