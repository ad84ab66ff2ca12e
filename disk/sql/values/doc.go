// Package values implements SQL values and their types, and converts between them as MySQL 5.5 does.
//
// Expressions compute with Values, the executor reads them from rows, DML statements store them in
// rows, and wire/mysql sends them to clients. Collations are implemented by disk/collation.
//
// # Types
//
//   - Value (value.go): NULL, an integer, a double, a decimal, a string, a date or a time.
//   - Type (type.go): the static type of an expression, with its length, scale and collation.
//   - Decimal (decimal.go, division.go): exact DECIMAL arithmetic.
//   - Temporal (temporal.go, temporalparse.go): DATE, TIME and DATETIME, and the calendar.
//
// fraction.go adds the fractional seconds of MySQL 5.6, and json.go the JSON type of 5.7. rounding.go has the
// rules by which MySQL 8.4 stores dates and times.
//
// convert.go has the implicit conversions and Compare. FromColumn (column.go) decodes a stored column.
// Store (store.go) converts a value for a column and returns the StoreWarning that strict mode turns
// into an error.
//
// # Invariants
//
//  1. The bytes of a Value may point into a page or into the statement's memory, and are valid only
//     until the next row. A caller that needs them longer uses Clone or Retain.
//  2. A conversion that loses information reports this to its caller, which raises the warning.
package values
