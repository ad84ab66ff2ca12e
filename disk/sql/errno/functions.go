package errno

import (
	"maps"
)

// Codes of the built-in functions that came after MySQL 5.5.
const (
	InvalidArgumentForLogarithm         Code = 3020
	GISInvalidData                      Code = 3037
	InvalidBitwiseOperandsSize          Code = 3513
	InvalidBitwiseAggregateOperandsSize Code = 3514
	RegexpBufferOverflow                Code = 3684
	RegexpIllegalArgument               Code = 3685
	RegexpIndexOutOfBounds              Code = 3686
	RegexpInternalError                 Code = 3687
	RegexpRuleSyntax                    Code = 3688
	RegexpBadEscapeSequence             Code = 3689
	RegexpUnimplemented                 Code = 3690
	RegexpMismatchedParen               Code = 3691
	RegexpBadInterval                   Code = 3692
	RegexpMaxLtMin                      Code = 3693
	RegexpInvalidBackRef                Code = 3694
	RegexpLookBehindLimit               Code = 3695
	RegexpMissingCloseBracket           Code = 3696
	RegexpInvalidRange                  Code = 3697
	RegexpStackOverflow                 Code = 3698
	RegexpTimeOut                       Code = 3699
	RegexpPatternTooBig                 Code = 3700
	CannotConvertString                 Code = 3854
	RegexpInvalidCaptureGroupName       Code = 3887
	RegexpInvalidFlag                   Code = 3900
	MissingJSONValue                    Code = 3966
	MultipleJSONValues                  Code = 3967
	ImpossibleStringConversion          Code = 3988
	CharacterSetMismatch                Code = 3995
	RegexNumberTooBig                   Code = 4007
)

func init() {
	maps.Copy(laterMessages, map[Code]struct{ state, text string }{
		InvalidArgumentForLogarithm:         {"2201E", "Invalid argument for logarithm"},
		GISInvalidData:                      {"22023", "Invalid GIS data provided to function %s."},
		InvalidBitwiseOperandsSize:          {"HY000", "Binary operands of bitwise operators must be of equal length"},
		InvalidBitwiseAggregateOperandsSize: {"HY000", "Aggregate bitwise functions cannot accept arguments longer than 511 bytes; consider using the SUBSTRING() function"},
		RegexpBufferOverflow:                {"HY000", "The result string is larger than the result buffer."},
		RegexpIllegalArgument:               {"HY000", "Illegal argument to a regular expression."},
		RegexpIndexOutOfBounds:              {"HY000", "Index out of bounds in regular expression search."},
		RegexpInternalError:                 {"HY000", "Internal error in the regular expression library."},
		RegexpRuleSyntax:                    {"HY000", "Syntax error in regular expression on line %u, character %u."},
		RegexpBadEscapeSequence:             {"HY000", "Unrecognized escape sequence in regular expression."},
		RegexpUnimplemented:                 {"HY000", "The regular expression contains a feature that is not implemented in this library version."},
		RegexpMismatchedParen:               {"HY000", "Mismatched parenthesis in regular expression."},
		RegexpBadInterval:                   {"HY000", "Incorrect description of a {min,max} interval."},
		RegexpMaxLtMin:                      {"HY000", "The maximum is less than the minumum in a {min,max} interval."},
		RegexpInvalidBackRef:                {"HY000", "Invalid back-reference in regular expression."},
		RegexpLookBehindLimit:               {"HY000", "The look-behind assertion exceeds the limit in regular expression."},
		RegexpMissingCloseBracket:           {"HY000", "The regular expression contains an unclosed bracket expression."},
		RegexpInvalidRange:                  {"HY000", "The regular expression contains an [x-y] character range where x comes after y."},
		RegexpStackOverflow:                 {"HY000", "Overflow in the regular expression backtrack stack."},
		RegexpTimeOut:                       {"HY000", "Timeout exceeded in regular expression match."},
		RegexpPatternTooBig:                 {"HY000", "The regular expression pattern exceeds limits on size or complexity."},
		CannotConvertString:                 {"HY000", "Cannot convert string '%.64s' from %s to %s"},
		RegexpInvalidCaptureGroupName:       {"HY000", "A capture group has an invalid name."},
		RegexpInvalidFlag:                   {"HY000", "Invalid match mode flag in regular expression."},
		MissingJSONValue:                    {"22035", "No value was found by '%.192s' on the specified path."},
		MultipleJSONValues:                  {"22034", "More than one value was found by '%.192s' on the specified path."},
		ImpossibleStringConversion:          {"HY000", "Conversion from collation %s into %s impossible for %s"},
		CharacterSetMismatch:                {"HY000", "Character set '%s' cannot be used in conjunction with '%s' in call to %s."},
		RegexNumberTooBig:                   {"HY000", "Decimal number in regular expression is too large."},
	})
}
