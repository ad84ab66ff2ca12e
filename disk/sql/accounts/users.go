package accounts

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// WithCredentials returns a copy of the statement in which the IDENTIFIED clauses have their stored form. The grant
// tables and the binary log thus get the same salt. The parameter `current` is CURRENT_USER.
func (a *Accounts) WithCredentials(s *ast.CreateUser, current Name) (_ *ast.CreateUser, err error) {
	s = new(*s)
	s.Users = slices.Clone(s.Users)
	for i := range s.Users {
		u := &s.Users[i]
		if u.Plugin == "" && u.Password == nil || u.Hashed {
			continue
		}
		if !a.personality.HidesPasswords() && !s.Alter && (u.Plugin == "" || u.Password == nil) { // a form of MySQL 5.5
			continue
		}
		plugin := NativePlugin
		if old := a.find(nameOf(u.Account, current)); old != nil && s.Alter {
			plugin = cmp.Or(old.Plugin, plugin)
		} else if a.personality.DefaultsToSHA2() {
			plugin = SHA2Plugin
		}
		if u.Stored, err = a.credential(u, cmp.Or(strings.ToLower(u.Plugin), plugin)); err != nil {
			return nil, err
		}
	}
	return s, nil
}

func (a *Accounts) credential(u *ast.User, plugin string) (*ast.Credential, error) {
	hash := string(u.Auth)
	switch {
	case plugin != NativePlugin && (plugin != SHA2Plugin || !a.personality.HasRoles()):
		return nil, errno.New(errno.PluginIsNotLoaded, plugin)
	case hash != "":
		if plugin == SHA2Plugin && roundsOf(hash) == 0 || plugin == NativePlugin && (len(hash) != nativeHashLength || hash[0] != '*' || !utf8.ValidString(hash)) {
			return nil, errno.New(errno.PasswordFormat)
		}
	case plugin == NativePlugin:
		hash = Hash(u.Password)
	case len(u.Password) > sha2PasswordMax:
		return nil, errno.New(errno.NotValidPassword)
	default:
		hash = SHA2Hash(u.Password)
	}
	return &ast.Credential{Plugin: plugin, Hash: hash}, nil
}

// Create returns the changes for CREATE USER and CREATE ROLE. The statement comes from WithCredentials.
func (a *Accounts) Create(s *ast.CreateUser, by *Grantor) (changes []Change, err error) {
	failed := failures{operation: "CREATE " + userOrRole(s.Role)}
	for i := range s.Users {
		n := by.nameOf(s.Users[i].Account)
		set, err := a.userColumns(s, &s.Users[i], nil, by)
		if err != nil {
			return changes, err
		}
		switch repeated := isChangedBy(changes, n.User, n.Host); {
		case s.IfClause && (repeated || a.find(n) != nil):
			by.Warn("Note", errno.New(errno.UserAlreadyExists, n.literal()))
		case repeated || a.accountRows(n.User, n.Host) != nil || s.Expire && n.User == "": // a new account must not inherit the grants of a deleted one
			failed.add(n.User, n.Host)
		default:
			roles, err := a.initialRoles(n, s.DefaultRoles, by)
			if err != nil {
				return nil, err
			}
			changes = append(append(changes, Change{"user", accountKey(n.User, n.Host), set}), roles...)
		}
	}
	return changes, failed.err()
}

func userOrRole(role bool) string {
	if role {
		return "ROLE"
	}
	return "USER"
}

// Alter returns the changes for ALTER USER. The statement comes from WithCredentials.
func (a *Accounts) Alter(s *ast.CreateUser, by *Grantor) (changes []Change, err error) {
	failed := failures{operation: "ALTER USER"}
	for i := range s.Users {
		u := &s.Users[i]
		n := by.nameOf(u.Account)
		if err := by.checkAlter(s, u); err != nil {
			return nil, err
		}
		switch old := a.find(n); {
		case old == nil && s.IfClause:
			by.Warn("Note", errno.New(errno.UserDoesNotExist, n.literal()))
		case old == nil && s.SetPassword:
			return nil, errno.New(errno.PasswordNoMatch)
		case old == nil && s.DefaultRoles != nil:
			return nil, errno.New(errno.UnknownAuthID, n)
		case old == nil || s.Expire && n.User == "":
			failed.add(n.User, n.Host)
		default:
			more, err := a.alterUser(s, u, old, by)
			if err != nil {
				return nil, err
			}
			changes = append(changes, more...)
		}
	}
	if err := failed.err(); err != nil {
		return nil, err
	}
	return changes, nil
}

func (a *Accounts) alterUser(s *ast.CreateUser, u *ast.User, old *userRow, by *Grantor) ([]Change, error) {
	if s.DefaultRoles != nil {
		return a.setDefaultRoles(by.nameOf(u.Account), s.DefaultRoles, by.AssumesRoles)
	}
	set, err := a.userColumns(s, u, old, by)
	if len(set) == 0 {
		return nil, err
	}
	return []Change{{"user", accountKey(old.User, old.Host), set}}, nil
}

// checkAlter checks the privilege for ALTER USER. Named users may change their own password and default roles.
func (g *Grantor) checkAlter(s *ast.CreateUser, u *ast.User) error {
	r, n := g.Context, g.nameOf(u.Account)
	switch own := n.User != "" && r.IsAccount(n.User, n.Host); {
	case own && s.OptionsText == "" && u.Plugin == "" && !u.Hashed, r.Global&CreateUser != 0, r.OnSchema("mysql")&Update != 0:
		return nil
	case s.SetPassword:
		return r.DeniedSchema("mysql")
	}
	return r.RequireGlobal(CreateUser)
}

// SetsOwnPassword reports whether a statement gives the context's account, and no other, a new password.
func (r *SecurityContext) SetsOwnPassword(s *ast.CreateUser) bool {
	u := &s.Users[0]
	return s.Alter && len(s.Users) == 1 && (u.Password != nil || u.Auth != nil) && nameOf(u.Account, r.account()) == r.account()
}

// userColumns returns the columns of mysql.user that a statement sets. The parameter `old` is nil for a new account.
func (a *Accounts) userColumns(s *ast.CreateUser, u *ast.User, old *userRow, by *Grantor) (set map[string]string, err error) {
	switch c := u.Stored; {
	case c == nil:
		if set, err = by.authColumns(u); err != nil {
			return nil, err
		}
	case a.personality.HasRoles():
		onlyPlugin := old != nil && u.Password == nil && u.Auth == nil // the user must choose a password
		set = map[string]string{"plugin": c.Plugin, "authentication_string": c.Hash, "password_expired": yesOrNo(onlyPlugin)}
	case old != nil && u.Password == nil && u.Auth == nil:
		return nil, errno.New(errno.NotSupportedYet, "changing the plugin without a password in a data directory of MySQL 5.5")
	default:
		set = map[string]string{"plugin": "", "authentication_string": "", "Password": c.Hash}
	}
	if setOptionColumns(set, s.Limits, s.TLS); !a.personality.HasRoles() {
		return set, nil
	}
	if _, given := set["authentication_string"]; old == nil && !given { // audits look for an empty string, not for NULL
		set["authentication_string"] = ""
	}
	if old == nil || u.Stored != nil || s.Lifetime != nil && old.PasswordChanged == 0 {
		set[passwordChangedColumn] = fmt.Sprint(by.Now.Unix())
	}
	if s.Lifetime != nil {
		set[lifetimeColumn] = fmt.Sprint(*s.Lifetime)
	}
	if s.Expire {
		set["password_expired"] = "Y"
	}
	if s.Lock || s.Unlock {
		set["account_locked"] = yesOrNo(s.Lock)
	}
	if s.Comment != nil || s.Attribute != nil {
		if set[attributesColumn], err = changedAttributes(s, old); err != nil {
			return nil, err
		}
	}
	return set, nil
}

// setOptionColumns sets the columns of mysql.user for the clauses WITH and REQUIRE.
func setOptionColumns(set map[string]string, limits map[string]uint64, require ast.TLSRequirement) {
	for _, limit := range resourceLimits {
		if n, ok := limits[limit.name]; ok {
			set[limit.column] = fmt.Sprint(n)
		}
	}
	if kind := require.Kind; kind != ast.TLSUnchanged {
		set["ssl_type"] = map[ast.TLSKind]string{ast.TLSSSL: "ANY", ast.TLSX509: "X509", ast.TLSSpecified: "SPECIFIED"}[kind]
		set["ssl_cipher"], set["x509_issuer"], set["x509_subject"] = require.Cipher, require.Issuer, require.Subject
	}
}

func yesOrNo(yes bool) string {
	if yes {
		return "Y"
	}
	return "N"
}
