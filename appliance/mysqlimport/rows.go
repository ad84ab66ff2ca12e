package mysqlimport

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/maphash"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/wire/mysql/client"
)

// insertBytes is the size at which an INSERT is sent. It amortizes the commit, but keeps the transaction small.
const insertBytes = 512 << 10

type column struct {
	name, sqlType, collation, extra string
	nullable                        bool
}

func (c column) String() string {
	null := "NOT NULL"
	if c.nullable {
		null = "NULL"
	}
	return strings.Join(strings.Fields(strings.Join([]string{c.name, c.sqlType, c.collation, null, c.extra}, " ")), " ")
}

func (c column) isGenerated() bool { return strings.Contains(c.extra, " generated") }

// An encoding is how a column's values are transferred without loss.
type encoding uint8

const (
	asBytes    encoding = iota // a binary string, which no server converts
	asNumber                   // unquoted
	asFloat                    // widened to DOUBLE, since a FLOAT prints only six digits
	asOrdinal                  // the number of an ENUM or SET, since '' is both a possible member and the error value
	asJSON                     // as text, because a binary string is not a valid JSON document
	asFullYear                 // a YEAR(2) with the century that it stores but does not print
	asDefault                  // not at all, because the target generates the value
)

func (c column) encoding() encoding {
	switch name, _, _ := strings.Cut(strings.Replace(c.sqlType, "(", " ", 1), " "); name {
	case "tinyint", "smallint", "mediumint", "int", "bigint", "decimal":
		return asNumber
	case "float", "double":
		return asFloat
	case "enum", "set":
		return asOrdinal
	case "json":
		return asJSON
	}
	if c.sqlType == "year(2)" {
		return asFullYear
	}
	return asBytes
}

// selectRows returns the query for a table's rows, and the encoding of each column. Any further values of the result
// are only compared.
func (t *table) selectRows() (query []byte, encodings []encoding) {
	list := make([]string, len(t.columns))
	var labels []string
	for i, c := range t.columns {
		list[i] = quoteName(c.name)
		switch encodings = append(encodings, c.encoding()); encodings[i] {
		case asFloat:
			list[i] += " * 1e0"
		case asFullYear:
			list[i] = fullYear(list[i])
		case asOrdinal:
			list[i] = "CAST(" + list[i] + " AS UNSIGNED)"
			if c.mayPrintInexactly(c.sqlType) { // equal definitions do not prove that the members are equal
				labels = append(labels, quoteName(c.name))
			}
		}
	}
	return []byte("SELECT /*!40001 SQL_NO_CACHE */ " + strings.Join(append(list, labels...), ", ") + " FROM " + t.quoted()), encodings
}

// A checksum summarizes rows regardless of their order. Checksums are comparable only within one process.
type checksum struct {
	rows int64
	sum  uint64
}

var checksumSeed = maphash.MakeSeed()

func (c *checksum) add(values [][]byte, encodings []encoding) {
	var h maphash.Hash
	h.SetSeed(checksumSeed)
	var word [8]byte
	for i, v := range values {
		head := uint64(len(v))
		if v == nil {
			head = math.MaxUint64
		} else if i < len(encodings) && encodings[i] == asFloat { // servers print exponents and -0 differently
			f, _ := strconv.ParseFloat(string(v), 64)
			head, v = math.Float64bits(f+0), nil
		}
		binary.LittleEndian.PutUint64(word[:], head)
		h.Write(word[:])
		h.Write(v)
	}
	c.rows++
	c.sum += h.Sum64()
}

// checksumTable reads a table and calls `counted` for each row.
func checksumTable(c *conn, t *table, counted func()) (sum checksum, err error) {
	query, encodings := t.selectRows()
	err = c.each(query, func(_ []client.Column, values [][]byte) error {
		sum.add(values, encodings)
		counted()
		return nil
	})
	return sum, err
}

// loadSettings make the target store exactly what it is given.
const loadSettings = "SET foreign_key_checks = 0, sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES'"

var errInsertFailed = errors.New("an INSERT failed")

// copyRows copies a table's rows and returns their checksum. It reads the next rows while the target inserts.
func copyRows(source, target *conn, t *table, counted func(bytes int)) (sum checksum, err error) {
	statements, inserted := make(chan []byte), make(chan struct{})
	var insertErr error
	go func() {
		defer close(inserted)
		for s := range statements {
			if insertErr = target.each(s, nil); insertErr != nil {
				return
			}
		}
	}()
	var statement []byte
	send := func() error {
		select {
		case statements <- statement[:len(statement)-1]:
			statement = nil
			return nil
		case <-inserted:
			return errInsertFailed
		}
	}
	query, encodings := t.selectRows()
	names, written := make([]string, len(t.columns)), slices.Clone(encodings)
	for i, c := range t.columns {
		if names[i] = quoteName(c.name); c.isGenerated() {
			written[i] = asDefault
		}
	}
	err = source.each(query, func(_ []client.Column, values [][]byte) error {
		if statement == nil {
			statement = fmt.Appendf(make([]byte, 0, insertBytes+insertBytes/8), "INSERT INTO %s (%s) VALUES ", t.quoted(), strings.Join(names, ","))
		}
		before := len(statement)
		statement = appendRow(statement, values[:len(written)], written)
		sum.add(values, encodings)
		counted(len(statement) - before)
		if len(statement) < insertBytes {
			return nil
		}
		return send()
	})
	if err == nil && statement != nil {
		err = send()
	}
	close(statements)
	<-inserted
	if insertErr != nil {
		err = insertErr
	}
	return sum, err
}

// appendRow appends "(values),".
func appendRow(dst []byte, values [][]byte, encodings []encoding) []byte {
	dst = append(dst, '(')
	for i, v := range values {
		switch {
		case encodings[i] == asDefault:
			dst = append(dst, "DEFAULT"...)
		case v == nil:
			dst = append(dst, "NULL"...)
		case encodings[i] == asBytes:
			dst = appendString(append(dst, "_binary"...), v)
		case encodings[i] == asJSON:
			dst = appendJSON(dst, v)
		case encodings[i] == asFloat || encodings[i] == asFullYear || !isNumber(v):
			dst = appendString(dst, v)
		default:
			dst = append(dst, v...)
		}
		dst = append(dst, ',')
	}
	dst[len(dst)-1] = ')'
	return append(dst, ',')
}

func isNumber(text []byte) bool {
	for i, b := range text {
		if (b < '0' || b > '9') && b != '.' && (b != '-' || i > 0) {
			return false
		}
	}
	return len(text) > 0
}
