package dashboard

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// A usersRequest lists Redis's users, or changes one.
type usersRequest struct {
	Action   string `json:"action"` // "": only list; create, password, rules, drop
	Name     []byte `json:"name"`
	Password string `json:"password"`
	Rules    string `json:"rules"`
	OldRules string `json:"old_rules"` // as the user saw them
}

type redisUser struct {
	Name   []byte `json:"name"`
	IsOpen bool   `json:"open"`  // any password is accepted
	Rules  string `json:"rules"` // without passwords
}

var errNoPassword = errors.New("the password must not be empty")

// manageUsers writes a change to the ACL file, if there is one.
func manageUsers(ctx context.Context, c *redisClient, r usersRequest) (any, error) {
	c.busy.Lock()
	defer c.busy.Unlock()
	if err := c.use(ctx, c.db); err != nil {
		return nil, err
	}
	users, err := c.listUsers()
	if err != nil || r.Action == "" {
		return map[string]any{"users": users}, err
	}
	if r.Action == "drop" && string(r.Name) == c.who.User { // that would close the connection before ACL SAVE
		return nil, errors.New("log in as another user to delete this one")
	}
	command, err := r.command(users)
	if err == nil {
		_, err = c.call(command...)
	}
	if err != nil {
		return nil, err
	}
	unsaved := ""
	if _, err := c.call("ACL", "SAVE"); err != nil {
		unsaved = err.Error()
	}
	return map[string]string{"unsaved": unsaved}, nil
}

func (c *redisClient) listUsers() (users []redisUser, err error) {
	lines, err := c.call("ACL", "LIST")
	for _, line := range lines.Values {
		name, rules, _ := strings.Cut(strings.TrimPrefix(string(line.Text), "user "), " ")
		words := strings.Split(rules, " ")
		user := redisUser{Name: []byte(name), IsOpen: slices.Contains(words, "nopass")}
		user.Rules = strings.Join(slices.DeleteFunc(words, func(w string) bool {
			return w == "nopass" || w == "sanitize-payload" || strings.HasPrefix(w, "#")
		}), " ")
		users = append(users, user)
	}
	return users, err
}

func (r *usersRequest) command(users []redisUser) ([]string, error) {
	set := []string{"ACL", "SETUSER", string(r.Name)}
	rules := strings.FieldsFunc(r.Rules, func(c rune) bool { return strings.ContainsRune(" \t\r\n", c) })
	switch i := slices.IndexFunc(users, func(u redisUser) bool { return string(u.Name) == string(r.Name) }); {
	case r.Password == "" && (r.Action == "create" || r.Action == "password"):
		return nil, errNoPassword
	case r.Action == "create" && i >= 0:
		return nil, errors.New("a user with this name already exists")
	case r.Action == "create":
		return slices.Concat(set, rules, []string{">" + r.Password}), nil
	case i < 0: // ACL SETUSER would create it
		return nil, errors.New("this user no longer exists")
	case r.Action == "password":
		return append(set, "resetpass", ">"+r.Password), nil
	case r.Action == "rules" && users[i].Rules != r.OldRules:
		return nil, errChanged
	case r.Action == "rules":
		return slices.Concat(set, []string{"resetkeys", "resetchannels", "clearselectors", "-@all"}, rules), nil
	case r.Action == "drop":
		return []string{"ACL", "DELUSER", string(r.Name)}, nil
	}
	return nil, fmt.Errorf("there is no action %q", r.Action)
}
