package resp

import (
	"fmt"
	"testing"
)

func TestFormFeedStaysInAWord(t *testing.T) {
	words, _ := AppendWords(nil, []byte("\fa\fb\tc\v'd'"))
	if have := fmt.Sprintf("%q", words); have != `["a\fb" "c\vd"]` {
		t.Error(have)
	}
}
