package accounts

import (
	"slices"
	"strings"
)

// RoleTables are the grant tables that MySQL 5.5 lacks.
var RoleTables = []string{"role_edges", "default_roles", "global_grants"}

// Column types of the grant tables.
const (
	hostType    = " char(60) COLLATE utf8_bin NOT NULL DEFAULT ''"
	userType    = " char(32) COLLATE utf8_bin NOT NULL DEFAULT ''"
	accountType = " char(93) CHARACTER SET utf8 COLLATE utf8_bin NOT NULL DEFAULT ''"
	flagType    = " enum('N','Y') CHARACTER SET utf8 NOT NULL DEFAULT 'N'"
)

// UpgradeSQL returns the statements that give the grant tables the layout of MySQL 8, or nil if they have it. The
// argument lists the columns of mysql.user. Password is dropped last, so an interrupted upgrade is resumed.
func UpgradeSQL(columns []string) []string {
	if !slices.Contains(columns, "Password") && slices.Contains(columns, "Create_role_priv") {
		return nil
	}
	const options = ") ENGINE=MyISAM DEFAULT CHARSET=utf8 COLLATE=utf8_bin"
	statements := append(createTablesSQL(),
		"CREATE TABLE IF NOT EXISTS role_edges (FROM_HOST"+hostType+", FROM_USER"+userType+", TO_HOST"+hostType+", TO_USER"+userType+
			", WITH_ADMIN_OPTION"+flagType+", PRIMARY KEY (FROM_HOST, FROM_USER, TO_HOST, TO_USER)"+options,
		"CREATE TABLE IF NOT EXISTS default_roles (HOST"+hostType+", USER"+userType+", DEFAULT_ROLE_HOST"+hostType+", DEFAULT_ROLE_USER"+userType+
			", PRIMARY KEY (HOST, USER, DEFAULT_ROLE_HOST, DEFAULT_ROLE_USER)"+options,
		"CREATE TABLE IF NOT EXISTS global_grants (USER"+userType+", HOST"+hostType+", PRIV char(32) CHARACTER SET utf8 NOT NULL DEFAULT ''"+
			", WITH_GRANT_OPTION"+flagType+", PRIMARY KEY (USER, HOST, PRIV)"+options,
		// A full dump of MySQL 8 fills these two without creating them. The server does not use them.
		"CREATE TABLE IF NOT EXISTS innodb_table_stats (database_name varchar(64), table_name varchar(199), last_update timestamp NULL"+
			", n_rows bigint unsigned, clustered_index_size bigint unsigned, sum_of_other_index_sizes bigint unsigned"+options,
		"CREATE TABLE IF NOT EXISTS innodb_index_stats (database_name varchar(64), table_name varchar(199), index_name varchar(64), last_update timestamp NULL"+
			", stat_name varchar(64), stat_value bigint unsigned, sample_size bigint unsigned, stat_description varchar(1024)"+options,
		"ALTER DATABASE mysql CHARACTER SET utf8mb4",
		"ALTER TABLE db MODIFY User"+userType,
		"ALTER TABLE columns_priv MODIFY User"+userType,
		"ALTER TABLE tables_priv MODIFY User"+userType+", MODIFY Grantor"+accountType,
		"ALTER TABLE procs_priv MODIFY User"+userType+", MODIFY Grantor"+accountType,
		"ALTER TABLE proxies_priv MODIFY User"+userType+", MODIFY Proxied_user"+userType+", MODIFY Grantor"+accountType,
		"ALTER TABLE proc MODIFY definer"+accountType,
		"ALTER TABLE event MODIFY definer"+accountType,
	)
	alter := "ALTER TABLE user MODIFY User" + userType
	for _, column := range []string{
		"Password char(41) CHARACTER SET latin1 COLLATE latin1_bin", // NULL: a dump of MySQL 5.7 has replaced the table
		"plugin char(64) COLLATE utf8_bin NOT NULL DEFAULT ''", "authentication_string text COLLATE utf8_bin", "password_expired" + flagType,
		passwordChangedColumn + " timestamp NULL", lifetimeColumn + " smallint unsigned", "account_locked" + flagType,
		"Create_role_priv" + flagType, "Drop_role_priv" + flagType, "Password_reuse_history smallint unsigned",
		"Password_reuse_time smallint unsigned", "Password_require_current enum('N','Y') CHARACTER SET utf8", "User_attributes json",
	} {
		if !slices.Contains(columns, strings.Fields(column)[0]) {
			alter += ", ADD " + column
		}
	}
	return append(statements, alter,
		"UPDATE user SET authentication_string = Password, plugin = IF(Password = '', '"+SHA2Plugin+"', '"+NativePlugin+"')"+
			" WHERE Password IS NOT NULL AND plugin IN ('', 'mysql_old_password', '"+NativePlugin+"')",
		"UPDATE user SET Create_role_priv = Create_user_priv, Drop_role_priv = Create_user_priv",
		"REPLACE INTO global_grants SELECT User, Host, name, Grant_priv FROM user, (SELECT '"+strings.Join(dynamicPrivileges, "' name UNION ALL SELECT '")+
			"') p WHERE Super_priv = 'Y' ORDER BY 1, 2, 3",
		"ALTER TABLE user DROP Password, ALTER plugin SET DEFAULT '"+SHA2Plugin+"'")
}
