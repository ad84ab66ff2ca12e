package lexer

// KeywordFunction describes a function whose name is a keyword. MaxArgs is -1 for one or more arguments.
type KeywordFunction struct {
	Name             string
	MinArgs, MaxArgs int
}

// KeywordFunctions lists the functions that are named by a keyword and use the ordinary call syntax.
var KeywordFunctions = map[Kind]KeywordFunction{
	Insert: {"insert", 4, 4}, Left: {"left", 2, 2}, Right: {"right", 2, 2}, If: {"if", 3, 3},
	Repeat: {"repeat", 2, 2}, Replace: {"replace", 3, 3}, Database: {"database", 0, 0},
	Date: {"date", 1, 1}, Day: {"day", 1, 1}, Hour: {"hour", 1, 1}, Minute: {"minute", 1, 1},
	Month: {"month", 1, 1}, Second: {"second", 1, 1}, Time: {"time", 1, 1}, Timestamp: {"timestamp", 1, 2},
	Year: {"year", 1, 1}, User: {"user", 0, 0}, Ascii: {"ascii", 1, 1}, Charset: {"charset", 1, 1},
	Coalesce: {"coalesce", 1, -1}, Collation: {"collation", 1, 1}, Microsecond: {"microsecond", 1, 1},
	OldPassword: {"old_password", 1, 1}, Password: {"password", 1, 1}, Quarter: {"quarter", 1, 1},
	Truncate: {"truncate", 2, 2}, Week: {"week", 1, 2}, Contains: {"contains", 2, 2},
	Geometrycollection: {"geometrycollection", 1, -1}, Linestring: {"linestring", 1, -1},
	Multilinestring: {"multilinestring", 1, -1}, Multipoint: {"multipoint", 1, -1},
	Multipolygon: {"multipolygon", 1, -1}, Point: {"point", 2, 2}, Polygon: {"polygon", 1, -1},
}

// NiladicFunctions lists the functions that may be called without parentheses.
var NiladicFunctions = map[Kind]KeywordFunction{
	Now: {"now", 0, 1}, Curdate: {"curdate", 0, 0}, Curtime: {"curtime", 0, 1}, Sysdate: {"sysdate", 0, 1},
	UtcDate: {"utc_date", 0, 0}, UtcTime: {"utc_time", 0, 1}, UtcTimestamp: {"utc_timestamp", 0, 1},
	CurrentUser: {"current_user", 0, 0},
}

// Aggregates maps aggregate keywords to their canonical names and to whether they accept DISTINCT.
var Aggregates = map[Kind]struct {
	Name     string
	Distinct bool
}{
	Avg: {"avg", true}, BitAnd: {"bit_and", false}, BitOr: {"bit_or", false}, BitXor: {"bit_xor", false},
	Min: {"min", true}, Max: {"max", true}, Std: {"std", false}, Variance: {"variance", false},
	StddevSamp: {"stddev_samp", false}, VarSamp: {"var_samp", false}, Sum: {"sum", true},
}
