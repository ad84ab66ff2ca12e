package accounts

import (
	"testing"

	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/internal/varbin"
)

func TestEncodingKeepsAccountState(t *testing.T) {
	a, err := Load(store{"user": {{"User": "u", "Host": "%", "account_locked": "Y", "password_expired": "Y", lifetimeColumn: "7",
		passwordChangedColumn: "2020-01-02 03:04:05", attributesColumn: `{"metadata": {"comment": "kept"}}`}}}, nil, personality.MySQL84)
	if err != nil {
		t.Fatal(err)
	}
	in := varbin.NewReader(a.AppendEncoded(nil))
	if got := Decode(&in).users[0]; in.Err() != nil || got != a.users[0] {
		t.Errorf("got %+v, %v\nwant %+v", got, in.Err(), a.users[0])
	}
}
