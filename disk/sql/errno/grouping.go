package errno

import "maps"

// Codes of MySQL 8.4 for grouping and window functions.
const (
	AggregateOrderNonAggQuery             Code = 3029
	FieldInOrderNotSelect                 Code = 3065
	AggregateInOrderNotSelect             Code = 3066
	WrongFieldWithGroupV2                 Code = 3087
	MixOfGroupFuncAndFieldsV2             Code = 3088
	WindowNoSuchWindow                    Code = 3579
	WindowCircularityInWindowGraph        Code = 3580
	WindowNoChildPartitioning             Code = 3581
	WindowNoInheritFrame                  Code = 3582
	WindowNoRedefineOrderBy               Code = 3583
	WindowFrameStartIllegal               Code = 3584
	WindowFrameEndIllegal                 Code = 3585
	WindowFrameIllegal                    Code = 3586
	WindowRangeFrameOrderType             Code = 3587
	WindowRangeFrameTemporalType          Code = 3588
	WindowRangeFrameNumericType           Code = 3589
	WindowRangeBoundNotConstant           Code = 3590
	WindowDuplicateName                   Code = 3591
	WindowIllegalOrderBy                  Code = 3592
	WindowInvalidWindowFuncUse            Code = 3593
	WindowInvalidWindowFuncAliasUse       Code = 3594
	WindowNestedWindowFuncUseInWindowSpec Code = 3595
	WindowRowsIntervalUse                 Code = 3596
	InvalidNoOfArgs                       Code = 3601
	FieldInGroupingNotGroupBy             Code = 3602
	TooManyWindows                        Code = 4086
)

func init() {
	maps.Copy(laterMessages, map[Code]struct{ state, text string }{
		AggregateOrderNonAggQuery:             {"HY000", "Expression #%u of ORDER BY contains aggregate function and applies to the result of a non-aggregated query"},
		FieldInOrderNotSelect:                 {"HY000", "Expression #%u of ORDER BY clause is not in SELECT list, references column '%-.192s' which is not in SELECT list; this is incompatible with %s"},
		AggregateInOrderNotSelect:             {"HY000", "Expression #%u of ORDER BY clause is not in SELECT list, contains aggregate function; this is incompatible with %s"},
		WrongFieldWithGroupV2:                 {"HY000", "Expression #%u of %s is not in GROUP BY clause and contains nonaggregated column '%-.192s' which is not functionally dependent on columns in GROUP BY clause; this is incompatible with sql_mode=only_full_group_by"},
		MixOfGroupFuncAndFieldsV2:             {"HY000", "In aggregated query without GROUP BY, expression #%u of %s contains nonaggregated column '%-.192s'; this is incompatible with sql_mode=only_full_group_by"},
		WindowNoSuchWindow:                    {"HY000", "Window name '%s' is not defined."},
		WindowCircularityInWindowGraph:        {"HY000", "There is a circularity in the window dependency graph."},
		WindowNoChildPartitioning:             {"HY000", "A window which depends on another cannot define partitioning."},
		WindowNoInheritFrame:                  {"HY000", "Window '%s' has a frame definition, so cannot be referenced by another window."},
		WindowNoRedefineOrderBy:               {"HY000", "Window '%s' cannot inherit '%s' since both contain an ORDER BY clause."},
		WindowFrameStartIllegal:               {"HY000", "Window '%s': frame start cannot be UNBOUNDED FOLLOWING."},
		WindowFrameEndIllegal:                 {"HY000", "Window '%s': frame end cannot be UNBOUNDED PRECEDING."},
		WindowFrameIllegal:                    {"HY000", "Window '%s': frame start or end is negative, NULL or of non-integral type"},
		WindowRangeFrameOrderType:             {"HY000", "Window '%s' with RANGE N PRECEDING/FOLLOWING frame requires exactly one ORDER BY expression, of numeric or temporal type"},
		WindowRangeFrameTemporalType:          {"HY000", "Window '%s' with RANGE frame has ORDER BY expression of datetime type. Only INTERVAL bound value allowed."},
		WindowRangeFrameNumericType:           {"HY000", "Window '%s' with RANGE frame has ORDER BY expression of numeric type, INTERVAL bound value not allowed."},
		WindowRangeBoundNotConstant:           {"HY000", "Window '%s' has a non-constant frame bound."},
		WindowDuplicateName:                   {"HY000", "Window '%s' is defined twice."},
		WindowIllegalOrderBy:                  {"HY000", "Window '%s': ORDER BY or PARTITION BY uses legacy position indication which is not supported, use expression."},
		WindowInvalidWindowFuncUse:            {"HY000", "You cannot use the window function '%s' in this context.'"},
		WindowInvalidWindowFuncAliasUse:       {"HY000", "You cannot use the alias '%s' of an expression containing a window function in this context.'"},
		WindowNestedWindowFuncUseInWindowSpec: {"HY000", "You cannot nest a window function in the specification of window '%s'."},
		WindowRowsIntervalUse:                 {"HY000", "Window '%s': INTERVAL can only be used with RANGE frames."},
		InvalidNoOfArgs:                       {"HY000", "Too many arguments for function %s: %lu; maximum allowed is %s."},
		FieldInGroupingNotGroupBy:             {"HY000", "Argument #%u of GROUPING function is not in GROUP BY"},
		TooManyWindows:                        {"HY000", "Too many windows in SELECT: %d. Maximum allowed is %d. Use named windows to share windows between window functions."},
	})
}
