package mysqlimport

import (
	"fmt"
	"regexp"
	"strings"
)

// missingOptions matches the options in MySQL 8's SHOW CREATE DATABASE that panda lacks.
var missingOptions = regexp.MustCompile(`(DEFAULT ENCRYPTION)='Y'|(READ ONLY) = 1`)

// noteDatabaseOptions names the databases that lose an option. It does not refuse them, because READ ONLY is also a way
// to stop the writers before a copy.
func (im *importer) noteDatabaseOptions(databases []database) error {
	if !im.source.is8 {
		return nil
	}
	var lost []string
	for _, d := range databases {
		r, err := im.source.record("SHOW CREATE DATABASE " + quoteName(d.name))
		if err != nil {
			return fmt.Errorf("database %s: %w", d.name, err)
		}
		create := r["create database"]
		afterName := create[strings.LastIndex(create, "`")+1:]
		for _, match := range missingOptions.FindAllStringSubmatch(afterName, -1) {
			lost = append(lost, d.name+" ("+match[1]+match[2]+")")
		}
	}
	if lost != nil {
		im.config.Note("panda has no read-only or encrypted databases, so these options are not copied: " + strings.Join(lost, ", "))
	}
	return nil
}
