package accounts

import (
	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

const (
	attributesColumn   = "User_attributes" // of mysql.user: a JSON object
	metadataKey        = "metadata"        // its member for COMMENT and ATTRIBUTE
	attributesBytesMax = 64 << 10          // all accounts are in memory
)

func objectOf(key string, v jsondoc.Value) jsondoc.Value {
	return jsondoc.OfObject([]jsondoc.Member{{Key: []byte(key), Value: v}})
}

func textOf(v jsondoc.Value) string {
	return string(v.AppendStyled(nil, jsondoc.Style{PointZero: true}))
}

func parseObject(text []byte) (object jsondoc.Value, ok bool) {
	object, err := jsondoc.ParseKeeping(text, true)
	return object, err == nil && object.Kind() == jsondoc.Object
}

// attribute returns the JSON text of a member of the account's attributes, or "".
func (l *Login) attribute(key string) string {
	if all, ok := parseObject([]byte(l.attributes)); ok {
		if i, found := all.Find([]byte(key)); found {
			return textOf(all.At(i))
		}
	}
	return ""
}

// hasUnenforcedAttributes reports whether the attributes may limit the account in a way that panda does not.
func (l *Login) hasUnenforcedAttributes() bool {
	if l.attributes == "" {
		return false
	}
	_, readable := parseObject([]byte(l.attributes))
	return !readable || l.attribute("Restrictions") != "" || l.attribute("multi_factor_authentication") != ""
}

// changedAttributes merges a statement's COMMENT or ATTRIBUTE into the attributes of an account, which is nil if it is new.
func changedAttributes(s *ast.CreateUser, old *userRow) (string, error) {
	tooLong := errno.New(errno.DataTooLong, attributesColumn, 1)
	if len(s.Comment)+len(s.Attribute) > attributesBytesMax {
		return "", tooLong
	}
	metadata, ok := objectOf("comment", jsondoc.OfString(s.Comment)), true
	if s.Attribute != nil {
		metadata, ok = parseObject(s.Attribute)
	}
	if !ok {
		return "", errno.New(errno.InvalidUserAttribute)
	}
	all := objectOf(metadataKey, metadata)
	if old != nil {
		if before, ok := parseObject([]byte(old.attributes)); ok {
			all = jsondoc.Patch(before, all)
		}
	}
	if all.Size() > attributesBytesMax {
		return "", tooLong
	}
	return textOf(all), nil
}

// attributeRows returns the rows of information_schema.USER_ATTRIBUTES.
func (r *SecurityContext) attributeRows() (rows [][]any) {
	seesAll := r.RequireTable(Select, "mysql", "user") == nil || r.RequireTable(Update, "mysql", "user") == nil
	for _, u := range r.accounts.users {
		if seesAll || r.IsAccount(u.User, u.Host) {
			row := []any{u.User, u.Host, nil}
			if text := u.attribute(metadataKey); text != "" {
				row[2] = text
			}
			rows = append(rows, row)
		}
	}
	return rows
}
