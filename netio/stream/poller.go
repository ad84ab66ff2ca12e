package stream

import (
	"reflect"
	"sync/atomic"

	"github.com/cloudwego/netpoll"
)

// netpoll has no API to detach a socket from its poller temporarily, so the necessary private fields are found by
// reflection. If they are missing, every connection stays with the poller, and TestThrottle, TestDirect and
// TestAcceptPausesWithoutDescriptors fail.

// The type `marks` points to netpoll's private state of a socket.
type marks struct {
	detached *int32 // nonzero if the socket is not polled
	state    *int32
}

// Values of marks.state. The poller handles a socket's events only if it can change the state from idle to busy.
const (
	operatorIdle = 1
	operatorBusy = 2
)

// operator returns netpoll's FDOperator for the socket, and that operator's private state. It returns nil if they
// cannot be found.
func (c *Conn) operator() (*netpoll.FDOperator, marks) {
	raw := reflect.ValueOf(c.raw)
	if raw.Kind() != reflect.Pointer {
		return nil, marks{}
	}
	return inspectOperator(raw.Elem().FieldByName("operator"))
}

// listenerOperator returns the FDOperator of a serving event loop's listener and its marks.detached, or nil.
func listenerOperator(loop netpoll.EventLoop) (*netpoll.FDOperator, *int32) {
	server := reflect.ValueOf(loop).Elem().FieldByName("svr")
	if server.Kind() != reflect.Pointer || server.IsNil() {
		return nil, nil
	}
	field := server.Elem().FieldByName("operator")
	if !field.IsValid() {
		return nil, nil
	}
	operator, marks := inspectOperator(field.Addr())
	return operator, marks.detached
}

func inspectOperator(field reflect.Value) (*netpoll.FDOperator, marks) {
	if !field.IsValid() || field.Type() != reflect.TypeFor[*netpoll.FDOperator]() {
		return nil, marks{}
	}
	detached, state := field.Elem().FieldByName("detached"), field.Elem().FieldByName("state")
	if !detached.IsValid() || detached.Kind() != reflect.Int32 || !state.IsValid() || state.Kind() != reflect.Int32 {
		return nil, marks{}
	}
	return (*netpoll.FDOperator)(field.UnsafePointer()), marks{(*int32)(detached.Addr().UnsafePointer()), (*int32)(state.Addr().UnsafePointer())}
}

// attach gives the socket back to the poller.
func (c *Conn) attach() {
	operator, marks := c.operator()
	if !c.raw.IsActive() {
		return
	}
	atomic.StoreInt32(marks.detached, 0)
	if operator.Control(netpoll.PollReadable) != nil {
		c.Close()
	}
}
