package aio

import (
	"os"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	commandRead  = 0       // IOCB_CMD_PREAD
	commandWrite = 1       // IOCB_CMD_PWRITE
	notify       = 1       // IOCB_FLAG_RESFD
	noWait       = 8       // RWF_NOWAIT
	lengthMax    = 1 << 30 // bytes per read; the kernel reads at most 2 GiB at once
	addedMax     = 64      // reads per Flush: 4 KiB of control blocks
	eventsMax    = 64      // events per io_getevents call: 2 KiB
)

// block is struct iocb.
type block struct {
	data    uint64
	key     [2]uint32 // aio_key and aio_rw_flags, whose order depends on the byte order
	command uint16
	_       int16 // aio_reqprio
	file    uint32
	buffer  uint64
	length  uint64
	offset  int64
	_       uint64
	flags   uint32
	notify  uint32
}

// event is struct io_event.
type event struct {
	data   uint64
	_      uint64 // address of the control block
	result int64
	_      int64
}

// Queue is a kernel AIO context. Only one goroutine at a time may use it.
type Queue struct {
	context uintptr
	notify  int // eventfd
	depth   int
	count   int // number of reads that have no Event yet
	added   int // number of reads that Flush has not submitted yet
	refused []Event
	blocks  [addedMax]block
	list    [addedMax]*block
	events  [eventsMax]event
}

// New returns a Queue for up to `depth` concurrent reads. The caller must Close it.
func New(depth int) (*Queue, error) {
	q := &Queue{depth: depth, refused: make([]Event, 0, depth)}
	for i := range q.list {
		q.list[i] = &q.blocks[i]
	}
	var err error
	if q.notify, err = unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK); err != nil {
		return nil, os.NewSyscallError("eventfd", err)
	}
	if _, _, code := unix.Syscall(unix.SYS_IO_SETUP, uintptr(depth), uintptr(unsafe.Pointer(&q.context)), 0); code != 0 {
		unix.Close(q.notify)
		return nil, os.NewSyscallError("io_setup", code)
	}
	return q, nil
}

// FD returns an eventfd that is signaled whenever a read completes or is refused. An edge-triggered poller need not
// read it.
func (q *Queue) FD() int { return q.notify }

// Add queues a read into `buffer` from `offset` in the file fd, which must be open with O_DIRECT. Flush submits the
// read, and Take returns its Event with the given tag. Add returns false if the queue is full, or if `buffer` is empty
// or longer than lengthMax.
func (q *Queue) Add(fd uintptr, buffer []byte, offset int64, tag uint64) bool {
	return q.add(commandRead, fd, buffer, offset, tag)
}

// AddWrite is like Add, but writes `buffer` to the file.
func (q *Queue) AddWrite(fd uintptr, buffer []byte, offset int64, tag uint64) bool {
	return q.add(commandWrite, fd, buffer, offset, tag)
}

func (q *Queue) add(command uint16, fd uintptr, buffer []byte, offset int64, tag uint64) bool {
	if q.count == q.depth || len(buffer) == 0 || len(buffer) > lengthMax {
		return false
	}
	if q.added == addedMax {
		q.Flush()
	}
	q.blocks[q.added] = block{
		data: tag, key: noWaitKey, command: command, file: uint32(fd),
		buffer: uint64(uintptr(unsafe.Pointer(unsafe.SliceData(buffer)))), length: uint64(len(buffer)), offset: offset,
		flags: notify, notify: uint32(q.notify),
	}
	q.added++
	q.count++
	return true
}

// noWaitKey is the value of block.key that sets RWF_NOWAIT in aio_rw_flags.
var noWaitKey = func() (key [2]uint32) {
	at := 1
	if one := uint16(1); *(*byte)(unsafe.Pointer(&one)) == 0 {
		at = 0 // big-endian
	}
	key[at] = noWait
	return key
}()

// Flush submits the queued reads. Take also returns an Event for each read that the kernel refuses here.
func (q *Queue) Flush() {
	for from := 0; from < q.added; {
		n, _, code := unix.Syscall(unix.SYS_IO_SUBMIT, q.context, uintptr(q.added-from), uintptr(unsafe.Pointer(&q.list[from])))
		switch code {
		case 0:
			from += int(n)
		case unix.EINTR:
		default: // the error applies to the first read of this call; earlier ones were accepted
			q.refused = append(q.refused, Event{Tag: q.blocks[from].data, Error: code})
			from++
			q.signal()
		}
	}
	q.added = 0
	runtime.KeepAlive(q)
}

// signal writes to the eventfd after a refused read, because the kernel does not signal refusals.
func (q *Queue) signal() {
	one := uint64(1)
	_, _ = unix.Write(q.notify, unsafe.Slice((*byte)(unsafe.Pointer(&one)), 8)) // fails only if the counter is full, in which case the eventfd is already readable
}

// Take stores the results of completed reads in `events` without waiting. If n < len(events), no more are ready.
func (q *Queue) Take(events []Event) (n int) {
	n = copy(events, q.refused)
	if n > 0 {
		q.refused = q.refused[:copy(q.refused, q.refused[n:])]
		q.count -= n
		return n + q.Take(events[n:])
	}
	return q.take(events, 0)
}

// Wait is like Take, but waits for at least one Event if any read is pending.
func (q *Queue) Wait(events []Event) (n int) {
	q.Flush()
	if n = q.Take(events); n > 0 || q.count == 0 {
		return n
	}
	return q.take(events, 1)
}

// take fetches events from the kernel. The parameter `least` is the minimum number to wait for.
func (q *Queue) take(events []Event, least int) (n int) {
	for n < len(events) && q.count > 0 {
		room := min(len(events)-n, eventsMax)
		var limit *unix.Timespec
		if least == 0 {
			limit = &now
		}
		got, _, code := unix.Syscall6(unix.SYS_IO_GETEVENTS, q.context, uintptr(least), uintptr(room),
			uintptr(unsafe.Pointer(&q.events)), uintptr(unsafe.Pointer(limit)), 0)
		if code == unix.EINTR {
			continue
		}
		if code != 0 {
			panic("BUG: aio: io_getevents: " + code.Error()) // the context is valid until Close, and the other arguments point to our own memory
		}
		for i := range q.events[:got] {
			e := &q.events[i]
			events[n] = Event{Tag: e.data}
			if e.result < 0 {
				events[n].Error = syscall.Errno(-e.result)
			} else {
				events[n].N = int(e.result)
			}
			n++
		}
		q.count -= int(got)
		if least = 0; int(got) < room {
			break
		}
	}
	return n
}

// `now` is a zero timeout.
var now unix.Timespec

// Close waits for the pending reads and destroys the context.
func (q *Queue) Close() error {
	_, _, code := unix.Syscall(unix.SYS_IO_DESTROY, q.context, 0, 0)
	err := unix.Close(q.notify)
	if code != 0 {
		return os.NewSyscallError("io_destroy", code)
	}
	return err
}
