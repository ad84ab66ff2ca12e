package netio

// Share is one loop's share of the load.
type Share struct {
	Connections  int64 // open now
	BytesRead    int64
	BytesWritten int64
}

// Shares returns the Share of each loop, in order. Any goroutine may call it.
func (s *Server) Shares() []Share {
	list := make([]Share, 0, len(s.loops))
	for _, l := range s.loops {
		var share Share
		for _, clients := range s.clients {
			c := &clients.loops[l.id].Counts
			share.Connections += c.Current.Load()
			share.BytesRead += c.BytesRead.Load()
			share.BytesWritten += c.BytesWritten.Load()
		}
		list = append(list, share)
	}
	return list
}
