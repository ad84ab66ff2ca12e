package buffer

// BeginEdit reserves a page for a change in place. It fails if anybody uses the page apart from the caller, who holds the
// given number of pins; the caller must then use Replace. New readers wait until EndEdit.
func (f *File) BeginEdit(p *Page, pins int32) bool {
	p.loading.Lock()
	p.valid.Store(false) // a reader announces itself before it checks this flag
	if p.pins.Load() == pins && !f.pool.hazards.protect(p) {
		return true
	}
	p.EndEdit()
	return false
}

// EndEdit lets readers use the page again.
func (p *Page) EndEdit() {
	p.valid.Store(true)
	p.loading.Unlock()
}
