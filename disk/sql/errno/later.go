package errno

// Codes of MySQL 5.6 and 5.7, for the features that panda takes from them.
const (
	CantExecuteInReadOnlyTransaction Code = 1792
	IncorrectType                    Code = 3064
	InvalidJSONText                  Code = 3140
	InvalidJSONTextInParam           Code = 3141
	InvalidJSONBinaryData            Code = 3142
	InvalidJSONPath                  Code = 3143
	InvalidJSONCharset               Code = 3144
	InvalidTypeForJSON               Code = 3146
	InvalidJSONPathWildcard          Code = 3149
	JSONKeyTooBig                    Code = 3151
	JSONUsedAsKey                    Code = 3152
	JSONVacuousPath                  Code = 3153
	JSONBadOneOrAllArg               Code = 3154
	InvalidJSONValueForCast          Code = 3156
	QueryTimeout                     Code = 3024
	JSONDocumentTooDeep              Code = 3157
	JSONDocumentNullKey              Code = 3158
	InvalidJSONPathArrayCell         Code = 3165
)

var laterMessages = map[Code]struct{ state, text string }{
	CantExecuteInReadOnlyTransaction: {"25006", "Cannot execute statement in a READ ONLY transaction."},
	IncorrectType:                    {"HY000", "Incorrect type for argument %s in function %s."},
	InvalidJSONText:                  {"22032", `Invalid JSON text: "%s" at position %u in value for column '%-.200s'.`},
	InvalidJSONTextInParam:           {"22032", `Invalid JSON text in argument %u to function %s: "%s" at position %u.`},
	InvalidJSONBinaryData:            {"HY000", "The JSON binary value contains invalid data."},
	InvalidJSONPath:                  {"42000", "Invalid JSON path expression. The error is around character position %u."},
	InvalidJSONCharset:               {"22032", "Cannot create a JSON value from a string with CHARACTER SET '%s'."},
	InvalidTypeForJSON:               {"22032", "Invalid data type for JSON data in argument %u to function %s; a JSON string or JSON type is required."},
	InvalidJSONPathWildcard:          {"42000", "In this situation, path expressions may not contain the * and ** tokens."},
	JSONKeyTooBig:                    {"22032", "The JSON object contains a key name that is too long."},
	JSONUsedAsKey:                    {"42000", "JSON column '%-.192s' cannot be used in key specification."},
	JSONVacuousPath:                  {"42000", "The path expression '$' is not allowed in this context."},
	JSONBadOneOrAllArg:               {"42000", "The oneOrAll argument to %s may take these values: 'one' or 'all'."},
	InvalidJSONValueForCast:          {"22018", "Invalid JSON value for CAST to %s from column %s at row %ld"},
	QueryTimeout:                     {"HY000", "Query execution was interrupted, maximum statement execution time exceeded"},
	JSONDocumentTooDeep:              {"22032", "The JSON document exceeds the maximum depth."},
	JSONDocumentNullKey:              {"22032", "JSON documents may not contain NULL member names."},
	InvalidJSONPathArrayCell:         {"42000", "A path expression is not a path to a cell in an array."},
}

// template returns the message template of a code, or "" if there is none.
func template(c Code) string {
	if c >= firstCode && int(c-firstCode) < len(texts) {
		return texts[c-firstCode]
	}
	return laterMessages[c].text
}
