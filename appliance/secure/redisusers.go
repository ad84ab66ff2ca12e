package secure

import (
	"slices"
	"strings"
)

// warnOfOpenRedisUsers names the users whose rules admit any password.
func (p *Plan) warnOfOpenRedisUsers() {
	var names []string
	for _, user := range p.Node.Redis.Users() {
		if user[0] != "default" && isOpen(user[1:]) {
			names = append(names, user[0])
		}
	}
	if slices.Sort(names); names != nil {
		p.tell("    WARNING: these Redis users stay open until you replace their nopass rule with a password: %s", strings.Join(names, ", "))
	}
}

// isOpen reports whether ACL rules leave a new user enabled and without a password.
func isOpen(rules []string) bool {
	enabled, noPassword := false, false
	for _, rule := range rules {
		switch rule = strings.ToLower(rule); {
		case rule == "on", rule == "off":
			enabled = rule == "on"
		case rule == "reset":
			enabled, noPassword = false, false
		case rule == "nopass", rule == "resetpass", strings.HasPrefix(rule, ">"), strings.HasPrefix(rule, "#"):
			noPassword = rule == "nopass"
		}
	}
	return enabled && noPassword
}
