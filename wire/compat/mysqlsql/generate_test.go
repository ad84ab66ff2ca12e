package mysqlsql

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// patterns lists expressions with a placeholder for each operand: ? is any expression, # is a small number, and $ is
// the unit of an interval.
var patterns = strings.Fields(`
?+? ?-? ?*? ?/? ?~div~? ?%? -? ?|? ?&? ?^? ?<<# ?>># ~?
?=? ?<>? ?<? ?<=? ?>? ?>=? ?<=>? ?~between~?~and~? ?~in~(?,?) ?~not~in~(?,?,?) ?~is~null ?~is~not~null ?~is~true ?~like~? ?~and~? ?~or~? ?~xor~? not~?
if(?,?,?) ifnull(?,?) nullif(?,?) coalesce(?,?,?) case~when~?~then~?~else~?~end case~?~when~?~then~?~when~?~then~?~end greatest(?,?) least(?,?,?) interval(?,?,?)
elt(#,?,?) field(?,?,?) strcmp(?,?) isnull(?)
cast(?~as~signed) cast(?~as~unsigned) cast(?~as~decimal(10,2)) cast(?~as~char) cast(?~as~char(5)) cast(?~as~date) cast(?~as~datetime) cast(?~as~time) cast(?~as~binary)
concat(?,?) concat_ws(?,?,?) length(?) char_length(?) lower(?) upper(?) left(?,#) right(?,#) substring(?,#) substring(?,#,#) substring_index(?,?,#)
trim(?) ltrim(?) rtrim(?) lpad(?,#,?) rpad(?,#,?) repeat(?,#) replace(?,?,?) insert(?,#,#,?) reverse(?) instr(?,?) locate(?,?) find_in_set(?,?) ascii(?) ord(?)
hex(?) unhex(?) bin(?) conv(?,#,#) format(?,#) quote(?) make_set(#,?,?) export_set(#,?,?) bit_length(?)
abs(?) sign(?) ceiling(?) floor(?) round(?) round(?,#) truncate(?,#) mod(?,?) sqrt(?) bit_count(?) crc32(?) md5(?) sha1(?)
year(?) month(?) dayofmonth(?) hour(?) minute(?) second(?) dayofweek(?) dayofyear(?) weekday(?) week(?) weekofyear(?) yearweek(?) quarter(?) date(?) time(?) timestamp(?)
to_days(?) from_days(?) last_day(?) unix_timestamp(?) from_unixtime(?) datediff(?,?) timediff(?,?) addtime(?,?) subtime(?,?) time_to_sec(?) sec_to_time(?)
date_add(?,interval~#~$) date_sub(?,interval~?~$) extract($~from~?) timestampdiff($,?,?) date_format(?,'%Y-%m-%d~%H:%i:%s') time_format(?,'%H:%i:%s') makedate(?,#) maketime(#,#,#)
period_add(?,#) microsecond(?) dayname(?) monthname(?) inet_ntoa(?) inet_aton(?)`)

var units = strings.Fields("second minute hour day week month quarter year microsecond day_hour hour_minute minute_second day_second year_month")

var literals = []string{
	"1", "0", "-1", "2.5", "-0.75", "1e3", "1.5e-1", "100", "12345", "20101112", "101112", "NULL", "''", "'a'", "'abc'", "'ABC'", "'12'", "'12.5x'", "'-3'", "' b '",
	"'2010-11-12'", "'2010-11-12 13:14:15'", "'13:14:15'", "'żółw'", "x'4142'", "true", "9223372036854775807", "18446744073709551615", "0.0001", "99999999999999999999.5",
}

// expression returns a random expression.
func expression(r *rand.Rand, depth int) string {
	if depth == 0 {
		if r.IntN(3) == 0 {
			return literals[r.IntN(len(literals))]
		}
		return "c" + strconv.Itoa(r.IntN(len(columnTypes)))
	}
	var b strings.Builder
	for _, c := range patterns[r.IntN(len(patterns))] {
		switch c {
		case '?':
			operand := expression(r, r.IntN(depth))
			if depth > 1 && strings.ContainsAny(operand, " +-*/<>=|&^%") {
				operand = "(" + operand + ")"
			}
			b.WriteString(operand)
		case '#':
			b.WriteString(strconv.Itoa(r.IntN(12) - 1))
		case '$':
			b.WriteString(units[r.IntN(len(units))])
		case '~':
			b.WriteByte(' ')
		default:
			b.WriteRune(c)
		}
	}
	return b.String()
}

// kindOfDifference returns the most serious kind of difference between two replies, or "" if they are equal.
func kindOfDifference(want, have *reply) string {
	switch {
	case have.failed == "" && refusesTimeAsText.MatchString(want.failed):
		return "lenient"
	case errorCode.FindString(want.failed) != errorCode.FindString(have.failed) || (want.failed == "") != (have.failed == ""):
		return "errors"
	case !slices.Equal(want.texts, have.texts):
		return "rows"
	case want.column != have.column:
		return "types"
	case differs(want, have):
		return "warnings"
	}
	return ""
}

// TestRandomExpressions compares random expressions over columns and constants of all types. With the
// gate's seed, exactly the expressions listed in testdata/differences/expressions.txt give a wrong result.
func TestRandomExpressions(t *testing.T) {
	s := mysqld.Start(t, mysqld.NewDir(t), "--max-allowed-packet=1M")
	from := tableOf(t, s)
	local := session()
	local.Limits.MaxAllowedPacket = 1 << 20
	count := testenv.Scale(2000, 20000)
	r := rand.New(rand.NewPCG(testenv.Seed(t), 1))
	kinds, wrong := map[string]int{}, differences{}
	for i := range count {
		e := expression(r, 1+r.IntN(2))
		want, have := asked(t, s, e), computed(local, e, from)
		kind := kindOfDifference(want, have)
		if kind != "" {
			kinds[kind]++
		}
		if slices.Contains(wrongResults, kind) {
			wrong.add(i, kind, e, want.String(), have.String())
		}
	}
	t.Logf("%d of %d give a wrong result; all differences: %v", len(wrong), count, kinds)
	wrong.check(t, "expressions", count, 20)
}
