package variables

import (
	"strings"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

type (
	// A charsetKind stores a character set as a collation ID.
	charsetKind struct {
		client   bool // refuses character sets in which 'a' takes more than one byte
		nullable bool // NULL is stored as 0: results are not converted
	}
	collationKind struct{}
	// An engineKind stores an engine's name as SHOW ENGINES prints it.
	engineKind   struct{}
	timeZoneKind struct{}
	localeKind   struct{}
)

func (k charsetKind) check(r *sysVar, v *values.Value) (setting, bool, error) {
	var id uint16
	switch {
	case isInteger(v):
		if info, ok := collation.Lookup(uint16(min(v.Uint(), 0xffff))); ok {
			id = info.ID
		}
	case v.Kind == values.String:
		id = collation.DefaultOf(strings.ToLower(string(v.Bytes())))
	case v.IsNull() && k.nullable:
		return setting{}, false, nil
	case v.IsNull():
		return setting{}, false, wrongValue(r, "NULL")
	default:
		return setting{}, false, wrongType(r)
	}
	if id == 0 {
		return setting{}, false, errno.New(errno.UnknownCharacterSet, formatValue(v))
	}
	if info, _ := collation.Lookup(id); k.client && info.CharMin > 1 {
		return setting{}, false, wrongValue(r, info.Charset)
	}
	return setting{number: uint64(id)}, false, nil
}

func (charsetKind) format(s setting) string {
	if s.number == 0 {
		return ""
	}
	info, _ := collation.Lookup(uint16(s.number))
	return info.Charset
}

func (k charsetKind) value(s setting) values.Value {
	if s.number == 0 {
		return values.Value{}
	}
	return values.OfString([]byte(k.format(s)))
}

func (collationKind) check(r *sysVar, v *values.Value) (setting, bool, error) {
	switch {
	case isInteger(v):
		if info, ok := collation.Lookup(uint16(min(v.Uint(), 0xffff))); ok {
			return setting{number: uint64(info.ID)}, false, nil
		}
	case v.Kind == values.String:
		if id := collation.ByName(strings.ToLower(string(v.Bytes()))); id != 0 {
			return setting{number: uint64(id)}, false, nil
		}
	case v.IsNull():
		return setting{}, false, wrongValue(r, "NULL")
	default:
		return setting{}, false, wrongType(r)
	}
	return setting{}, false, errno.New(errno.UnknownCollation, formatValue(v))
}

func (collationKind) format(s setting) string {
	info, _ := collation.Lookup(uint16(s.number))
	return info.Name
}
func (k collationKind) value(s setting) values.Value { return values.OfString([]byte(k.format(s))) }

// checkByLookup checks that a value is a string, and that the callback `lookup` accepts it.
func checkByLookup(r *sysVar, v *values.Value, unknown errno.Code, lookup func(string) (string, bool)) (setting, bool, error) {
	if v.IsNull() {
		return setting{}, false, wrongValue(r, "NULL")
	}
	if v.Kind != values.String {
		return setting{}, false, wrongType(r)
	}
	if name, ok := lookup(string(v.Bytes())); ok {
		return setting{text: name}, false, nil
	}
	return setting{}, false, errno.New(unknown, formatValue(v))
}

// engines lists the storage engines of MySQL 5.5.9, each with its old name if it has one.
var engines = [][2]string{{"InnoDB", "INNOBASE"}, {"MyISAM"}, {"MEMORY", "HEAP"}, {"CSV"}, {"ARCHIVE"}, {"MRG_MYISAM", "MERGE"}, {"PERFORMANCE_SCHEMA"}}

func (engineKind) check(r *sysVar, v *values.Value) (setting, bool, error) {
	return checkByLookup(r, v, errno.UnknownStorageEngine, func(name string) (string, bool) {
		for _, names := range engines {
			if strings.EqualFold(names[0], name) || names[1] != "" && strings.EqualFold(names[1], name) {
				return names[0], true
			}
		}
		return "", false
	})
}

func (engineKind) format(s setting) string      { return s.text }
func (engineKind) value(s setting) values.Value { return textValue(s) }

func (timeZoneKind) check(r *sysVar, v *values.Value) (setting, bool, error) {
	return checkByLookup(r, v, errno.UnknownTimeZone, func(name string) (string, bool) {
		_, name, ok := values.ParseTimeZone(name)
		return name, ok
	})
}

func (timeZoneKind) format(s setting) string      { return s.text }
func (timeZoneKind) value(s setting) values.Value { return textValue(s) }

// locales lists the locales in the order of their numbers.
var locales = strings.Fields(`
en_US en_GB ja_JP sv_SE de_DE fr_FR ar_AE ar_BH ar_JO ar_SA ar_SY be_BY bg_BG ca_ES cs_CZ da_DK de_AT es_ES
et_EE eu_ES fi_FI fo_FO gl_ES gu_IN he_IL hi_IN hr_HR hu_HU id_ID is_IS it_CH ko_KR lt_LT lv_LV mk_MK mn_MN
ms_MY nb_NO nl_NL pl_PL pt_BR pt_PT ro_RO ru_RU ru_UA sk_SK sl_SI sq_AL sr_RS ta_IN te_IN th_TH tr_TR uk_UA
ur_PK vi_VN zh_CN zh_TW ar_DZ ar_EG ar_IN ar_IQ ar_KW ar_LB ar_LY ar_MA ar_OM ar_QA ar_SD ar_TN ar_YE de_BE
de_CH de_LU en_AU en_CA en_IN en_NZ en_PH en_ZA en_ZW es_AR es_BO es_CL es_CO es_CR es_DO es_EC es_GT es_HN
es_MX es_NI es_PA es_PE es_PR es_PY es_SV es_US es_UY es_VE fr_BE fr_CA fr_CH fr_LU it_IT nl_BE no_NO sv_FI
zh_HK el_GR
`)

func (localeKind) check(r *sysVar, v *values.Value) (setting, bool, error) {
	if isInteger(v) {
		if v.Uint() < uint64(len(locales)) {
			return setting{text: locales[v.Uint()]}, false, nil
		}
		return setting{}, false, errno.New(errno.UnknownLocale, formatValue(v))
	}
	return checkByLookup(r, v, errno.UnknownLocale, func(name string) (string, bool) {
		if strings.EqualFold(name, "sr_YU") {
			name = "sr_RS"
		}
		if i := indexOfName(locales, name); i >= 0 {
			return locales[i], true
		}
		return "", false
	})
}

func (localeKind) format(s setting) string      { return s.text }
func (localeKind) value(s setting) values.Value { return textValue(s) }
