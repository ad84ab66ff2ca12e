package errno

import "maps"

// Codes of MySQL 8.4 for table definitions and their constraints.
const (
	UnknownPartition                Code = 1735
	DeprecatedDelimiter             Code = 4095
	SuperfluousDelimiter            Code = 4096
	PartitionClauseOnNonpartitioned Code = 1747
	RowOutsidePartitions            Code = 1748
	UnknownAlterAlgorithm           Code = 1800
	UnknownAlterLock                Code = 1801
	InvalidYearLength               Code = 1818
	FkCannotOpenParent              Code = 1824
	FkDupName                       Code = 1826
	FkColumnCannotDrop              Code = 1828
	FkColumnCannotDropChild         Code = 1829
	FkColumnNotNull                 Code = 1830
	AlterOperationNotSupported      Code = 1845
	AlterNotSupported               Code = 1846
	ReplacesHiddenRow               Code = 3059
	GeneratedDisallowed             Code = 3102
	FkActionOnGenerated             Code = 3104
	ValueForGenerated               Code = 3105
	UnsupportedOnGenerated          Code = 3106
	GeneratedNotPrior               Code = 3107
	GeneratedDependency             Code = 3108
	GeneratedAutoIncrement          Code = 3109
	InvisiblePrimaryKey             Code = 3522
	FkCannotDropParent              Code = 3730
	FkOnVirtual                     Code = 3733
	FkNoParentColumn                Code = 3734
	FunctionalTruncated             Code = 3751
	FunctionalOutOfRange            Code = 3752
	FunctionalOnJSON                Code = 3753
	FunctionalAutoIncrement         Code = 3754
	FunctionalPrimaryKey            Code = 3756
	FunctionalOnBlob                Code = 3757
	FunctionalDisallowed            Code = 3758
	FunctionalFulltext              Code = 3759
	FunctionalSpatial               Code = 3760
	FunctionalOnColumn              Code = 3762
	GeneratedFunction               Code = 3763
	GeneratedRowValue               Code = 3764
	DefaultDependency               Code = 3766
	DefaultNotPrior                 Code = 3767
	DefaultAutoIncrement            Code = 3768
	DefaultDisallowed               Code = 3769
	DefaultFunction                 Code = 3770
	DefaultRowValue                 Code = 3771
	DefaultVariable                 Code = 3772
	DefaultOfExpression             Code = 3773
	FkCannotChangeEngine            Code = 3776
	FkIncompatibleColumns           Code = 3780
	FunctionalRowValue              Code = 3800
	CheckNotBoolean                 Code = 3812
	CheckOtherColumn                Code = 3813
	CheckFunction                   Code = 3814
	CheckDisallowed                 Code = 3815
	CheckVariable                   Code = 3816
	CheckAutoIncrement              Code = 3818
	CheckViolated                   Code = 3819
	CheckUnknownColumn              Code = 3820
	CheckNotFound                   Code = 3821
	CheckDupName                    Code = 3822
	CheckOnFkAction                 Code = 3823
	FunctionalDependency            Code = 3837
	FunctionalTooLong               Code = 3907
	FunctionalInvalidJSON           Code = 3903
	FunctionalNotScalar             Code = 3908
	ConstraintAmbiguous             Code = 3939
	ConstraintNotFound              Code = 3940
	ConstraintNotEnforceable        Code = 3941
	CheckDependency                 Code = 3959
	TableWithoutPrimaryKey          Code = 3750
	NoVisibleColumn                 Code = 4028
	FkNoParentKey                   Code = 6125
)

func init() { maps.Copy(laterMessages, definitionMessages) }

var definitionMessages = map[Code]struct{ state, text string }{
	DeprecatedDelimiter:             {"HY000", "Delimiter '%s' in position %d in datetime value '%s' at row %d is deprecated. Prefer the standard '%s'."},
	SuperfluousDelimiter:            {"HY000", "Delimiter '%s' in position %d in datetime value '%s' at row %d is superfluous and is deprecated. Please remove."},
	UnknownPartition:                {"HY000", "Unknown partition '%-.64s' in table '%-.64s'"},
	PartitionClauseOnNonpartitioned: {"HY000", "PARTITION () clause on non partitioned table"},
	RowOutsidePartitions:            {"HY000", "Found a row not matching the given partition set"},
	UnknownAlterAlgorithm:           {"HY000", "Unknown ALGORITHM '%s'"},
	UnknownAlterLock:                {"HY000", "Unknown LOCK type '%s'"},
	InvalidYearLength:               {"HY000", "Invalid display width. Use YEAR instead."},
	FkCannotOpenParent:              {"HY000", "Failed to open the referenced table '%s'"},
	FkDupName:                       {"HY000", "Duplicate foreign key constraint name '%s'"},
	FkColumnCannotDrop:              {"HY000", "Cannot drop column '%-.192s': needed in a foreign key constraint '%-.192s'"},
	FkColumnCannotDropChild:         {"HY000", "Cannot drop column '%-.192s': needed in a foreign key constraint '%-.192s' of table '%-.192s'"},
	FkColumnNotNull:                 {"HY000", "Column '%-.192s' cannot be NOT NULL: needed in a foreign key constraint '%-.192s' SET NULL"},
	AlterOperationNotSupported:      {"0A000", "%s is not supported for this operation. Try %s."},
	AlterNotSupported:               {"0A000", "%s is not supported. Reason: %s. Try %s."},
	ReplacesHiddenRow:               {"HY000", "REPLACE cannot be executed as it requires deleting rows that are not in the view"},
	GeneratedDisallowed:             {"HY000", "Expression of generated column '%s' contains a disallowed function."},
	FkActionOnGenerated:             {"HY000", "Cannot define foreign key with %s clause on a generated column."},
	ValueForGenerated:               {"HY000", "The value specified for generated column '%s' in table '%s' is not allowed."},
	UnsupportedOnGenerated:          {"HY000", "'%s' is not supported for generated columns."},
	GeneratedNotPrior:               {"HY000", "Generated column can refer only to generated columns defined prior to it."},
	GeneratedDependency:             {"HY000", "Column '%s' has a generated column dependency."},
	GeneratedAutoIncrement:          {"HY000", "Generated column '%s' cannot refer to auto-increment column."},
	InvisiblePrimaryKey:             {"HY000", "A primary key index cannot be invisible"},
	FkCannotDropParent:              {"HY000", "Cannot drop table '%s' referenced by a foreign key constraint '%s' on table '%s'."},
	FkOnVirtual:                     {"HY000", "Foreign key '%s' uses virtual column '%s' which is not supported."},
	FkNoParentColumn:                {"HY000", "Failed to add the foreign key constraint. Missing column '%s' for constraint '%s' in the referenced table '%s'"},
	FunctionalTruncated:             {"01000", "Data truncated for functional index '%s' at row %ld"},
	FunctionalOutOfRange:            {"22003", "Value is out of range for functional index '%s' at row %ld"},
	FunctionalOnJSON:                {"42000", "Cannot create a functional index on a function that returns a JSON or GEOMETRY value."},
	FunctionalAutoIncrement:         {"HY000", "Functional index '%.64s' cannot refer to an auto-increment column."},
	FunctionalPrimaryKey:            {"HY000", "The primary key cannot be a functional index"},
	FunctionalOnBlob:                {"HY000", "Cannot create a functional index on an expression that returns a BLOB or TEXT. Please consider using CAST."},
	FunctionalDisallowed:            {"HY000", "Expression of functional index '%s' contains a disallowed function."},
	FunctionalFulltext:              {"HY000", "Fulltext functional index is not supported."},
	FunctionalSpatial:               {"HY000", "Spatial functional index is not supported."},
	FunctionalOnColumn:              {"HY000", "Functional index on a column is not supported. Consider using a regular index instead."},
	GeneratedFunction:               {"HY000", "Expression of generated column '%s' contains a disallowed function: %s."},
	GeneratedRowValue:               {"HY000", "Expression of generated column '%s' cannot refer to a row value."},
	DefaultDependency:               {"HY000", "Column '%s' of table '%s' has a default value expression dependency and cannot be dropped or renamed."},
	DefaultNotPrior:                 {"HY000", "Default value expression of column '%s' cannot refer to a column defined after it if that column is a generated column or has an expression as default value."},
	DefaultAutoIncrement:            {"HY000", "Default value expression of column '%s' cannot refer to an auto-increment column."},
	DefaultDisallowed:               {"HY000", "Default value expression of column '%s' contains a disallowed function."},
	DefaultFunction:                 {"HY000", "Default value expression of column '%s' contains a disallowed function: %s."},
	DefaultRowValue:                 {"HY000", "Default value expression of column '%s' cannot refer to a row value."},
	DefaultVariable:                 {"HY000", "Default value expression of column '%s' cannot refer user or system variables."},
	DefaultOfExpression:             {"HY000", "DEFAULT function cannot be used with default value expressions"},
	FkCannotChangeEngine:            {"HY000", "Cannot change table's storage engine because the table participates in a foreign key constraint."},
	FkIncompatibleColumns:           {"HY000", "Referencing column '%s' and referenced column '%s' in foreign key constraint '%s' are incompatible."},
	FunctionalRowValue:              {"HY000", "Expression of functional index '%s' cannot refer to a row value."},
	CheckNotBoolean:                 {"HY000", "An expression of non-boolean type specified to a check constraint '%-.192s'."},
	CheckOtherColumn:                {"HY000", "Column check constraint '%-.192s' references other column."},
	CheckFunction:                   {"HY000", "An expression of a check constraint '%-.192s' contains disallowed function: %s."},
	CheckDisallowed:                 {"HY000", "An expression of a check constraint '%-.192s' contains disallowed function."},
	CheckVariable:                   {"HY000", "An expression of a check constraint '%-.192s' cannot refer to a user or system variable."},
	CheckAutoIncrement:              {"HY000", "Check constraint '%-.192s' cannot refer to an auto-increment column."},
	CheckViolated:                   {"HY000", "Check constraint '%-.192s' is violated."},
	CheckUnknownColumn:              {"HY000", "Check constraint '%-.192s' refers to non-existing column '%-.192s'."},
	CheckNotFound:                   {"HY000", "Check constraint '%-.192s' is not found in the table."},
	CheckDupName:                    {"HY000", "Duplicate check constraint name '%-.192s'."},
	CheckOnFkAction:                 {"HY000", "Column '%-.192s' cannot be used in a check constraint '%-.192s': needed in a foreign key constraint '%-.192s' referential action."},
	FunctionalDependency:            {"HY000", "Column '%s' has a functional index dependency and cannot be dropped or renamed."},
	FunctionalInvalidJSON:           {"22018", "Invalid JSON value for CAST for functional index '%-.64s'."},
	FunctionalNotScalar:             {"HY000", "Cannot store an array or an object in a scalar key part of the index '%.192s'."},
	FunctionalTooLong:               {"22001", "Data too long for functional index '%-.64s'."},
	ConstraintAmbiguous:             {"HY000", "Table has multiple constraints with the name '%-.192s'. Please use constraint specific '%s' clause."},
	ConstraintNotFound:              {"HY000", "Constraint '%-.192s' does not exist."},
	ConstraintNotEnforceable:        {"HY000", "Altering constraint enforcement is not supported for the constraint '%-.192s'. Enforcement state alter is not supported for the PRIMARY, UNIQUE and FOREIGN KEY type constraints."},
	CheckDependency:                 {"HY000", "Check constraint '%-.192s' uses column '%-.192s', hence column cannot be dropped or renamed."},
	TableWithoutPrimaryKey:          {"HY000", "Unable to create or change a table without a primary key, when the system variable 'sql_require_primary_key' is set."},
	NoVisibleColumn:                 {"HY000", "A table must have at least one visible column."},
	FkNoParentKey:                   {"HY000", "Failed to add the foreign key constraint. Missing unique key for constraint '%s' in the referenced table '%s'"},
}

// MisplacedArrayCast returns the error for a CAST to an array that is not a whole key part.
func MisplacedArrayCast() *Error {
	return New(NotSupportedYet, "CAST( .. AS .. ARRAY) outside of a functional index")
}
