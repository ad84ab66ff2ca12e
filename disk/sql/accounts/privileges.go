package accounts

import "strings"

// Privileges is a set of privileges.
type Privileges uint32

// The bits are in the order in which SHOW GRANTS lists them.
const (
	Select Privileges = 1 << iota
	Insert
	Update
	Delete
	Create
	Drop
	Reload
	Shutdown
	Process
	File
	GrantOption
	References
	Index
	Alter
	ShowDatabases
	Super
	CreateTemporary
	LockTables
	Execute
	ReplicationSlave
	ReplicationClient
	CreateView
	ShowView
	CreateRoutine
	AlterRoutine
	CreateUser
	Event
	Trigger
	CreateTablespace
	CreateRole
	DropRole

	allPrivileges     = CreateTablespace<<1 - 1 // of MySQL 5.5
	columnPrivileges  = Select | Insert | Update | References
	TablePrivileges   = columnPrivileges | Delete | Create | Drop | GrantOption | Index | Alter | CreateView | ShowView | Trigger
	routinePrivileges = Execute | AlterRoutine | GrantOption
	schemaPrivileges  = TablePrivileges | CreateTemporary | LockTables | Execute | CreateRoutine | AlterRoutine | Event
)

// privilegeNames holds each privilege's name in statements, its column in the tables user, db and host, and its SET
// member in the other grant tables.
var privilegeNames = []struct{ name, column, member string }{
	{"SELECT", "Select_priv", "Select"},
	{"INSERT", "Insert_priv", "Insert"},
	{"UPDATE", "Update_priv", "Update"},
	{"DELETE", "Delete_priv", "Delete"},
	{"CREATE", "Create_priv", "Create"},
	{"DROP", "Drop_priv", "Drop"},
	{"RELOAD", "Reload_priv", ""},
	{"SHUTDOWN", "Shutdown_priv", ""},
	{"PROCESS", "Process_priv", ""},
	{"FILE", "File_priv", ""},
	{"GRANT", "Grant_priv", "Grant"},
	{"REFERENCES", "References_priv", "References"},
	{"INDEX", "Index_priv", "Index"},
	{"ALTER", "Alter_priv", "Alter"},
	{"SHOW DATABASES", "Show_db_priv", ""},
	{"SUPER", "Super_priv", ""},
	{"CREATE TEMPORARY TABLES", "Create_tmp_table_priv", ""},
	{"LOCK TABLES", "Lock_tables_priv", ""},
	{"EXECUTE", "Execute_priv", "Execute"},
	{"REPLICATION SLAVE", "Repl_slave_priv", ""},
	{"REPLICATION CLIENT", "Repl_client_priv", ""},
	{"CREATE VIEW", "Create_view_priv", "Create View"},
	{"SHOW VIEW", "Show_view_priv", "Show view"},
	{"CREATE ROUTINE", "Create_routine_priv", ""},
	{"ALTER ROUTINE", "Alter_routine_priv", "Alter Routine"},
	{"CREATE USER", "Create_user_priv", ""},
	{"EVENT", "Event_priv", ""},
	{"TRIGGER", "Trigger_priv", "Trigger"},
	{"CREATE TABLESPACE", "Create_tablespace_priv", ""},
	{"CREATE ROLE", "Create_role_priv", ""},
	{"DROP ROLE", "Drop_role_priv", ""},
}

// globalPrivileges returns the static privileges that mysql.user can hold.
func (a *Accounts) globalPrivileges() Privileges {
	if a.personality.HasRoles() {
		return allPrivileges | CreateRole | DropRole
	}
	return allPrivileges
}

// privilegeByName returns the privilege that a statement names. USAGE is the empty set.
func privilegeByName(name string) Privileges {
	for i := range privilegeNames {
		if strings.EqualFold(privilegeNames[i].name, name) {
			return 1 << i
		}
	}
	return 0
}

// String lists the privileges as error messages do.
func (p Privileges) String() string {
	var names []string
	for i := range privilegeNames {
		if p>>i&1 != 0 {
			names = append(names, privilegeNames[i].name)
		}
	}
	if names == nil {
		return "USAGE"
	}
	return strings.Join(names, ",")
}

// parsePrivilegeSet parses a SET value of tables_priv, columns_priv or procs_priv.
func parsePrivilegeSet(text string) (p Privileges) {
	for name := range strings.SplitSeq(text, ",") {
		for i := range privilegeNames {
			if name != "" && strings.EqualFold(privilegeNames[i].member, name) {
				p |= 1 << i
			}
		}
	}
	return p
}

// formatSet is the inverse of parsePrivilegeSet.
func (p Privileges) formatSet() string {
	var names []string
	for i := range privilegeNames {
		if p>>i&1 != 0 {
			names = append(names, privilegeNames[i].member)
		}
	}
	return strings.Join(names, ",")
}
