//go:build !linux

package numa

import "errors"

// Only Linux reports NUMA nodes, so plans have no effect on other systems.

// PinLoop is not supported.
func (p *Plan) PinLoop(int) (unpin func()) {
	if p.Reason == "" {
		p.noteFailure(errors.ErrUnsupported)
	}
	return func() {}
}

// PlaceMemory does nothing.
func (p *Plan) PlaceMemory([]byte) {}

// CheckFilter does nothing.
func (p *Plan) CheckFilter() {}

// IncomingCPU returns -1.
func IncomingCPU(int) int { return -1 }
