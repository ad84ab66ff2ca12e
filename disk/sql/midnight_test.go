package sql_test

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

// TestDateEqualsMidnight cannot use recorded results, because MySQL 5.5.9 and 5.7 both lose the date.
func TestDateEqualsMidnight(t *testing.T) {
	s, err := sqltest.Connect()
	if err != nil {
		t.Fatal(err)
	}
	sqltest.Run(s, "SET time_zone = '+00:00', timestamp = 1583316672")
	for _, date := range []string{"CURDATE()", "DATE(NOW())", "CAST('2020-03-04' AS DATE)", "(SELECT MAX(CURDATE()))", "MAKEDATE(2020, 64)", "FROM_DAYS(737853)"} {
		have := strings.Join(strings.Fields(sqltest.Run(s, "SELECT CONCAT_WS(' ', ADDTIME("+date+", '09:30'), TIME("+date+")) v")), " ")
		if want := "v 2020-03-04 09:30:00 00:00:00"; have != want {
			t.Errorf("%s gives %q, want %q", date, have, want)
		}
	}
}
