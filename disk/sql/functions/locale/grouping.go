package locale

import (
	"bytes"
	"strings"
)

// NumberFormat holds the decimal point and digit grouping of a locale.
type NumberFormat struct {
	point, separator byte
	first, next      int // size of the digit group next to the decimal point, and of the other groups; 0 means no grouping
}

// Append appends a number, given as digits with an optional sign and decimal point, in the locale's format.
func (g NumberFormat) Append(dst, digits []byte) []byte {
	if digits[0] == '-' {
		dst, digits = append(dst, '-'), digits[1:]
	}
	whole, fraction, _ := bytes.Cut(digits, []byte{'.'})
	for i, c := range whole {
		left := len(whole) - i
		if i > 0 && g.first > 0 && (left == g.first || left > g.first && g.next > 0 && (left-g.first)%g.next == 0) {
			dst = append(dst, g.separator)
		}
		dst = append(dst, c)
	}
	if len(fraction) > 0 {
		dst = append(append(dst, g.point), fraction...)
	}
	return dst
}

// numberFormats lists the formats of FORMAT() and the locales that use each.
var numberFormats = []struct {
	NumberFormat
	names string
}{
	{NumberFormat{'.', ',', 3, 3}, "ar_AE ar_BH ar_DZ ar_EG ar_IN ar_IQ ar_JO ar_KW ar_LB ar_LY ar_MA ar_OM ar_QA ar_SD ar_SY ar_TN ar_YE en_AU en_CA " +
		"en_GB en_NZ en_PH en_US en_ZA en_ZW es_US gu_IN he_IL hi_IN ja_JP ko_KR ms_MY th_TH ur_PK zh_CN zh_HK zh_TW"},
	{NumberFormat{'.', 0, 0, 0}, "ar_SA es_CR es_DO es_GT es_HN es_MX es_NI es_PA es_PE es_PR es_SV sr_RS sr_YU"},
	{NumberFormat{',', '.', 3, 3}, "be_BY da_DK de_BE de_DE de_LU es_AR fo_FO hu_HU id_ID is_IS lt_LT mn_MN nb_NO no_NO ro_RO ru_UA sq_AL tr_TR uk_UA vi_VN"},
	{NumberFormat{',', 0, 3, 3}, "bg_BG"},
	{NumberFormat{',', 0, 0, 0}, "ca_ES de_AT el_GR es_BO es_CL es_CO es_EC es_ES es_PY es_UY es_VE eu_ES fr_BE fr_CA fr_CH fr_FR fr_LU gl_ES hr_HR " +
		"it_IT nl_BE nl_NL pl_PL pt_BR pt_PT sl_SI"},
	{NumberFormat{',', ' ', 3, 3}, "cs_CZ et_EE fi_FI lv_LV mk_MK ru_RU sk_SK sv_FI sv_SE"},
	{NumberFormat{'.', '\'', 3, 3}, "de_CH"},
	{NumberFormat{'.', ',', 3, 2}, "en_IN ta_IN te_IN"},
	{NumberFormat{',', '\'', 3, 3}, "it_CH"},
}

// LookupNumberFormat returns the number format of a locale, whose name is case-insensitive. For an unknown locale it
// returns the English format, and ok is false.
func LookupNumberFormat(name string) (g NumberFormat, ok bool) {
	if len(name) != len("en_US") {
		return numberFormats[0].NumberFormat, false
	}
	for i := range numberFormats {
		if strings.Contains(strings.ToLower(numberFormats[i].names), strings.ToLower(name)) {
			return numberFormats[i].NumberFormat, true
		}
	}
	return numberFormats[0].NumberFormat, false
}

// LookupRevisedNumberFormat is LookupNumberFormat for MySQL 8, which also groups digits in the Spanish locales.
func LookupRevisedNumberFormat(name string) (NumberFormat, bool) {
	f, known := LookupNumberFormat(name)
	switch {
	case !known || !strings.EqualFold(name[:2], "es"):
		return f, known
	case strings.EqualFold(name, "es_CR"):
		return NumberFormat{',', ' ', 3, 3}, true
	case f.point == ',':
		return NumberFormat{',', '.', 3, 3}, true
	}
	return NumberFormat{'.', ',', 3, 3}, true
}
