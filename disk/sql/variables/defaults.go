package variables

import (
	"slices"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/personality"
)

// changedDefaults has the defaults of each personality that differ from those in sysVars.
var changedDefaults = [personality.Count]map[string]string{
	personality.MySQL84: {
		"character_set_client":            "utf8mb4",
		"character_set_results":           "utf8mb4",
		"collation_connection":            "utf8mb4_0900_ai_ci",
		"collation_database":              "utf8mb4_0900_ai_ci",
		"collation_server":                "utf8mb4_0900_ai_ci",
		"binlog_checksum":                 "CRC32",
		"binlog_format":                   "ROW",
		"explicit_defaults_for_timestamp": "ON",
		"innodb_file_format":              "Barracuda",
		"innodb_file_per_table":           "ON",
		"innodb_large_prefix":             "ON",
		"innodb_strict_mode":              "ON",
		"max_allowed_packet":              "67108864",
		"max_error_count":                 "1024",
		"panda_mysql_version":             personality.MySQL84.String(),
		"sql_mode":                        "ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION",
		"version":                         personality.MySQL84.Version() + "-panda",

		"innodb_version":           personality.MySQL84.Version(),
		"back_log":                 "151",
		"character_set_system":     "utf8mb3",
		"event_scheduler":          "ON",
		"expire_logs_days":         "30",
		"have_query_cache":         "NO",
		"have_symlink":             "DISABLED",
		"innodb_open_files":        "4000",
		"innodb_stats_on_metadata": "OFF",
		"local_infile":             "OFF",
		"log_slave_updates":        "ON",
		"max_connect_errors":       "100",
		"optimizer_switch":         "default,batched_key_access=off,use_invisible_indexes=off,subquery_to_derived=off,hypergraph_optimizer=off",
		"secure_file_priv":         "",
		"server_id":                "1",
		"slave_net_timeout":        "60",
		"sync_binlog":              "1",
		"table_definition_cache":   "2000",
		"tls_version":              "TLSv1.2,TLSv1.3",
		"table_open_cache":         "4000",
	},
}

// loadDefaults computes the default settings of the personality.
func (g *Global) loadDefaults() {
	p, all := g.personality, slices.Clone(defaultSettings)
	for name, text := range changedDefaults[p] {
		i, err := lookupIndex(name)
		if err == nil {
			all[aliasTargets[i]], err = sysVars[i].withKind(g.kindOf(i)).parse(text)
		}
		if _, ok := sysVars[i].kind.(charsetKind); ok {
			all[aliasTargets[i]].number = uint64(collation.DefaultFor(p, text))
		}
		if err != nil {
			panic("BUG: " + name + ": " + err.Error())
		}
	}
	g.defaults = all
}

// Personality returns the MySQL release that the server behaves like.
func (g *Global) Personality() personality.Personality { return g.personality }
