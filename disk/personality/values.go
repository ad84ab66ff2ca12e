package personality

// HasUnicode900 reports whether the 0900 collations and utf8mb3_tolower_ci exist, with utf8mb4_0900_ai_ci as the default of utf8mb4.
func (p Personality) HasUnicode900() bool { return p == MySQL84 }

// RoundsFractions reports whether all dates and times follow the rules that came with fractional seconds: functions keep
// fractions, columns round them, and a time is not converted through its text.
func (p Personality) RoundsFractions() bool { return p == MySQL84 }

// RejectsInvalidValues reports whether strings that are not dates, numbers or well-formed text give the errors of MySQL 8.
func (p Personality) RejectsInvalidValues() bool { return p == MySQL84 }

// KeepsLastJSONKey reports whether the last of two members with the same key wins, rather than the first.
func (p Personality) KeepsLastJSONKey() bool { return p == MySQL84 }

// HasICUPatterns reports whether REGEXP matches characters with ICU's syntax, rather than bytes with that of POSIX.
func (p Personality) HasICUPatterns() bool { return p == MySQL84 }

// HasRevisedFunctions reports whether the built-in functions are those of MySQL 8, with their results and result types.
func (p Personality) HasRevisedFunctions() bool { return p == MySQL84 }

// HasBinaryBitOperations reports whether bit operations on binary strings work on bytes, rather than on numbers.
func (p Personality) HasBinaryBitOperations() bool { return p == MySQL84 }

// DerivesParameterTypes reports whether a ? takes its type from its context, rather than only from its value.
func (p Personality) DerivesParameterTypes() bool { return p == MySQL84 }

// ComparesJSONByValue reports whether IN, DISTINCT and UPDATE compare documents as = does, rather than their text.
func (p Personality) ComparesJSONByValue() bool { return p == MySQL84 }

// IgnoresDisplayWidths reports whether the type of an expression follows from the range of an integer column, rather than
// from its display width.
func (p Personality) IgnoresDisplayWidths() bool { return p == MySQL84 }

// ConvertsComparedRows reports whether a comparison converts a string of each row to a smaller character set.
func (p Personality) ConvertsComparedRows() bool { return p == MySQL84 }

// HasRevisedArithmetic reports whether the arithmetic operators give the precisions and scales of MySQL 8.
func (p Personality) HasRevisedArithmetic() bool { return p == MySQL84 }

// HasRevisedAggregates reports whether aggregates have the result types of MySQL 8, and GROUP_CONCAT(DISTINCT) its order.
func (p Personality) HasRevisedAggregates() bool { return p == MySQL84 }

// KeepsPassedTypes reports whether a value keeps details of its type, such as FLOAT or its sign, when it passes through a
// subquery, a UNION or a program's variable.
func (p Personality) KeepsPassedTypes() bool { return p == MySQL84 }

// HasRevisedConversions reports whether an operand becomes a number or a truth value by the rules of MySQL 8.
func (p Personality) HasRevisedConversions() bool { return p == MySQL84 }

// HasRevisedColumnNames reports whether a select item without an alias is named as in MySQL 8.
func (p Personality) HasRevisedColumnNames() bool { return p == MySQL84 }

// HasWideZoneOffsets reports whether time zone offsets range from -13:59 to +14:00.
func (p Personality) HasWideZoneOffsets() bool { return p == MySQL84 }

// MarksJSONDoubles reports whether JSON prints a whole DOUBLE as 1.0 rather than 1.
func (p Personality) MarksJSONDoubles() bool { return p == MySQL84 }

// RefusesTwoExplicitCollations reports whether two different COLLATE clauses conflict even if one character set includes the
// other.
func (p Personality) RefusesTwoExplicitCollations() bool { return p == MySQL84 }

// RefusesUndecidedCollations reports whether set operations, MIN and MAX refuse a string that mixes two collations of equal
// rank, rather than compare its bytes.
func (p Personality) RefusesUndecidedCollations() bool { return p == MySQL84 }

// ReconcilesCoercibleCollations reports whether two coercible strings may have different collations of one character set.
func (p Personality) ReconcilesCoercibleCollations() bool { return p == MySQL84 }

// IgnoresOverflows reports whether IGNORE can turn an arithmetic overflow into 0 and a warning.
func (p Personality) IgnoresOverflows() bool { return p != MySQL84 }
