package topology

// When a cluster's backup is restored, the spread shards go into numbered subfolders of one folder. That folder's path
// is the home shard's data directory plus RestoredSuffix. The folder also contains LayoutFile, a Layout in JSON.
const (
	RestoredSuffix = "-shards"
	LayoutFile     = "layout.json"
)

// A Layout maps databases to shards. Another cluster needs it to serve copies of the shards.
type Layout struct {
	SpreadShards int      `json:"spread_shards"`
	FoldNames    bool     `json:"fold_names"`
	Patterns     []string `json:"patterns"`
	AtHome       []string `json:"at_home"`
	Shards       []int    `json:"shards"` // the spread shards that exist
}

// Layout returns the present layout.
func (m *MySQL) Layout() *Layout {
	l := &Layout{SpreadShards: m.SpreadShards, FoldNames: m.FoldNames, Patterns: m.Patterns, AtHome: m.AtHome}
	for _, s := range m.Shards {
		if s.Number != HomeShard && (s.Ready || s.Bootstrap.Origin != Empty) {
			l.Shards = append(l.Shards, s.Number)
		}
	}
	return l
}

// restore applies a layout to a new configuration. Every shard is initialized from a directory on the same node.
func (m *MySQL) restore(l *Layout, first Bootstrap) error {
	m.FoldNames, m.AtHome = l.FoldNames, l.AtHome
	for _, pattern := range l.Patterns {
		if err := m.addPattern(&Spreading{Pattern: pattern, Shards: l.SpreadShards}); err != nil {
			return err
		}
	}
	for _, number := range l.Shards {
		if err := m.createShard(number); err != nil {
			return err
		}
		m.Shard(number).Bootstrap = first
	}
	return nil
}
