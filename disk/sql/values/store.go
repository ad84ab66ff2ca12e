package values

import (
	"fmt"
	"math"
	"time"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// StoreOptions holds the session settings that affect how values are stored.
type StoreOptions struct {
	Personality personality.Personality
	Zone        *time.Location
	DateMode    DateMode   // NoZeroDate, NoZeroParts, AllowInvalid, as sql_mode has them
	Now         *time.Time // the statement's start, which supplies the date for a TIME(n); nil outside a statement

	secondPass  bool // the value is from the second pass through a repeated hour
	jsonChecked bool // the caller is storeCheckedJSON
}

// Store converts a value to a column's type and appends it in the given storage form; NULL gives nil. t is the value's
// type, whose collation determines how a string is read. The result `problem` is MySQL 5.5's warning, which strict mode
// turns into an error. err reports a value that cannot be stored at all.
func Store(dst []byte, v *Value, t *Type, c *disk.Column, form disk.Form, o StoreOptions) (value []byte, problem StoreWarning, err error) {
	if v.IsNull() {
		return nil, problem, nil
	}
	if t.HoursMayOverflow && !v.HasValidHour() {
		problem = temporalWarning(errno.WarnDataTruncated, "datetime", v, t)
		problem.computed = true
		return nil, problem, nil
	}
	if dst == nil {
		dst = []byte{}
	}
	if o.secondPass = v.IsSecondOccurrence(); v.noWarning {
		loud := *v
		loud.noWarning = false
		v = &loud
	}
	if v.Kind == String && collation.IsWide(t.Collation) && readsASCII(c.Type) {
		narrow, in := *v, *t
		narrow.Narrow(t)
		v, t, in.Collation = &narrow, &in, collation.UTF8MB4Binary
	}
	if v.isJSON && o.Personality.RejectsInvalidValues() && v.storesJSONText(t, c) {
		text := OfString(v.text)
		v = &text
	}
	if v.isJSON && o.Personality.RejectsInvalidValues() && readsASCII(c.Type) && !o.jsonChecked {
		return storeCheckedJSON(dst, v, t, c, form, o)
	}
	if v.isJSON && isTemporalType(c.Type.WholeSeconds()) {
		if kind := v.JSON().Kind(); kind == jsondoc.Null || kind == jsondoc.Array || kind == jsondoc.Object {
			return nil, temporalWarning(errno.WarnDataTruncated, "datetime", v, t), nil
		}
		scalar := v.jsonScalar()
		v = &scalar
	}
	if v.Kind == String && c.Type.WholeSeconds() == disk.TypeTime && o.Personality.RejectsInvalidValues() && !o.jsonChecked && len(TrimSpaces(v.text, latin1)) == 0 {
		midnight := OfTime(&Temporal{})
		v = &midnight
	}
	if o.Personality.RoundsFractions() && v.isFractionalDay() && isTemporalType(c.Type.WholeSeconds()) && c.Type.WholeSeconds() != disk.TypeTime {
		return storeWholeDay(dst, v, t, c, form, o)
	}
	if o.Personality.RoundsFractions() && (v.IsTemporal() || isTemporalType(c.Type.WholeSeconds())) {
		rounded := v.roundedFor(c, &o)
		if time, ok := rounded.beforeTrailingText(c, &o); ok {
			return storeBeforeTrailingText(dst, &time, v, t, c, form, o)
		}
		v, o.secondPass = &rounded, o.secondPass || rounded.IsSecondOccurrence()
	}
	if v.isHexLiteral(t) && (c.Type == disk.TypeDecimal || c.Type == disk.TypeFloat || c.Type == disk.TypeDouble || c.Type == disk.TypeYear) {
		return storeHexNumber(dst, v, c, form, o)
	}
	if v.Kind == String && c.Type == disk.TypeDecimal {
		restored := RestoreTemporal(*v, t)
		v = &restored
	}
	if t.Name != "" && (v.Kind == Date || v.Kind == DateTime) && t.Column == c.Type.WholeSeconds() && (o.DateMode == 0 || c.Type.IsTimestamp()) {
		o.DateMode = AllowInvalid // a stored date such as February 31, or a zero TIMESTAMP, is copied as it is
	}
	if to := c.Type.WholeSeconds(); v.Kind == Time && o.Now != nil && (v.fraction > 0 || c.Type.IsFractional()) && isTemporalType(to) && to != disk.TypeTime {
		dated := OfFractional(DateTime, v.AsTemporal().OnDateOf(*o.Now), v.fraction)
		v = &dated
	}
	if c.Type == disk.TypeGeometry {
		if err := checkGeometry(v, t, c, o.Personality.HasStandardGeometry()); err != nil {
			return nil, problem, err
		}
	}
	switch {
	case c.Type.IsFractional():
		value, problem = storeFractional(dst, v, t, c, o)
		return value, problem, nil
	case c.Type == disk.TypeJSON:
		value, err = storeJSON(dst, v, t, c, o.Personality.KeepsLastJSONKey())
		return value, problem, err
	case v.fraction > 0 || v.isJSON:
		converted := v.forOlderColumn(c)
		v = &converted
	}
	if m := v.AsTemporal(); v.IsTemporal() && m.Micros != 0 && !t.Merged && v.fraction == 0 && c.Type != disk.TypeDecimal { // only string results and numbers keep microseconds
		m.Micros = 0
		whole := OfTemporal(v.Kind, &m)
		v = &whole
	}
	if v.IsTemporal() && !c.Type.IsString() && !isTemporalType(c.Type) && c.Type != disk.TypeDecimal { // a date is converted to a number through its text
		text := OfString(AppendText(nil, v, t))
		v = &text
	}
	switch c.Type {
	case disk.TypeTiny, disk.TypeShort, disk.TypeInt24, disk.TypeLong, disk.TypeLongLong:
		n, problem := toInteger(v, t, c)
		return form.AppendInt(dst, int64(n), c.ValueBytes(), !c.Unsigned()), problem, nil
	case disk.TypeFloat, disk.TypeDouble:
		if v.Kind == String && !v.isEnum && o.Personality.RejectsInvalidValues() { // trailing whitespace is valid there
			trimmed := v.WithoutTrailingWhitespace()
			v = &trimmed
		}
		x, problem := toDouble(v, c)
		if math.IsNaN(x) { // only a bound parameter can be NaN
			return nil, outOfRange(), nil
		}
		if c.Type == disk.TypeFloat {
			return disk.FormRow.AppendInt(dst, int64(math.Float32bits(float32(x))), 4, false), problem, nil
		}
		return disk.FormRow.AppendInt(dst, int64(math.Float64bits(x)), 8, false), problem, nil
	case disk.TypeDecimal:
		d, problem := toDecimal(v, c)
		precision, scale := c.Precision()
		return d.AppendColumn(dst, precision, scale), problem, nil
	case disk.TypeYear:
		n, problem := toYear(v, t, c)
		return append(dst, byte(n)), problem, nil
	case disk.TypeBit:
		n, problem := toBit(v, c)
		return disk.FormIndex.AppendInt(dst, int64(n), c.ValueBytes(), false), problem, nil
	case disk.TypeEnum:
		n, problem := toEnum(v, t, c)
		return form.AppendInt(dst, int64(n), c.ValueBytes(), false), problem, nil
	case disk.TypeSet:
		n, problem := toSet(v, t, c)
		return form.AppendInt(dst, int64(n), c.ValueBytes(), false), problem, nil
	case disk.TypeDate, disk.TypeTime, disk.TypeDateTime, disk.TypeTimestamp:
		value, problem = storeTemporal(dst, v, t, c, form, o)
		return value, problem, nil
	case disk.TypeOldDecimal, disk.TypeOldDate:
		return nil, problem, errno.New(errno.NotSupportedYet, fmt.Sprintf("writing column %s, whose type is not a MySQL 5.5 type", c.Name))
	}
	value, problem = storeString(dst, v, t, c, o.Personality)
	if o.Personality.RejectsInvalidValues() && problem.Code == 0 {
		problem = replaceNonASCII(value[len(dst):], c)
	}
	return value, problem, nil
}

// replaceNonASCII replaces the bytes that a column in the character set ascii cannot hold.
func replaceNonASCII(text []byte, c *disk.Column) (problem StoreWarning) {
	if info, _ := collation.Lookup(c.Collation); info.Charset != "ascii" {
		return problem
	}
	for i, b := range text {
		if b >= utf8.RuneSelf {
			if problem.Code == 0 {
				problem = incorrectValue("string", nil)
				problem.Text = escapeBytes(text[i:], badBytesMax)
			}
			text[i] = '?'
		}
	}
	return problem
}

// readsASCII reports whether a column of the given type parses a string as a number or a date.
func readsASCII(t disk.Type) bool {
	return !t.IsString() && t != disk.TypeEnum && t != disk.TypeSet && t != disk.TypeBit && t != disk.TypeJSON
}

// integerRange returns the minimum and maximum of an integer column.
func integerRange(c *disk.Column) (low int64, high uint64) {
	bits := 8 * c.ValueBytes()
	if c.Unsigned() {
		return 0, 1<<bits - 1
	}
	return -1 << (bits - 1), 1<<(bits-1) - 1
}

// toInteger converts a value for an integer column and returns its bits.
func toInteger(v *Value, t *Type, c *disk.Column) (n uint64, problem StoreWarning) {
	low, high := integerRange(c)
	var unsigned, over bool
	switch {
	case v.Kind == Double:
		x := math.RoundToEven(v.Double())
		if math.IsNaN(x) {
			return 0, outOfRange()
		}
		if x < float64(low) {
			return uint64(low), outOfRange()
		}
		if x >= float64(high) && x > float64(high) || x >= 1<<64 {
			return high, outOfRange()
		}
		if x >= 1<<63 {
			n, unsigned = uint64(min(x, math.Nextafter(1<<64, 0))), true
			if high == math.MaxInt64 {
				return high, problem
			}
		} else {
			n = uint64(int64(x))
		}
	case v.Kind == String && !v.isEnum:
		d, end, _ := ParseDecimal(v.text)
		if end == 0 {
			problem = incorrectInteger(v, t)
		} else if !isAllSpace(v.text[end:]) {
			problem = truncated()
		}
		n, unsigned, over = d.ToInteger()
	case v.Kind == String && len(v.text) > 8 && t.Column == disk.TypeVarString && t.Collation == collation.Binary: // a long hexadecimal literal
		return high, outOfRange()
	case v.Kind == DecimalKind && v.decimal.Negative && c.Unsigned() && !v.decimal.IsZero():
		return 0, outOfRange()
	default:
		var lost Truncated
		n, unsigned, lost = v.ToInteger()
		over = bool(lost)
		unsigned = unsigned || v.isEnum // so that 0xffffffffffffffff is unsigned too
	}
	unsigned = unsigned && n > math.MaxInt64
	switch {
	case !unsigned && int64(n) < low:
		return uint64(low), outOfRange()
	case (unsigned || int64(n) > 0) && n > high:
		return high, outOfRange()
	case over:
		return n, outOfRange()
	}
	return n, problem
}

// incorrectInteger returns the warning for a string without a number. Binary strings are escaped.
func incorrectInteger(v *Value, t *Type) StoreWarning {
	problem := incorrectValue("integer", messageText(v, t))
	if t.Collation == collation.Binary && t.Class() == ClassString {
		problem.Text = escapeBytes(v.text, printableMax)
	}
	return problem
}

func toDouble(v *Value, c *disk.Column) (x float64, problem StoreWarning) {
	x, lost := v.ToDouble()
	if v.Kind == String && !v.isEnum { // trailing spaces also count as truncation
		lost = lost || len(v.text) == 0 || scanNumber(v.text).end != len(v.text)
	}
	if lost {
		if problem = truncated(); math.Abs(x) == math.MaxFloat64 {
			problem = outOfRange()
		}
	}
	if c.Unsigned() && x < 0 {
		return 0, outOfRange()
	}
	most := math.MaxFloat64
	if c.Type == disk.TypeFloat {
		most = math.MaxFloat32
	}
	if decimals := c.Decimals(); decimals < NotFixedDecimals {
		scale := math.Pow10(decimals)
		most = min(most, math.Pow10(c.Length-decimals)-1/scale)
		whole := math.Floor(x)
		x = whole + math.RoundToEven((x-whole)*scale)/scale
	}
	if math.Abs(x) > most {
		return math.Copysign(most, x), outOfRange()
	}
	return x, problem
}

func toDecimal(v *Value, c *disk.Column) (d Decimal, problem StoreWarning) {
	precision, scale := c.Precision()
	var lost Truncated
	if v.Kind == String && !v.isEnum {
		var end int
		var cut bool
		d, end, cut = ParseDecimal(v.text)
		switch {
		case end == 0:
			problem = incorrectValue("decimal", nil)
			problem.Text = escapeBytes(v.text, printableMax)
			return d, problem
		case cut && int(d.IntDigits) > decimalWords*wordDigits-1:
			lost = true
		case cut || !isAllSpace(v.text[end:]):
			problem = StoreWarning{Code: errno.WarnDataTruncated, Note: true}
		}
		if lost || problem.Code != 0 {
			problem.TypeName, problem.Text, problem.strictCode = "decimal", escapeBytes(v.text, printableMax), errno.TruncatedWrongValueForField
		}
	} else {
		d, lost = v.ToDecimal()
	}
	if d.Negative && d.IsZero() { // a remainder can be -0, which an index lookup of 0 would miss
		d.Negative = false
	}
	if c.Unsigned() && d.Negative {
		return Decimal{}, outOfRange()
	}
	exact := int(d.Scale) <= scale
	rounded, over := d.Fit(precision, scale)
	if over || bool(lost) {
		problem.Code, problem.Note = errno.WarnDataOutOfRange, false
		return rounded, problem
	}
	if !exact && problem.Code == 0 && rounded.Compare(&d) != 0 {
		problem = StoreWarning{Code: errno.WarnDataTruncated, Note: true}
	}
	return rounded, problem
}

const (
	yearMin = 1901
	yearMax = 2155
)

func toYear(v *Value, t *Type, c *disk.Column) (n int64, problem StoreWarning) {
	if v.Kind == Uint && v.detail > 0 && t.Column == disk.TypeYear { // a YEAR(2) is copied with its stored century
		return int64(v.detail-1)*100 + int64(v.bits), problem
	}
	short := c.Length != 4 || t.Column == disk.TypeYear && t.Length == 2 // 0 then means 2000
	if v.Kind == String {
		d, end, _ := ParseDecimal(v.text)
		bits, _, over := d.ToInteger()
		n = int64(bits)
		switch {
		case n < 0 || n >= 100 && n < yearMin || n > yearMax || over:
			return 0, outOfRange()
		case end == 0:
			return 0, incorrectInteger(v, t)
		case !isAllSpace(v.text[end:]):
			problem = truncated()
		}
		short = len(v.text) != 4
	} else if n = v.Int(); v.Kind == Double {
		n = int64(max(min(v.Double(), yearMax+1), -1)) // truncated, not rounded
	}
	if v.Kind != String && (n < 0 || n >= 100 && n < yearMin || n > yearMax) {
		return 0, outOfRange()
	}
	switch {
	case n == 0 && !short:
	case n < 70:
		n += 100
	case n >= yearMin:
		n -= yearOfZero
	}
	return n, problem
}

func toBit(v *Value, c *disk.Column) (n uint64, problem StoreWarning) {
	most := uint64(1)<<c.Length - 1
	problem = StoreWarning{Code: errno.WarnDataOutOfRange, strictCode: errno.DataTooLong}
	switch v.Kind {
	case String:
		text := v.text
		for len(text) > 0 && text[0] == 0 {
			text = text[1:]
		}
		if len(text) > 8 {
			return most, problem
		}
		n = disk.FormIndex.Uint(text)
	case DecimalKind:
		if v.decimal.Negative && !v.decimal.IsZero() {
			return 0, outOfRange()
		}
		n = v.Uint()
	case Double: // truncated, not rounded
		cut := OfDouble(math.Trunc(v.Double()))
		n = cut.Uint()
	default:
		n = v.Uint()
	}
	if n > most {
		return most, problem
	}
	problem = StoreWarning{}
	return n, problem
}

// toEnum looks a value up among the column's members. A string that matches no member may be a member's number.
func toEnum(v *Value, t *Type, c *disk.Column) (n uint64, problem StoreWarning) {
	if v.isEnum && v.bits == 0 && t.Column == disk.TypeEnum { // the error value of another ENUM column is copied without a warning
		return 0, problem
	}
	if v.Kind != String {
		if n = v.truncateToUint(); n > uint64(len(c.Values)) || n == 0 {
			return 0, truncated()
		}
		return n, problem
	}
	text, _ := toColumnCharset(v, t, c)
	text = TrimSpaces(text, c.Collation)
	if n = findMember(c, text); n > 0 {
		return n, problem
	}
	text = Narrow(text, &Type{Collation: c.Collation})
	n, _, lost := ParseInt(text)
	if lost || len(text) >= 6 || n > uint64(len(c.Values)) {
		return 0, truncated()
	}
	return n, problem
}

// truncateToUint converts the value to an integer without rounding.
func (v *Value) truncateToUint() uint64 {
	if v.Kind == Double || v.Kind == DecimalKind {
		if d := v.Double(); math.Abs(d) < 1<<63 {
			return uint64(int64(d))
		}
		return 1 << 63 // Go leaves that conversion to the processor, and replicas must agree
	}
	return v.Uint()
}

func findMember(c *disk.Column, text []byte) uint64 {
	compare := collation.Comparer(c.Collation)
	for i, member := range c.Values {
		if compare(member, text) == 0 {
			return uint64(i + 1)
		}
	}
	return 0
}

func toSet(v *Value, t *Type, c *disk.Column) (n uint64, problem StoreWarning) {
	most := uint64(1)<<len(c.Values) - 1
	if v.Kind != String {
		if n = v.truncateToUint(); n > most {
			return n & most, truncated()
		}
		return n, problem
	}
	text, _ := toColumnCharset(v, t, c)
	n, ok := FindSet(TrimSpaces(text, c.Collation), c)
	if n == 0 && len(text) > 0 && len(text) < 22 {
		number, _, lost := ParseInt(text)
		if lost || number > most {
			return 0, truncated()
		}
		return number, problem
	}
	if !ok {
		problem = truncated()
	}
	return n, problem
}

// FindSet returns the bits of the SET members that a string lists. ok is false if one of them is unknown.
func FindSet(text []byte, c *disk.Column) (bits uint64, ok bool) {
	ok = true
	for more := len(text) > 0; more; {
		var member []byte
		member, text, more = CutAtComma(text, c.Collation)
		if n := findMember(c, member); n > 0 && len(TrimSpaces(member, c.Collation)) == len(member) {
			bits |= 1 << (n - 1)
		} else {
			ok = false
		}
	}
	return bits, ok
}

// toColumnCharset returns a value as a string in the column's character set.
func toColumnCharset(v *Value, t *Type, c *disk.Column) (text []byte, exact bool) {
	from := uint16(collation.Binary)
	if v.Kind == String {
		text = v.text
		if t != nil && t.Collation != 0 {
			from = t.Collation
		}
	} else {
		text, from = AppendText(nil, v, t), latin1
	}
	if c.Collation == 0 || c.Collation == collation.Binary || from == c.Collation {
		return text, true
	}
	if from == collation.Binary {
		if t == nil || !t.HoldsDates() || !collation.IsWide(c.Collation) {
			return Align(text, c.Collation), true
		}
		from = latin1
	}
	if isASCIICompatible(from) && isASCIICompatible(c.Collation) && IsASCII(text) {
		return text, true
	}
	return ConvertCharset(nil, text, from, c.Collation)
}

const latin1 = 8

// messageText returns a string value in UTF-8, for messages.
func messageText(v *Value, t *Type) []byte {
	if t == nil || t.Collation == 0 || t.Collation == collation.Binary {
		return v.text
	}
	return collation.CharsetOf(t.Collation).AppendUTF8(nil, v.text)
}

const (
	printableMax = 128
	badBytesMax  = 6 // bytes quoted from a string that is invalid in the column's character set
)

var (
	computedDouble = Type{Column: disk.TypeDouble, Decimals: NotFixedDecimals}
	latin1Text     = Type{Column: disk.TypeVarString, Collation: latin1}
)

func storeString(dst []byte, v *Value, t *Type, c *disk.Column, p personality.Personality) (value []byte, problem StoreWarning) {
	if v.Kind == Double && c.Type.IsBlob() && p.LimitsDoubleStrings() {
		if t == nil || t.Name == "" {
			t = &computedDouble
		}
		text := OfString(AppendString(nil, v, t, p))
		v, t = &text, &latin1Text
	}
	if v.Kind == Double && !(t != nil && t.Name != "" && (t.Decimals < NotFixedDecimals || t.Float32) && c.Type.IsBlob()) { // a value read from a column keeps its displayed digits
		if !collation.IsWide(c.Collation) {
			return storeDouble(dst, v.Double(), c)
		}
		value, problem = storeDouble(nil, v.Double(), c)
		value, _ = ConvertCharset(dst, value, latin1, c.Collation)
		return value, problem
	}
	if v.Kind == DecimalKind && !(t != nil && t.Name != "" && c.Type.IsBlob()) { // keep all digits that a division produced
		t = nil
	}
	text, exact := toColumnCharset(v, t, c)
	if !exact {
		problem = incorrectValue("string", nil)
		problem.Text = escapeBytes(v.text[convertibleLen(v.text, t, c):], badBytesMax)
	} else if c.IsText() {
		if valid := WellFormedLen(text, c.Collation); valid < len(text) {
			problem = incorrectValue("string", nil)
			problem.Text = escapeBytes(text[valid:], badBytesMax)
			text = text[:valid]
		}
	}
	most := TypeOf(c)
	kept := text
	if c.Type.IsBlob() {
		if uint64(len(text)) > uint64(most.Length) {
			kept = text[:most.Length]
			if valid := WellFormedLen(kept, c.Collation); valid < len(kept) && c.IsText() { // a character would be cut
				if kept = kept[:valid]; len(text) == len(v.text) { // after a character set conversion, the string is reported only as too long
					problem = incorrectValue("string", nil)
					problem.Text = escapeBytes(text[valid:], badBytesMax)
				}
			}
		}
	} else {
		kept = Prefix(text, int(most.Length), most.Collation)
	}
	if len(kept) < len(text) && problem.Code == 0 {
		rest := c.TrimPadding(text[len(kept):])
		switch {
		case len(rest) > 0 && !(p.RejectsInvalidValues() && !collation.IsWide(c.Collation) && isAllSpace(rest)) || !c.IsText():
			problem = tooLong()
		case c.Type != disk.TypeString:
			problem = StoreWarning{Code: errno.WarnDataTruncated, Note: true}
		}
	}
	if c.Type == disk.TypeString && c.IsText() {
		kept = c.TrimPadding(kept)
	}
	return append(dst, kept...), problem
}

// CheckUTF8MB3 returns the problem of a four-byte character in a string that claims to be utf8mb3, or is to become that.
// Store keeps such a character.
func CheckUTF8MB3(v *Value, t *Type, c *disk.Column) (problem StoreWarning) {
	const fourByteLead = 0xf0
	id := t.Collation
	if id == collation.Binary {
		id = c.Collation
	}
	if info, ok := collation.Lookup(id); !ok || info.Charset != "utf8" || !c.IsText() || c.Type == disk.TypeJSON {
		return problem
	}
	for at, b := range v.text {
		if b >= fourByteLead {
			problem = incorrectValue("string", nil)
			problem.Text = escapeBytes(v.text[at:], badBytesMax)
			break
		}
	}
	return problem
}

// WellFormedLen returns the length of the longest prefix that is valid in the collation's character set.
func WellFormedLen(text []byte, id uint16) int {
	info, _ := collation.Lookup(id)
	if info.CharMax == 1 {
		return len(text)
	}
	if collation.IsNoPad(id) { // these collations cannot compare surrogates
		return validUTF8Len(text)
	}
	charset := collation.CharsetOf(id)
	if charset.Formed(text) {
		return len(text)
	}
	at := 0
	for at < len(text) {
		c := NextCharacter(text[at:], charset, info)
		if !charset.Formed(c) {
			return at
		}
		at += len(c)
	}
	return at
}

// convertibleLen returns the length of the longest prefix that the column's character set can represent.
func convertibleLen(text []byte, t *Type, c *disk.Column) (n int) {
	info, _ := collation.Lookup(t.Collation)
	charset := collation.CharsetOf(t.Collation)
	for n < len(text) {
		next := NextCharacter(text[n:], charset, info)
		if _, ok := ConvertCharset(nil, next, t.Collation, c.Collation); !ok {
			return n
		}
		n += len(next)
	}
	return n
}

// storeDouble writes a number with as many digits as the column has room for.
func storeDouble(dst []byte, x float64, c *disk.Column) ([]byte, StoreWarning) {
	t := TypeOf(c)
	dst, fits := appendDoubleWithin(dst, x, t.CharLength())
	if !fits || math.IsNaN(x) || math.IsInf(x, 0) {
		return dst, tooLong()
	}
	return dst, StoreWarning{}
}

func isTemporalType(t disk.Type) bool {
	return t == disk.TypeDate || t == disk.TypeTime || t == disk.TypeDateTime || t == disk.TypeTimestamp
}
