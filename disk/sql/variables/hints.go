package variables

import (
	"errors"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// hintable lists the variables that the hint SET_VAR may name.
var hintable = strings.Fields(`auto_increment_increment auto_increment_offset big_tables bulk_insert_buffer_size cte_max_recursion_depth
	default_table_encryption default_tmp_storage_engine div_precision_increment eq_range_index_dive_limit foreign_key_checks
	group_concat_max_len insert_id internal_tmp_mem_storage_engine join_buffer_size lock_wait_timeout max_error_count max_execution_time
	max_heap_table_size max_join_size max_length_for_sort_data max_seeks_for_key max_sort_length optimizer_prune_level
	optimizer_search_depth optimizer_switch range_alloc_block_size range_optimizer_max_mem_size read_buffer_size read_rnd_buffer_size
	select_into_buffer_size set_operations_buffer_size sort_buffer_size sql_auto_is_null sql_big_selects sql_buffer_result sql_mode
	sql_safe_updates sql_select_limit time_zone timestamp tmp_table_size unique_checks updatable_views_with_limit
	use_secondary_engine windowing_use_high_precision`)

// ApplyHints sets variables until `restore` is called. As in MySQL, an invalid hint only causes a warning.
func (s *Session) ApplyHints(hints []ast.VariableHint) (restore func(), warnings []*errno.Error) {
	var saved []override
	bigSelects, timestamp, microseconds := s.BigSelects, s.Timestamp, s.Microseconds
	for _, h := range hints {
		switch i, err := s.global.lookup(h.Name); {
		case err != nil:
			warnings = append(warnings, errno.New(errno.UnresolvedHintName, h.Name, "SET_VAR"))
		case !slices.Contains(hintable, h.Name):
			warnings = append(warnings, errno.New(errno.NotHintUpdatable, h.Name))
		case slices.ContainsFunc(saved, func(o override) bool { return o.index == i }):
			warnings = append(warnings, errno.New(errno.ConflictingHint, "SET_VAR("+h.Name+"="+h.Value+") "))
		default:
			saved = append(saved, override{i, s.get(i)})
			more, err := s.Set(h.Name, ast.ScopeSession, new(HintValue(h)))
			if invalid, ok := errors.AsType[*errno.Error](err); ok {
				more = append(more, invalid)
			}
			warnings = append(warnings, more...)
		}
	}
	return func() {
		for _, o := range saved {
			s.put(o.index, replacing(o.index, o.setting))
		}
		s.BigSelects, s.Timestamp, s.Microseconds = bigSelects, timestamp, microseconds // put cannot restore these
	}, warnings
}

// HintValue returns the value of a hint. An integer may end with K, M or G.
func HintValue(h ast.VariableHint) values.Value {
	if n, err := parseSize(h.Value); err == nil && !h.Quoted {
		return values.OfUint(n)
	}
	if _, err := parseFloat(h.Value); err == nil && !h.Quoted {
		d, _, _ := values.ParseDecimal([]byte(h.Value))
		return values.OfDecimal(&d)
	}
	return values.OfString([]byte(h.Value))
}
