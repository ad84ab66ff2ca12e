package errno

// FailsInStrictMode reports whether strict mode turns a condition into an error. A warning about an ambiguous name is
// exempt, because it says nothing about the data.
func FailsInStrictMode(level string, e *Error) bool {
	return level == "Warning" && e.Code != NonUniqError
}
