package errno

import "maps"

// Codes of MySQL 8.4 for GTIDs and the binary log.
const (
	VariableNotSettableInSfOrTrigger Code = 1765
	VariableNotSettableInTransaction Code = 1766
	MalformedGtidSet                 Code = 1772
	MalformedGtid                    Code = 1774
	ImplicitCommitWithGtidNext       Code = 1778
	GtidNextNeedsGtidMode            Code = 1781
	GtidNextAnonymousInModeOn        Code = 1782
	GtidModeNeedsConsistency         Code = 1779
	GtidUnsafeNonTransactional       Code = 1785
	GtidUnsafeCreateSelect           Code = 1786
	GtidModeOneStep                  Code = 1788
	GtidNextWhileOwning              Code = 1790
	GtidNextUsed                     Code = 1837
	GtidModeOff                      Code = 3062
	CantSetGtidMode                  Code = 3111
	CantWaitForOwnedGtid             Code = 3173
	CantSetGtidPurged                Code = 3546
	GtidUnsafeTemporaryTable         Code = 3748
	ForeignKeyWithCreateSelect       Code = 3978
)

func init() {
	maps.Copy(laterMessages, map[Code]struct{ state, text string }{
		VariableNotSettableInSfOrTrigger: {"HY000", "The system variable %.200s cannot be set in stored functions or triggers."},
		VariableNotSettableInTransaction: {"HY000", "The system variable %.200s cannot be set when there is an ongoing transaction."},
		MalformedGtidSet:                 {"HY000", "Malformed GTID set specification '%.200s'."},
		MalformedGtid:                    {"HY000", "Malformed GTID specification '%.200s'."},
		ImplicitCommitWithGtidNext:       {"HY000", "Cannot execute statements with implicit commit inside a transaction when @@SESSION.GTID_NEXT == 'UUID:NUMBER'."},
		GtidNextNeedsGtidMode:            {"HY000", "@@SESSION.GTID_NEXT cannot be set to UUID:NUMBER when @@GLOBAL.GTID_MODE = OFF."},
		GtidNextAnonymousInModeOn:        {"HY000", "@@SESSION.GTID_NEXT cannot be set to ANONYMOUS when @@GLOBAL.GTID_MODE = ON."},
		GtidModeNeedsConsistency:         {"HY000", "GTID_MODE = ON requires ENFORCE_GTID_CONSISTENCY = ON."},
		GtidUnsafeNonTransactional:       {"HY000", "Statement violates GTID consistency: Updates to non-transactional tables can only be done in either autocommitted statements or single-statement transactions, and never in the same statement as updates to transactional tables."},
		GtidUnsafeCreateSelect:           {"HY000", "Statement violates GTID consistency: CREATE TABLE ... SELECT."},
		GtidModeOneStep:                  {"HY000", "The value of @@GLOBAL.GTID_MODE can only be changed one step at a time: OFF <-> OFF_PERMISSIVE <-> ON_PERMISSIVE <-> ON. Also note that this value must be stepped up or down simultaneously on all servers. See the Manual for instructions."},
		GtidNextWhileOwning:              {"HY000", "@@SESSION.GTID_NEXT cannot be changed by a client that owns a GTID. The client owns %s. Ownership is released on COMMIT or ROLLBACK."},
		GtidNextUsed:                     {"HY000", "When @@SESSION.GTID_NEXT is set to a GTID, you must explicitly set it to a different value after a COMMIT or ROLLBACK. Please check GTID_NEXT variable manual page for detailed explanation. Current @@SESSION.GTID_NEXT is '%s'."},
		GtidModeOff:                      {"HY000", "Cannot %s when GTID_MODE = OFF."},
		CantSetGtidMode:                  {"HY000", "SET @@GLOBAL.GTID_MODE = %-.64s is not allowed because %-.384s."},
		CantWaitForOwnedGtid:             {"HY000", "The client holds ownership of the GTID %s. Therefore, WAIT_FOR_EXECUTED_GTID_SET cannot wait for this GTID."},
		CantSetGtidPurged:                {"HY000", "@@GLOBAL.GTID_PURGED cannot be changed: %s"},
		GtidUnsafeTemporaryTable:         {"HY000", "Statement violates GTID consistency: CREATE TEMPORARY TABLE and DROP TEMPORARY TABLE are not allowed inside a transaction or inside a procedure in a transactional context when @@session.binlog_format=STATEMENT."},
		ForeignKeyWithCreateSelect:       {"HY000", "Foreign key creation is not allowed with CREATE TABLE as SELECT and CREATE TABLE with START TRANSACTION statement."},
	})
}
