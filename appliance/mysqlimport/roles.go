package mysqlimport

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// This file prepares accounts for a target with the grant tables of MySQL 8.

// roleTables are the grant tables that MySQL 8 has added.
var roleTables = []string{"role_edges", "default_roles", "global_grants"}

func (c *conn) grantTables() []string {
	if c.is8 {
		return slices.Concat(grantTables, roleTables)
	}
	return grantTables
}

// ownerColumns returns the columns that say which account a row of a grant table belongs to.
func ownerColumns(table string) (user, host string) {
	if table == "role_edges" {
		return "to_user", "to_host"
	}
	return "user", "host"
}

const nativePlugin = "mysql_native_password"

// unsupportedAttributes are the keys of User_attributes that panda would not act on, with their descriptions.
var unsupportedAttributes = [][2]string{{"Restrictions", "partial revokes"}, {"additional_password", "a second password"},
	{"multi_factor_authentication", "several authentication factors"}, {"Password_locking", "FAILED_LOGIN_ATTEMPTS"}}

// adaptFrom8 checks an account of MySQL 8. With partial_revokes, the source has no wildcards in database names.
func (a *account) adaptFrom8(partialRevokes bool) {
	for _, r := range a.rows["user"] {
		if plugin := r["plugin"]; plugin != nativePlugin && plugin != "caching_sha2_password" {
			a.refusal = "it logs in through the plugin " + plugin
		}
		var attributes map[string]json.RawMessage
		if json.Unmarshal([]byte(cmp.Or(r["user_attributes"], "{}")), &attributes) != nil {
			a.refusal = "its attributes are not a JSON object"
		}
		for _, attribute := range unsupportedAttributes {
			if attributes[attribute[0]] != nil {
				a.refusal = "it has " + attribute[1]
			}
		}
		if strings.Trim(r["password_reuse_history"]+r["password_reuse_time"], "0") != "" || r["password_require_current"] == "Y" {
			a.refusal = "it has PASSWORD HISTORY, PASSWORD REUSE INTERVAL or PASSWORD REQUIRE CURRENT"
		}
	}
	for _, r := range a.rows["global_grants"] {
		if r["priv"] == "SET_USER_ID" { // MySQL 8.4 has split this privilege
			other := maps.Clone(r)
			r["priv"], other["priv"] = "SET_ANY_DEFINER", "ALLOW_NONEXISTENT_DEFINER"
			a.rows["global_grants"] = append(a.rows["global_grants"], other)
		}
	}
	for _, r := range a.rows["db"] {
		if partialRevokes {
			r["db"] = strings.NewReplacer(`\`, `\\`, "_", `\_`, "%", `\%`).Replace(r["db"])
		}
	}
}

// upgrade gives an account of an older server the columns of MySQL 8. It follows the method `translate`.
func (a *account) upgrade() {
	const oldHashLength = 16
	for _, r := range a.rows["user"] {
		if len(r["password"]) == oldHashLength {
			a.refusal = cmp.Or(a.refusal, "its password has the hash of MySQL 4.0; set it again with old_passwords=0")
		}
		r["plugin"], r["authentication_string"] = nativePlugin, r["password"]
		r["create_role_priv"], r["drop_role_priv"], a.needsDynamic = r["create_user_priv"], r["create_user_priv"], r["super_priv"] == "Y"
		delete(r, "account_locked") // the hash locks the account
	}
}

// grantDynamic gives an older server's account the privileges into which MySQL 8 has divided SUPER.
func (a *account) grantDynamic(c *conn) error {
	return c.exec("INSERT INTO mysql.global_grants SELECT DISTINCT " + quoteString(a.user) + ", " + quoteString(a.host) + ", PRIV, " +
		quoteString(a.rows["user"][0]["grant_priv"]) + " FROM mysql.global_grants")
}

// withRoles returns the account and all roles that it has, directly or through other roles.
func (a *account) withRoles(byName map[accountName]*account) []*account {
	all := []*account{a}
	for i := 0; i < len(all); i++ {
		for _, r := range all[i].rows["role_edges"] {
			if role := byName[accountName{r["from_user"], r["from_host"]}]; role != nil && !slices.Contains(all, role) {
				all = append(all, role)
			}
		}
	}
	return all
}
