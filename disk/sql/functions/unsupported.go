package functions

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/eval"
)

// unsupported lists the functions of MySQL 8.4 that are not implemented, apart from the spatial ones.
var unsupported = strings.Fields(`icu_version json_schema_valid json_schema_validation_report ps_current_thread_id
	ps_thread_id roles_graphml statement_digest statement_digest_text validate_password_strength weight_string`)

// IsUnsupported reports whether a lower-case name belongs to a built-in function of the personality that is missing here.
func IsUnsupported(s *eval.Session, name string) bool {
	return s.Personality.HasRevisedFunctions() && builtins[name] == nil && (slices.Contains(unsupported, name) || strings.HasPrefix(name, "st_"))
}
