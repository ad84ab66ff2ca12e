package mysqlapps

import (
	"slices"
	"strings"
)

// signatures lists the operators and built-in functions by the class of their result, separated by semicolons.
//
// {i} is an operand of the class with that prefix, {p} a condition, {+} a signed integer, and {a|b} one of some texts.
// A signature may begin with marks. "!" means that it may warn, and a strict write turns that warning into an error.
// "^" means that it returns an unsigned integer, "~" that it needs MySQL 5.7, and "#" MySQL 8. A quotient is always rounded,
// because MySQL keeps its hidden digits in some plans only. Arithmetic reads no JSON boolean, which
// MySQL's IFNULL turns into a string.
var signatures = map[class]string{
	boolean: `{s} REGEXP {'^a'|'b$'|'^[a-n]+$'|'ab?c'|'[0-9]'}; FIND_IN_SET({'new'|'a'|'paid'}, {s}) > 0; {s} LIKE CONCAT({s}, '%'); BINARY {n} = {n}; ISNULL({i}); ({i} < {i}) IS {UNKNOWN|NOT UNKNOWN}; ({i} & {1|2|6}) <> 0;
		{i} BETWEEN {i} AND {i}; {da} BETWEEN {da} AND {da}; {d} NOT BETWEEN {i} AND {d}; {i} IN ({i}, {i}); !{dt} >= NOW() - INTERVAL {1|30|400} DAY; {da} < CURDATE(); RAND() < 2; {i} < LENGTH(UUID()); !{da} LIKE '2020-01%';
		~JSON_CONTAINS({js}, {'1'|'[1]'|'"ab"'}, {'$'|'$.a'|'$.c'}); ~JSON_CONTAINS_PATH({js}, {'one'|'all'}, '$.a', '$.b'); ~JSON_EXTRACT({js}, '$.a') {=|>|<>} {i}; ~JSON_EXTRACT({js}, '$.b') = {TRUE|FALSE|'ab'}; ~{js} IS NULL;
		~JSON_EXTRACT(JSON_ARRAY({DATE '2020-01-31'|DATE '2022-01-01'|TIME '10:00:00'}), '$[0]') {<|=|>} CAST(CAST('2021-06-15' AS DATE) AS JSON);
		#REGEXP_LIKE({n}, {'^a'|'n+$'|'[[:upper:]]'}, {'c'|'i'}); #({+} + 0) MEMBER OF (JSON_EXTRACT({js}, '$.c')); #JSON_OVERLAPS({js}, {js}); !#{da} {=|<} CONCAT({dt})`,
	integer: `({+} + {+}); ({+} + {1|2|10}); ({+} - {+}); ({+} * {2|3|-1}); ({+} % 100 * ({+} % 100)); ({+} DIV {2|3|-2}); ({+} % {2|3|5}); !({+} DIV {+}); !MOD({+}, {+}); (- {+}); ABS({+}); SIGN({d});
		({p}); ({p}); FLOOR({d}); CEILING({d}); CAST(ROUND({d}) AS SIGNED); ^({i} & {1|7|12}); ^(({i} & 255) << 2); ^(CRC32({s}) % 10); ^({b} % {10|7}); ROUND({+}, -1);
		CHAR_LENGTH({s}); LENGTH({n}); LENGTH({x}); LOCATE({'a'|'b'|'n'}, {n}); INSTR({s}, {s}); ASCII({s}); STRCMP({n}, {n}); FIELD({s}, 'a', 'new', 'ab'); FIND_IN_SET({s}, 'a,b,open'); INTERVAL({i}, 1, 3, 8);
		!YEAR({da}); !MONTH({da}); !DAY({dt}); !QUARTER({da}); !WEEKDAY({da}); !DAYOFYEAR({da}); !WEEK({da}, {0|1|3}); !YEARWEEK({dt}); !HOUR({dt}); MINUTE({tm}); TIME_TO_SEC({tm}); !DATEDIFF({da}, {da}); !TO_DAYS({da});
		!TIMESTAMPDIFF({DAY|MONTH|HOUR|YEAR}, {dt}, {dt}); !EXTRACT({YEAR_MONTH|DAY|HOUR_MINUTE} FROM {dt}); !UNIX_TIMESTAMP({dt}); ^({y} + 0);
		~MICROSECOND({fs}); ~TIMESTAMPDIFF(SECOND, {fs}, {fs}); ~JSON_LENGTH({js}); ~JSON_DEPTH({js}); #REGEXP_INSTR({s}, {'b'|'a.'});
		!#FLOOR(DATEDIFF({da}, {da}) / 7); !#HOUR(DATE_FORMAT({dt}, '%Y-%m-%d %H:%i'))`,
	decimal: `({d} + {d}); ({d} - {d}); ({d} - {+}); ({d} * {2|-1|10}); ROUND({d} * {d} % 1000, 2); ({+} * {0.5|1.25|0.10}); ROUND({d} / {2|3|7}, {2|3}); ROUND({+} / NULLIF({+}, 0), 2); !ROUND({d} / {d}, 2);
		ROUND({d}, {0|1|2}); TRUNCATE({d}, {0|1}); ABS({d}); (- {d}); ({d} % {2|0.3}); CAST({i} AS DECIMAL(30,2)); CAST({d} AS DECIMAL(30,1)); ~UNIX_TIMESTAMP({fs})`,
	double: `({r} + {r}); ({r} - {i}); ({r} * {2|0.5e0|-4}); ({r} / {2|4}); ABS({r}); FLOOR({r}); ({i} + 0.5e0); POW({+} % 10, 2); ~(IFNULL(JSON_EXTRACT(JSON_OBJECT('n', {+} + 0), {'$.n'|'$.m'}), 0) + 1); #CAST({i} AS DOUBLE);
		#CAST({+} % 1000 AS FLOAT)`,
	largeID: `({b} DIV 2 * 2); ({b} DIV 1)`,
	word: `CONCAT({s}, {s}); CONCAT({s}, '-', {i}); CONCAT_WS({'-'|','}, {s}, {s}); LEFT({s}, {1|2|3}); RIGHT({s}, {1|2}); SUBSTRING({s}, {1|2|-2}, {1|2|5}); SUBSTRING({s}, {+} % 4); LOWER({s}); REVERSE({s});
		REPLACE({s}, {'a'|'ab'|'-'}, {''|'b'|'aa'}); TRIM({LEADING|TRAILING|BOTH} {'a'|'ab'} FROM {s}); LPAD({i}, {2|4}, '0'); RPAD({s}, {2|6}, {'x'|'ab'}); REPEAT(LEFT({s}, 3), {0|2|3}); INSERT(CONCAT({s}, 'ab'), 2, 1, 'x');
		SUBSTRING_INDEX({s}, {'a'|'-'|'ab'|'aba'|'zz'}, {1|2|-1|-2}); ELT({+} % 4, 'a', 'b', {s}); CAST({i} AS CHAR); CAST({da} AS CHAR); LEFT(MD5({s}), 4); LOWER(HEX({x})); CONVERT({s} USING utf8);
		!DATE_FORMAT({dt}, {'%Y-%m'|'%Y%m%d'|'%H:%i'|'%x-%v'}); TIME_FORMAT({tm}, '%H%i'); FORMAT({d}, 1); ~DATE_FORMAT({fs}, '%s.%f');
		#LEFT(REGEXP_REPLACE({s}, {'a+'|'[bn]$'}, {''|'x'}), 30); #REGEXP_SUBSTR({s}, {'[a-n]+'|'b.'}); #FORMAT({d}, 2, {'de_DE'|'es_MX'|'en_IN'})`,
	phrase: `{s}; UPPER({n}); UPPER({s}); LOWER({n}); TRIM({n}); RTRIM({n}); CONCAT({n}, ' ', {s}); CONCAT({n}, {n}); LEFT({n}, {1|3|4}); REPLACE({n}, {'n'|' '|'A'}, {''|'N'}); SUBSTRING_INDEX({n}, {' '|'n'|'@'}, {1|-1});
		HEX({n}); QUOTE({n}); !MONTHNAME({da}); !DAYNAME({da}); ~JSON_UNQUOTE(JSON_EXTRACT({js}, {'$.a'|'$.b'|'$[1]'})); ~JSON_TYPE({js}); ~CAST({js} AS CHAR)`,
	date: `!DATE({dt}); !CAST({dt} AS DATE); !DATE({da} + INTERVAL {1|-1|31} {DAY|MONTH|WEEK|YEAR}); !DATE(DATE_SUB({da}, INTERVAL {+} % 50 DAY)); !LAST_DAY({da}); CURDATE(); !FROM_DAYS(737790 + {+} % 100);
		MAKEDATE(2020, 1 + ABS({+} % 400)); !STR_TO_DATE(DATE_FORMAT({da}, '%d.%m.%Y'), '%d.%m.%Y'); ~DATE({fs})`,
	datetime: `!CAST({da} AS DATETIME); !CAST({dt} + INTERVAL {1|-1|90} {SECOND|MINUTE|HOUR|DAY|MONTH} AS DATETIME); !TIMESTAMP({da}, {tm}); NOW(); FROM_UNIXTIME(1577836800 + {+} % 1000 * 3600);
		!CONVERT_TZ({dt}, '+00:00', {'+09:00'|'-03:30'}); !CAST(ADDTIME({dt}, {tm}) AS DATETIME)`,
	clock: `!TIME({dt}); SEC_TO_TIME(ABS({+} % 1000) * 60); MAKETIME(ABS({+} % 24), 30, 0); CURTIME()`,
	blob:  `CONCAT({x}, {x}); LEFT({x}, 2); CAST({n} AS BINARY); UNHEX(HEX({x}))`,
	instant: `~({fs} + INTERVAL {1|500|-1000} {MICROSECOND|SECOND|DAY}); ~CAST({fs} AS DATETIME({1|3|6})); ~NOW(3); ~CONVERT_TZ({fs}, '+00:00', '+09:00'); ~CAST(FROM_UNIXTIME(1577836800 + {+} % 9999 / 1000) AS DATETIME(3));
		~CAST(CONVERT_TZ({'2020-01-01 10:00:00.250'|'2019-12-31 23:59:59.999'}, '+00:00', '-03:30') AS DATETIME(3))`,
	document: `~JSON_OBJECT('a', {i}, 'b', {s}); ~JSON_OBJECT('a', {i}, 'b', {TRUE|FALSE|NULL}); ~JSON_ARRAY({i}, {js}); ~JSON_ARRAY({n}, {TRUE|1.5|NULL}); ~JSON_EXTRACT({js}, {'$.a'|'$.c[1]'|'$[0]'|'$.*'|'$**.a'});
		~JSON_{SET|INSERT|REPLACE}({js}, {'$.a'|'$.d'|'$[1]'}, {i}); ~JSON_REMOVE({js}, {'$.a'|'$[0]'}); ~JSON_ARRAY_APPEND({js}, '$', {s}); ~JSON_KEYS({js}); ~JSON_MERGE({js}, {js});
		#JSON_MERGE_PATCH({js}, {js})`,
}

// A builtin is a parsed signature. Its texts surround its operands.
type builtin struct {
	class                          class
	texts                          []string
	operands                       []operand
	warns, unsigned, later, mysql8 bool
}

type operand struct {
	class   class
	signed  bool
	choices []string
}

var builtins = func() map[class][]*builtin {
	all := map[class][]*builtin{}
	for c, list := range signatures {
		for text := range strings.SplitSeq(list, ";") {
			all[c] = append(all[c], parseSignature(c, strings.TrimSpace(text)))
		}
	}
	return all
}()

func parseSignature(c class, signature string) *builtin {
	f := &builtin{class: c, warns: signature[0] == '!', unsigned: signature[0] == '^', later: signature[0] == '~', mysql8: hasPrefix(signature, "#", "!#")}
	rest := strings.TrimLeft(signature, "!^~#")
	for {
		text, after, found := strings.Cut(rest, "{")
		if f.texts = append(f.texts, text); !found {
			return f
		}
		var hole string
		hole, rest, _ = strings.Cut(after, "}")
		f.operands = append(f.operands, parseOperand(hole))
	}
}

func parseOperand(hole string) operand {
	switch hole {
	case "+":
		return operand{class: integer, signed: true}
	case "p":
		return operand{class: boolean}
	}
	for c := range classes {
		if classes[c].prefix == hole {
			return operand{class: class(c)}
		}
	}
	return operand{choices: strings.Split(hole, "|")}
}

// unprintable reports whether MySQL 5.5.9 writes invalid SQL when it saves a view that calls this function.
func (f *builtin) unprintable() bool { return strings.HasPrefix(f.texts[0], "INTERVAL(") }

// takesExpression reports whether an operand's choices are all literals, which an expression may replace.
func (f *builtin) takesExpression(i int) bool {
	return !strings.HasSuffix(f.texts[i], "DATETIME(") && !slices.ContainsFunc(f.operands[i].choices, func(choice string) bool {
		return !strings.ContainsAny(choice[:1], "'-0123456789")
	})
}
