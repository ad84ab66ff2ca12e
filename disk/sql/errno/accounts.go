package errno

import "maps"

// Codes of MySQL 8.4 for accounts, variables, named locks, triggers and GET DIAGNOSTICS.
const (
	InvalidConditionNumber    Code = 1758
	NotValidPassword          Code = 1819
	MustChangePassword        Code = 1820
	PasswordFormat            Code = 1827
	MustChangePasswordLogin   Code = 1862
	StackedWithoutHandler     Code = 3004
	ReferencedTrgDoesNotExist Code = 3011
	UserLockWrongName         Code = 3057
	UserLockDeadlock          Code = 3058
	AccountHasBeenLocked      Code = 3118
	UserDoesNotExist          Code = 3162
	UserAlreadyExists         Code = 3163
	UnknownAuthID             Code = 3523
	RoleNotGranted            Code = 3530
	RenameRole                Code = 3532
	IllegalPrivilegeLevel     Code = 3619
	RoleGrantedToItself       Code = 4027
	TrgExistsOnTable          Code = 4099
	TrgExistsOnOtherTable     Code = 4100
	UserLockOverlongName      Code = 4163
	ConflictingHint           Code = 3126
	UnresolvedHintName        Code = 3128
	SecureTransportRequired   Code = 3159
	VariableNotPersisted      Code = 3615
	MandatoryRole             Code = 3628
	NotHintUpdatable          Code = 3637
	SystemUserAsMandatoryRole Code = 3880
	SystemUserToMandatoryRole Code = 3897
	UnregisteredPrivilege     Code = 3929
	InvalidUserAttribute      Code = 3982
)

func init() {
	maps.Copy(laterMessages, map[Code]struct{ state, text string }{
		InvalidConditionNumber:    {"35000", "Invalid condition number"},
		NotValidPassword:          {"HY000", "Your password does not satisfy the current policy requirements"},
		MustChangePassword:        {"HY000", "You must reset your password using ALTER USER statement before executing this statement."},
		PasswordFormat:            {"HY000", "The password hash doesn't have the expected format."},
		MustChangePasswordLogin:   {"HY000", "Your password has expired. To log in you must change it using a client that supports expired passwords."},
		StackedWithoutHandler:     {"0Z002", "GET STACKED DIAGNOSTICS when handler not active"},
		ReferencedTrgDoesNotExist: {"HY000", "Referenced trigger '%s' for the given action time and event type does not exist."},
		UserLockWrongName:         {"42000", "Incorrect user-level lock name '%-.192s'. The name is empty, NULL, or can not be expressed in the current character-set."},
		UserLockDeadlock:          {"HY000", "Deadlock found when trying to get user-level lock; try rolling back transaction/releasing locks and restarting lock acquisition."},
		AccountHasBeenLocked:      {"HY000", "Access denied for user '%-.48s'@'%-.64s'. Account is locked."},
		UserDoesNotExist:          {"HY000", "Authorization ID %s does not exist."},
		UserAlreadyExists:         {"HY000", "Authorization ID %s already exists."},
		UnknownAuthID:             {"HY000", "Unknown authorization ID %s"},
		RoleNotGranted:            {"HY000", "%s is not granted to %s"},
		RenameRole:                {"HY000", "Renaming of a role identifier is forbidden"},
		IllegalPrivilegeLevel:     {"HY000", "Illegal privilege level specified for %s"},
		RoleGrantedToItself:       {"HY000", "User account %s is directly or indirectly granted to the role %s. The GRANT would create a loop"},
		TrgExistsOnTable:          {"HY000", "Trigger '%-.192s' already exists on the table '%-.192s'.'%-.192s'."},
		TrgExistsOnOtherTable:     {"HY000", "Trigger '%-.192s'.'%-.192s' already exists on a different table. The 'IF NOT EXISTS' clause is only supported for triggers associated with the same table."},
		UserLockOverlongName:      {"42000", "User-level lock name '%-.192s' should not exceed %d characters."},
		ConflictingHint:           {"HY000", "Hint %s is ignored as conflicting/duplicated"},
		UnresolvedHintName:        {"HY000", "Unresolved name '%s' for %s hint"},
		SecureTransportRequired:   {"HY000", "Connections using insecure transport are prohibited while --require_secure_transport=ON."},
		VariableNotPersisted:      {"HY000", "Variable %s does not exist in persisted config file"},
		MandatoryRole:             {"HY000", "The role %s is a mandatory role and can't be revoked or dropped. The restriction can be lifted by excluding the role identifier from the global variable mandatory_roles."},
		NotHintUpdatable:          {"HY000", "Variable '%s' cannot be set using SET_VAR hint."},
		SystemUserAsMandatoryRole: {"HY000", "Cannot set mandatory_roles: AuthId %s has 'SYSTEM_USER' privilege."},
		SystemUserToMandatoryRole: {"HY000", "AuthId %s is set as mandatory_roles. Cannot grant the 'SYSTEM_USER' privilege."},
		UnregisteredPrivilege:     {"HY000", "Dynamic privilege '%s' is not registered with the server."},
		InvalidUserAttribute:      {"HY000", "The user attribute must be a valid JSON object"},
	})
}
