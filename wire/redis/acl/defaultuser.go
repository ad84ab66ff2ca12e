package acl

import (
	"slices"
	"strings"
)

// The default user can get its password from a setting instead of from its own rules. Its line in a file therefore has
// three forms: with passwords; with `resetpass` alone, if all passwords were revoked; and with `nopass` or without any
// rule about passwords, which leaves the password to the setting.

// HasPasswordRules reports whether the user was given passwords, or has had them revoked.
func (u *User) HasPasswordRules() bool { return u.hasPasswordRules }

// HasPassword reports whether password is among the user's passwords.
func (u *User) HasPassword(password string) bool { return !u.noPass && u.knows(password) }

// HasOnlyPassword reports whether password is the user's only password.
func (u *User) HasOnlyPassword(password string) bool {
	return len(u.passwords) == 1 && u.knows(password)
}

// HasSamePasswords reports whether both users accept the same passwords.
func (u *User) HasSamePasswords(other *User) bool {
	return u.noPass == other.noPass && slices.Equal(u.passwords, other.passwords)
}

// IsImplicit reports whether this is the default user that exists without any rules.
func (u *User) IsImplicit() bool { return u.implicit }

// ChangeDefault replaces the default user with the result of change.
func (x *Users) ChangeDefault(change func(*User) *User) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.all["default"] = change(x.all["default"])
}

// Enabled reports whether the user is on.
func (u *User) Enabled() bool { return u.on }

// WithPassword returns a copy of the user that has only the given password.
func (u *User) WithPassword(password string) *User {
	u = u.clone()
	u.noPass, u.hasPasswordRules, u.passwords = false, true, []string{hash(password)}
	return u
}

// Line returns the user's line in a file.
func (u *User) Line(x *Users) string {
	if u.Name == "default" && !u.noPass && len(u.passwords) == 0 {
		return "user default resetpass" + strings.TrimPrefix(u.Text(x), "default")
	}
	return "user " + u.Text(x)
}

// LineWithoutPasswords returns a line that has no rule about passwords. Redis admits nobody as such a user.
func (u *User) LineWithoutPasswords(x *Users) string {
	u = u.clone()
	u.noPass, u.passwords = false, nil
	return "user " + u.Text(x)
}

// ReplaceDefaultPasswords changes the text of an ACL file so that password is the default user's only one. It changes
// nothing if the file leaves the password to a setting.
func ReplaceDefaultPasswords(text, password string) string {
	isPasswordRule := func(rule string) bool {
		return strings.ContainsAny(rule[:1], "><#!") || strings.EqualFold(rule, "resetpass")
	}
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		words := strings.FieldsFunc(line, isSpace)
		if len(words) > 2 && words[0] == "user" && words[1] == "default" && slices.ContainsFunc(words, isPasswordRule) {
			lines[i] = strings.Join(append(slices.DeleteFunc(words, isPasswordRule), "#"+hash(password)), " ")
		}
	}
	return strings.Join(lines, "\n")
}
