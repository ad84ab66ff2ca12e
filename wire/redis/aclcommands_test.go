package redis

import (
	"strings"
	"testing"
)

func TestUnusualCharactersInRules(t *testing.T) {
	c := newRig(t).dial()
	c.expect("+OK", "acl", "setuser", "u", "", "+publish", "&a[bc]", "(+get ~a\u00a0b ~f(*))")
	for request, allowed := range map[string]bool{"get f(x)": true, "get f(x": false, "get a\u00a0b": true, "publish ab x": true, "publish a[bc] x": false} {
		if have := c.call(strings.Split("acl dryrun u "+request, " ")...); (have == "+OK\r\n") != allowed {
			t.Errorf("%s: %q", request, have)
		}
	}
	for _, args := range [][2]string{{"u", "+select|0 +@all"}, {"u", "~a\v+@all"}, {"u", "&a\f+@all"}, {"u\v+@all", "on"}} {
		if c.call("acl", "setuser", args[0], args[1])[0] != '-' {
			t.Errorf("%q is accepted, and would grant all commands when it is saved and loaded", args)
		}
	}
}

func TestParenthesesInSelectorsAreReadBack(t *testing.T) {
	users := newRig(t).server.users
	for _, rules := range []string{"(+get ~f(*))", "(+get %R~a) ~b &c(d)),(+set ~e) &*)", "(+echo|a) +echo|b)", "(~a),+@all,~f(x)"} {
		if err := users.Set("u", strings.Split("reset,"+rules, ",")); err != nil {
			t.Fatal(err)
		}
		saved := users.Find("u").Text(users)
		if err := users.Load("file", "user "+saved, nil); err != nil || users.Find("u").Text(users) != saved {
			t.Errorf("%s is loaded as %s: %v", saved, users.Find("u").Text(users), err)
		}
		if err := users.Replace("u", saved); err != nil {
			t.Errorf("another node refuses %s: %v", saved, err)
		}
	}
}

func TestUserChangesDuringLogin(t *testing.T) {
	r := newRig(t)
	c, admin := r.dial(), r.dial()
	admin.pipeline("acl setuser u on nopass ~* &* +@all")
	s, checked := c.session.(*session), r.server.users.Authenticate("u", "")
	if admin.pipeline("acl setuser u -get"); !s.setUser(checked) || s.user.Free() {
		t.Error("the client does not have the new rules")
	}
	if admin.pipeline("acl deluser u"); s.setUser(checked) {
		t.Error("the client has logged in as a deleted user")
	}
}

func TestUserChangesDuringATurn(t *testing.T) {
	r := newRig(t)
	reader, subscriber, admin := r.dial(), r.dial(), r.dial()
	admin.pipeline("acl setuser u on nopass ~* &* +@all")
	reader.pipeline("auth u x; blpop q 0")
	subscriber.pipeline("auth u x; subscribe news")
	if err := r.server.users.Set("u", []string{"resetkeys", "resetchannels"}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []*rigClient{reader, subscriber} { // simulates a call of usersChanged just before the clients blocked and subscribed
		c.session.(*session).newUser.Store(r.server.users.Find("u"))
	}
	r.resume()
	admin.pipeline("rpush q x")
	if reader.expectNext("-NOPERM"); !subscriber.closed {
		t.Error("the subscriber is still connected")
	}
}
