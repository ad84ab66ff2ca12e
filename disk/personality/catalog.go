package personality

// IsRecorded reports whether a data directory stores the personality. A directory without a record is MySQL 5.5.
func (p Personality) IsRecorded() bool { return p != MySQL55 }

// HasDictionaryCatalog reports whether information_schema and SHOW have the columns and values of MySQL's data
// dictionary, rather than those derived from .frm files.
func (p Personality) HasDictionaryCatalog() bool { return p == MySQL84 }

// HasVariableTables reports whether performance_schema lists the system and status variables.
func (p Personality) HasVariableTables() bool { return p == MySQL84 }

// HasNewerVariables reports whether the system variables have the names and accept the values of MySQL 8.4.
func (p Personality) HasNewerVariables() bool { return p == MySQL84 }

// ShownCharset returns the name under which a character set or collation is shown. MySQL 8.4 calls utf8 utf8mb3.
func (p Personality) ShownCharset(name string) string {
	if p == MySQL84 && (name == "utf8" || len(name) > 5 && name[:5] == "utf8_") {
		return "utf8mb3" + name[4:]
	}
	return name
}

// HasSixDigitVersions reports whether the version in a comment may have six digits.
func (p Personality) HasSixDigitVersions() bool { return p == MySQL84 }

// KeepsEventEnd reports whether ALTER EVENT keeps the old end if the new schedule has no ENDS.
func (p Personality) KeepsEventEnd() bool { return p != MySQL84 }
