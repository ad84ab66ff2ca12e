package cli

import "testing"

func TestSpreadsheetTextIsEscaped(t *testing.T) {
	for text, want := range map[string]string{
		"=1+2": "'=1+2", "+49 30": "'+49 30", "-x": "'-x", "@SUM(A1)": "'@SUM(A1)", "\t=1": "'\t=1", "=a,b": `"'=a,b"`, "a=b": "a=b", "": `""`,
	} {
		if got := string((&csvFormat{mark: true}).appendText(nil, []byte(text))); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
	if got := string(new(csvFormat).appendText(nil, []byte("=1+2"))); got != "=1+2" {
		t.Errorf("without --bom a text becomes %q", got)
	}
}
