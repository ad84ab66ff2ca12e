package datadir

// statisticsFile holds the optimizer's samples. It is stored beside ibdata1, where MySQL ignores it: in a database's
// directory it would make DROP DATABASE fail. A Snapshot leaves it out.
const statisticsFile = "panda-statistics"

// ReadStatistics returns what WriteStatistics wrote last.
func (d *Dir) ReadStatistics() ([]byte, error) { return d.readFile(statisticsFile) }

// WriteStatistics replaces the statistics file, or removes it if data is empty. Calls must not overlap.
func (d *Dir) WriteStatistics(data []byte) error {
	if err := d.checkWritable(); err != nil {
		return err
	}
	if len(data) == 0 {
		return d.removeIfExists(statisticsFile)
	}
	return d.writeAtomically(statisticsFile, data)
}
