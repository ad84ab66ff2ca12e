package mysqlsql

import (
	"encoding/json"
	"os"
	"testing"
)

const recordedFile = "testdata/recorded.json"

// An answer is MySQL's reply to "SELECT expression".
type answer struct{ Expression, Reply string }

// A recording holds MySQL's answers in TestExpressions, for machines that have no MySQL.
type recording struct {
	Definition []byte     // the table's .frm
	Rows       [][][]byte // its values as texts
	Answers    []answer
}

func record(t *testing.T, from *table, answers []answer) {
	text, err := json.MarshalIndent(&recording{from.file, from.texts, answers}, "", " ")
	if err == nil {
		err = os.WriteFile(recordedFile, append(text, '\n'), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// TestRecorded needs no MySQL server, because it compares with recorded answers.
func TestRecorded(t *testing.T) {
	text, err := os.ReadFile(recordedFile)
	if err != nil {
		t.Fatal(err)
	}
	var heard recording
	if err := json.Unmarshal(text, &heard); err != nil {
		t.Fatal(err)
	}
	from, local := read(t, heard.Definition, heard.Rows), session()
	for _, a := range heard.Answers {
		if have := computed(local, a.Expression, from).String(); have != a.Reply {
			t.Errorf("%s\n\twant %s\n\thave %s", a.Expression, a.Reply, have)
		}
	}
}
