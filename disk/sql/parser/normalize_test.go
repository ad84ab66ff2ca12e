package parser

import (
	"fmt"
	"testing"
)

func TestOf(t *testing.T) {
	for text, want := range map[string]string{
		"SELECT 1":                                              "SELECT 1 []",
		"select c from t where id=5;":                           "",
		"SELECT c FROM t WHERE id = 5 ":                         "SELECT c FROM t WHERE id = ? [5]",
		"SELECT 'a' FROM t WHERE a='b' AND b<7":                 "SELECT 'a' FROM t WHERE a=? AND b<? [b 7]",
		"SELECT c FROM t WHERE id BETWEEN 5 AND 104 ORDER BY 1": "SELECT c FROM t WHERE id BETWEEN ? AND ? ORDER BY 1 [5 104]",
		"SELECT c FROM t WHERE id in (5, 'x') LIMIT 3":          "SELECT c FROM t WHERE id in (?, ?) LIMIT 3 [5 x]",
		"SELECT c FROM t WHERE id=5+1 AND f(a, 2)=3":            "SELECT c FROM t WHERE id=5+1 AND f(a, 2)=? [3]",
		"SELECT c FROM t WHERE a=1.5 AND b=-1 AND c=0x10":       "SELECT c FROM t WHERE a=1.5 AND b=-1 AND c=0x10 []",
		"SELECT c FROM t WHERE a='b' 'c' AND d=x'41'":           "SELECT c FROM t WHERE a='b' 'c' AND d=x'41' []",
		"SELECT c FROM t WHERE `a'b`=1 HAVING c=2":              "SELECT c FROM t WHERE `a'b`=1 HAVING c=2 []",
		"SELECT c FROM t WHERE a=1234567890123456789":           "SELECT c FROM t WHERE a=1234567890123456789 []",
		"SELECT c FROM t WHERE a = 'it''s'":                     "",
		`SELECT c FROM t WHERE a = 'b\n'`:                       "",
		"SELECT c FROM t WHERE a = 'ä'":                         "",
		"SELECT c FROM t WHERE a = 5 -- no":                     "",
		"SELECT c FROM t WHERE a = /*! 5 */ 6":                  "",
		"SELECT (SELECT 1) FROM t WHERE a = 5":                  "",
		"SELECT c FROM t WHERE a = ?":                           "",
		"SELECT c FROM t WHERE a = 'open":                       "",
		"SELECT @a := 5":                                        "",
		"UPDATE t SET a = 5":                                    "UPDATE t SET a = ? [5]",
		"update t set a='x', b = b+1, c=7 where id=3 limit 1":   "update t set a=?, b = b+?, c=? where id=? limit 1 [x 1 7 3]",
		"UPDATE t SET a = 5*2, b = NULL, c = f(1, 2)":           "UPDATE t SET a = ?*?, b = NULL, c = f(1, 2) [5 2]",
		"UPDATE t SET a = (SELECT 1)":                           "",
		"SELECT CAST(b AS CHAR CHARACTER SET utf8), a=5 FROM t": "SELECT CAST(b AS CHAR CHARACTER SET utf8), a=5 FROM t []",
		"DELETE FROM t WHERE id=5":                              "DELETE FROM t WHERE id=? [5]",
		"INSERT INTO t (a, b) VALUES (5, 'x')":                  "INSERT INTO t (a, b) VALUES (?, ?) [5 x]",
		"insert t values(NULL, 7, default, 'b' )":               "insert t values(NULL, ?, default, ? ) [7 b]",
		"insert t values(7, -1)":                                "insert t values(?, ?) [7 -1]",
		"insert t values(7, 1.5)":                               "insert t values(?, ?) [7 1.5]",
		"insert t values(7, _utf8'a')":                          "",
		"INSERT INTO t VALUES (1), (2)":                         "",
		"INSERT INTO t VALUES (NOW(), 2)":                       "INSERT INTO t VALUES (NOW(), ?) [2]",
		"INSERT INTO t VALUES (1) ON DUPLICATE KEY UPDATE a=2":  "INSERT INTO t VALUES (?) ON DUPLICATE KEY UPDATE a=? [1 2]",
		"INSERT INTO t SET a = 5":                               "",
		"INSERT INTO t SELECT 5":                                "",
		"insert t values(7 -1, 2 * 1.50)":                       "insert t values(? -?, ? * ?) [7 1 2 1.50]",
		"insert t values(7--1)":                                 "",
		"insert t values(-7 + 1)":                               "",
		"insert t values(7 / 2)":                                "",
		"insert t values(1 + 2 + 3)":                            "",
		"insert t values(1234567890 * 2)":                       "",
		"insert t values(7 +":                                   "",
		"UPDATE t SET a = 1 + 2e1, b = 1 + b, c = 1 + 2 * 3":    "UPDATE t SET a = 1 + 2e1, b = 1 + b, c = 1 + 2 * 3 []",
		"UPDATE t SET a = -1.50, b = b - 2.5, c = c -3":         "UPDATE t SET a = ?, b = b - ?, c = c -? [-1.50 2.5 3]",
		"UPDATE t SET a = b+1, b = b+1*2, c = f(1, c = c+2, 3)": "UPDATE t SET a = b+1, b = b+?*?, c = f(1, c = c+2, 3) [1 2]",
		"UPDATE t SET a = -0.0, b = 1e3, c = 1., d = d - -1":    "UPDATE t SET a = -0.0, b = 1e3, c = 1., d = d - -1 []",
		"Begin ":           "Begin []",
		"COMMIT":           "COMMIT []",
		"COMMIT AND CHAIN": "",
	} {
		shape, values, ok := Normalize([]byte(text), nil, nil)
		have := ""
		if ok {
			taken := []string{}
			for i := range values {
				taken = append(taken, string(values[i].Text(nil)))
			}
			have = fmt.Sprintf("%s %v", shape, taken)
		}
		if have != want {
			t.Errorf("%s\n\twant %s\n\thave %s", text, want, have)
		}
	}
}
