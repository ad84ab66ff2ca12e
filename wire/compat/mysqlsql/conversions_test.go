package mysqlsql

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// The variable `convertible` lists the column types of TestConversions, each with typical and boundary values.
var convertible = []struct{ column, values string }{
	{"tinyint", `0; 1; -128; 127; 70`},
	{"int", `0; 2; -1; 2147483647; 20100304; 123456; 1999`},
	{"int(5) zerofill", `0; 2; 501; 4294967295`},
	{"bigint", `-9223372036854775808; 9223372036854775807; 20100304050607; 3`},
	{"bigint unsigned", `18446744073709551615; 9223372036854775808; 1`},
	{"decimal(6,2)", `0; 1.5; 2.5; -1.5; -0.4; 9999.99; 2`},
	{"decimal(6,2) zerofill", `0; 1.5; 501`},
	{"decimal(30,10)", `20100304.5; 99999999999999999999.9999999999; 0.0000000001; 123456.7`},
	{"float", `0; 1.1; 2.5; -1.5; 3e38; 1e-10; 1234567`},
	{"float(7,2) zerofill", `1.1; 501`},
	{"double", `0.1; 2; 2.5; -1.5; 1e308; 1e15; 20100304050607; 0.1234567890123456`},
	{"double(10,3)", `1.1; -2.5; 2`},
	{"bit(8)", `0; 1; 49; 255`},
	{"bit(64)", `2; 18446744073709551615; 20100304`},
	{"year", `0; 1901; 2010; 2155`},
	{"date", `'0000-00-00'; '2010-00-00'; '2010-03-04'; '1000-01-01'; '9999-12-31'`},
	{"datetime", `'0000-00-00'; '2010-03-00 01:02:03'; '2010-03-04 05:06:07'; '2010-03-04'; '9999-12-31 23:59:59'`},
	{"timestamp null", `'0000-00-00'; '2010-03-04 05:06:07'; '2038-01-01'`},
	{"time", `'00:00:00'; '10:11:12'; '-838:59:59'; '00:00:02'`},
	{"char(5)", `''; '12'; '1.5'; 'abcde'; 'b'; x'4AFC'`},
	{"varchar(30)", `''; '12'; '1.5'; '-7'; 'abc'; 'b'; '2010-03-04'; '12:34:56'; ' 12 '; '12abc'; '1e3'; '2010-03-04 05:06:07'; '0000-00-00'; '2010-02-30'; 'a,b'; 'ab      '; x'4AFC7267656E'; '99999999999999999999'`},
	{"varchar(4)", `'abcd'; '2'; 'a  '`},
	{"varchar(30) charset utf8", `'12'; x'4AC3BC7267656E'; x'E697A5E69CAC'; 'b'`},
	{"varchar(10) charset utf8mb4", `x'61F09F988062'; '1'`},
	{"varchar(10) charset ucs2", `'12'; 'b'; '2010-03-04'; x'65E5'`},
	{"varchar(10) charset ascii", `'12'; 'b'`},
	{"binary(4)", `''; '12'; '1234'; x'FF00FE01'`},
	{"varbinary(30)", `''; '12'; 'b'; 'ab      '; x'4AFC7267656E'; x'4AC3BC'; '2010-03-04'`},
	{"tinytext", `'12'; repeat(x'FC',255)`},
	{"text", `''; '12'; '1.5'; '-7'; 'abc'; 'b'; '2010-03-04'; '12:34:56'; '12abc'; repeat('x',300); concat('a',space(300)); x'4AFC'`},
	{"tinytext charset utf8", `'12'; x'E697A5'`},
	{"text charset utf8", `'1.5'; repeat(x'C3BC',200); x'E697A5'`},
	{"tinyblob", `'12'; x'FC'`},
	{"blob", `''; '12'; x'4AFC7267656E'; x'4AC3BC'; repeat('x',300); '2010-03-04'`},
	{"enum('a','b','12','2010-03-04')", `'zz'; 'a'; 'b'; '12'; '2010-03-04'`},
	{"enum('b','1','2')", `'b'; '1'; '2'`},
	{"set('a','b','12')", `''; 'b'; 'a,b'; '12'`},
}

// knownConversions are the cases in which panda does not follow MySQL 5.5.9. A pattern matches "HOW MODE: VALUE as
// FROM to TO".
var knownConversions = []struct{ reason, pattern string }{
	{"MySQL wraps an unsigned integer into a signed one of the same size", `^insert .*: (4294967295 as int\(5\) zerofill to int|\d{19,} as bigint unsigned to bigint)$`},
	{"MySQL does not check the range between two DOUBLE columns", `: (1e308|1e15|\d{14}) as double to double\(10,3\)$`},
	{"MySQL keeps the length of a long value modulo 256", `: (repeat|concat).* as (text|blob).* to tiny(text|blob)`},
	{"MySQL overflows a signed integer during the conversion", `: (3e38|1e308|9{20}\.9+|'9{20}') as .* to (\w*int|bit|year|decimal)`},
	{"panda validates bytes that become TEXT, as 5.7 does", `^insert .* as (bit|\w*binary|\w*blob).* to \w*text charset utf8$`},
	{"panda uses all digits when it converts a date or time to DECIMAL, as 5.7 does", `^insert .* as (date|time).* to decimal`},
	{"panda takes the time of day from a number with a date, as 5.7 does", `^insert .*: 20100304050607 as \w+ to time$`},
	{"MySQL's strict mode overlooks trailing characters in TEXT and BLOB", `^alter STRICT.*: '(12.+|2010-03-04)' as (text|blob) to decimal`},
	{"MySQL's strict mode overlooks some strings that are not integers or members", `STRICT.*: ('1\.5'|'1e3'|.* charset ucs2)( as \w+\(\d+\))? to (bit|enum)`},
	{"MySQL's strict mode refuses to cut trailing spaces", `STRICT.*: ('ab +' as varchar.* to varchar\(4\)|concat.* ucs2)$`},
	{"the servers differ in whether they round a negative fraction before the range check", `STRICT.*: -0\.4 as .*(zerofill|unsigned|year)$`},
	{"both servers refuse a value that is invalid in two ways", `STRICT.*: '-838:59:59' as time to float.* zerofill$`},
}

// TestConversions copies the values of every column type to every other, by INSERT ... SELECT and by ALTER TABLE.
// It compares the stored values and the error codes. The gate takes a sample of the pairs of types.
func TestConversions(t *testing.T) {
	t.Parallel()
	servers := [2]*mysqld.Server{mysqld.Start(t, mysqld.NewDir(t)), mysqld.StartPanda(t, mysqld.NewDir(t))}
	for _, s := range servers {
		s.Must("CREATE DATABASE d; USE d; SET storage_engine = MyISAM, time_zone = '+00:00'")
	}
	stride, used := testenv.Scale(199, 1), map[string]bool{}
	for pair := 0; pair < len(convertible)*len(convertible); pair += stride {
		from, to := convertible[pair/len(convertible)], convertible[pair%len(convertible)].column
		values := strings.Split(from.values, "; ")
		want, have := convertAll(servers[0], from.column, to, values), convertAll(servers[1], from.column, to, values)
		for name := range want {
			if want[name] == have[name] {
				continue
			}
			if reason := knownConversion(name); reason != "" {
				used[reason] = true
			} else {
				t.Errorf("%s: have %.60s, want %.60s", name, have[name], want[name])
			}
		}
	}
	for _, known := range knownConversions {
		if stride == 1 && !used[known.reason] {
			t.Errorf("no case differs because %s", known.reason)
		}
	}
}

// knownConversion returns the reason why a case may differ, or "".
func knownConversion(name string) string {
	for _, known := range knownConversions {
		if regexp.MustCompile(known.pattern).MatchString(name) {
			return known.reason
		}
	}
	return ""
}

// convertAll returns the outcome of each case for a pair of types, by the case's name.
func convertAll(s *mysqld.Server, from, to string, values []string) map[string]string {
	s.Must("SET sql_mode = ''; CREATE TABLE source (id INT, c %s); CREATE TABLE target (id INT, c %s)", from, to)
	defer s.Must("DROP TABLE source, target")
	for id, value := range values {
		s.Must("INSERT INTO source VALUES (%d, %s)", id, value)
	}
	shown := "c"
	if strings.HasPrefix(to, "bit") || strings.Contains(to, "charset") {
		shown = "HEX(c)"
	}
	outcomes := map[string]string{}
	for _, mode := range []string{"", "STRICT_ALL_TABLES", "TRADITIONAL"} {
		if mode == "TRADITIONAL" && !strings.HasPrefix(to, "date") && !strings.HasPrefix(to, "time") {
			continue // this mode only adds rules for dates
		}
		batch := 1 // an error would hide the other rows
		if mode == "" {
			batch = len(values)
		}
		for first := 0; first < len(values); first += batch {
			rows := fmt.Sprintf("SELECT * FROM source WHERE id >= %d AND id < %d", first, first+batch)
			s.Must("SET sql_mode = ''; CREATE TABLE altered %s; SET sql_mode = '%s'", rows, mode)
			for _, way := range [][3]string{{"insert", "target", "INSERT INTO target " + rows}, {"alter", "altered", "ALTER TABLE altered MODIFY c " + to}} {
				_, err := s.Ask(way[2])
				stored := s.Query("SELECT " + shown + " FROM " + way[1] + " ORDER BY id")
				for i, value := range values[first : first+batch] {
					name := fmt.Sprintf("%s %s: %s as %s to %s", way[0], mode, value, from, to)
					if refused := (*mysqld.Error)(nil); errors.As(err, &refused) {
						outcomes[name] = fmt.Sprint("error ", refused.Code)
					} else {
						outcomes[name] = quoted(stored[i][0])
					}
				}
			}
			s.Must("DROP TABLE altered; DELETE FROM target")
		}
	}
	return outcomes
}
