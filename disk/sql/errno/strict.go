package errno

// FailsInStrictMode reports whether strict mode turns a condition into an error. A warning about an ambiguous name is
// exempt, because it says nothing about the data. With onlyValues, as in MySQL 8, all but those about lost values are exempt.
func FailsInStrictMode(level string, e *Error, onlyValues bool) bool {
	switch e.Code {
	case TruncatedWrongValue, TruncatedWrongValueForField, WrongValueForType, WarnDataTruncated, DataTooLong, WarnDataOutOfRange,
		FunctionalTruncated, FunctionalOutOfRange, BadNullError, WarnNullToNotnull, NoDefaultForField, NoDefaultForViewField,
		DivisionByZero, InvalidArgumentForLogarithm, DatetimeFunctionOverflow, InvalidJSONValueForCast,
		CutValueGroupConcat, WarnAllowedPacketOverflowed, WarnTooFewRecords, WarnTooManyRecords, TooLongKey:
		return level == "Warning"
	}
	return level == "Warning" && e.Code != NonUniqError && !onlyValues
}
