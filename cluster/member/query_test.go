package member

import (
	"errors"
	"testing"
)

func TestOlderReleasesDoNotKnowAQuery(t *testing.T) {
	for release, reply := range map[string]string{"0.3.0": "404 page not found", "1.0.0-rc1": "its version is too old for this"} {
		if err := toQueryError(errors.New(reply)); !errors.Is(err, ErrUnknownQuery) {
			t.Errorf("%s: %v is not recognized", release, err)
		}
	}
}
