package personality

// RefusesNonFiniteNumbers reports whether an infinity or a NaN is an error also as the result of an aggregate or ROUND,
// and a NaN as a parameter.
func (p Personality) RefusesNonFiniteNumbers() bool { return p == MySQL84 }

// LimitsDoubleStrings reports whether a FLOAT or DOUBLE that becomes a string has a maximum length, rather than the text
// that a client receives.
func (p Personality) LimitsDoubleStrings() bool { return p == MySQL84 }
