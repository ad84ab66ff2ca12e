package icu

import (
	"cmp"

	"vitess.io/vitess/go/mysql/icuregex"

	"github.com/pandabeardb/panda/disk/sql/errno"
)

var compileErrors = map[icuregex.CompileErrorCode]errno.Code{
	icuregex.BadEscapeSequence:       errno.RegexpBadEscapeSequence,
	icuregex.Unimplemented:           errno.RegexpUnimplemented,
	icuregex.MismatchedParen:         errno.RegexpMismatchedParen,
	icuregex.NumberTooBig:            errno.RegexNumberTooBig,
	icuregex.BadInterval:             errno.RegexpBadInterval,
	icuregex.MaxLtMin:                errno.RegexpMaxLtMin,
	icuregex.InvalidBackRef:          errno.RegexpInvalidBackRef,
	icuregex.InvalidFlag:             errno.RegexpInvalidFlag,
	icuregex.LookBehindLimit:         errno.RegexpLookBehindLimit,
	icuregex.MissingCloseBracket:     errno.RegexpMissingCloseBracket,
	icuregex.InvalidRange:            errno.RegexpInvalidRange,
	icuregex.PatternTooBig:           errno.RegexpPatternTooBig,
	icuregex.InvalidCaptureGroupName: errno.RegexpInvalidCaptureGroupName,
}

var matchErrors = map[icuregex.MatchErrorCode]errno.Code{
	icuregex.StackOverflow: errno.RegexpStackOverflow,
	icuregex.TimeOut:       errno.RegexpTimeOut,
}

// convertError replaces an error of the engine by MySQL's. It must be deferred, because the engine panics at some parts of
// ICU that it lacks.
func convertError(err *error) {
	if recover() != nil {
		*err = errno.New(errno.RegexpUnimplemented)
	}
	switch e := (*err).(type) {
	case *icuregex.CompileError:
		if e.Code == icuregex.RuleSyntax {
			*err = errno.New(errno.RegexpRuleSyntax, e.Line, e.Offset)
		} else {
			*err = errno.New(cmp.Or(compileErrors[e.Code], errno.RegexpIllegalArgument))
		}
	case *icuregex.MatchError:
		*err = errno.New(cmp.Or(matchErrors[e.Code], errno.RegexpInternalError))
	}
}
