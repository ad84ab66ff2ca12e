package variables

import (
	"slices"
	"strings"
	"sync"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// removedNames lists, in sorted order, the variables that MySQL 8.4 no longer has. Under that personality they still
// work, but SHOW VARIABLES omits them.
var removedNames = strings.Fields(`date_format datetime_format engine_condition_pushdown expire_logs_days have_crypt have_csv have_innodb
	have_ndbcluster have_openssl have_partitioning have_ssl ignore_builtin_innodb innodb_additional_mem_pool_size innodb_checksums
	innodb_file_format innodb_file_format_check innodb_file_format_max innodb_large_prefix innodb_locks_unsafe_for_binlog
	innodb_mirrored_log_groups innodb_stats_sample_pages innodb_support_xa innodb_use_sys_malloc log log_slow_queries log_warnings
	max_tmp_tables multi_range_count myisam_repair_threads new old old_passwords query_cache_limit query_cache_min_res_unit
	query_cache_size query_cache_type query_cache_wlock_invalidate relay_log_info_file rpl_recovery_rank secure_auth sql_big_tables
	sql_low_priority_updates sql_max_join_size storage_engine sync_frm thread_concurrency time_format timed_mutexes tx_isolation
	tx_read_only`)

// listOrder returns the variables in the order of SHOW VARIABLES.
var listOrder = sync.OnceValue(func() (all []index) {
	for i := range index(len(sysVars)) {
		all = append(all, i)
	}
	slices.SortFunc(all, func(a, b index) int { return strings.Compare(sysVars[a].name, sysVars[b].name) })
	return all
})

// lookup is lookupIndex for the variables that the personality has.
func (g *Global) lookup(name string) (index, error) {
	i, err := lookupIndex(name)
	if err != nil && g.personality.HasNewerVariables() {
		if older, ok := indexes[OlderSemiSyncName(strings.ToLower(name))]; ok {
			return older, nil
		}
	}
	if err == nil && sysVars[i].flags&newer != 0 && !g.personality.HasNewerVariables() {
		return 0, errno.New(errno.UnknownSystemVariable, name)
	}
	return i, err
}

// scoped returns a variable's definition with the scopes that clients see under the personality.
func (g *Global) scoped(i index) *sysVar {
	r := &sysVars[i]
	if r.name == "sql_log_bin" && g.personality.HasNewerVariables() {
		return &sysVar{r.name, hasSession, r.kind, r.defaultValue}
	}
	return r
}

// Has reports whether the personality has a variable.
func (g *Global) Has(name string) bool {
	_, err := g.lookup(name)
	return err == nil
}

// IsNewer reports whether a variable exists only under the personality of MySQL 8.4.
func IsNewer(name string) bool {
	i, known := indexes[name]
	return known && sysVars[i].flags&newer != 0
}

// isListed reports whether SHOW VARIABLES has a variable.
func (g *Global) isListed(r *sysVar) bool {
	switch plugin := pluginOf(r.name); {
	case plugin != "":
		return g.IsActive(plugin)
	case g.personality.HasNewerVariables():
		_, removed := slices.BinarySearch(removedNames, r.name)
		return !removed
	case r.flags&later != 0:
		return g.ReportsLaterVersion()
	}
	return r.flags&(unlisted|newer) == 0
}

// shownText returns a setting as SHOW VARIABLES prints it.
func (g *Global) shownText(i index, s setting) string {
	if value := g.computed[i]; value != nil {
		return value()
	}
	text := g.kindOf(i).format(s)
	if namesCharset(i) {
		return g.personality.ShownCharset(text)
	}
	return text
}

// shownValue returns a setting as the value of @@name.
func (g *Global) shownValue(i index, s setting) values.Value {
	if namesCharset(i) && s.number != 0 || g.computed[i] != nil {
		return values.OfString([]byte(g.shownText(i, s)))
	}
	return g.kindOf(i).value(s)
}

func namesCharset(i index) bool {
	switch sysVars[i].kind.(type) {
	case charsetKind, collationKind:
		return true
	}
	return false
}
