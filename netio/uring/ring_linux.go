package uring

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"sync/atomic"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Entries is the maximum number of operations in one Submit.
const Entries = 64

const (
	opSend         = 26         // IORING_OP_SEND
	opRecv         = 27         // IORING_OP_RECV
	setupSubmitAll = 1 << 7     // IORING_SETUP_SUBMIT_ALL
	enterGetEvents = 1          // IORING_ENTER_GETEVENTS
	offsetEntries  = 0x10000000 // IORING_OFF_SQES
)

// params is struct io_uring_params. The fields of sq and cq are offsets into the rings' mapping.
type params struct {
	sqEntries, cqEntries, flags uint32
	_                           [7]uint32
	sq                          struct {
		_, tail uint32
		_       [4]uint32
		array   uint32
		_       [3]uint32
	}
	cq struct {
		head, tail uint32
		_          [3]uint32
		entries    uint32
		_          [4]uint32
	}
}

// submission is struct io_uring_sqe.
type submission struct {
	op       uint8
	_        [3]byte
	fd       int32
	_        uint64
	address  uint64
	length   uint32
	msgFlags uint32
	index    uint64 // user_data
	_        [24]byte
}

// completion is struct io_uring_cqe.
type completion struct {
	index  uint64
	result int32
	_      uint32
}

// A Ring is one io_uring instance.
type Ring struct {
	fd             int
	rings, entries []byte // memory that is mapped from the kernel

	sqTail, cqHead, cqTail *uint32
	submissions            *[Entries]submission
	completions            []completion

	tail    uint32 // the end of the submissions that the kernel has taken
	queued  uint32
	results [Entries]int32
	buffers [Entries]*byte // keeps the operations' memory alive and off goroutine stacks, which move
}

// Open returns a Ring, or the reason why this process cannot have one.
func Open() (*Ring, error) {
	if err := checkFilter(); err != nil {
		return nil, err
	}
	p := params{flags: setupSubmitAll}
	fd, _, e := syscall.Syscall(unix.SYS_IO_URING_SETUP, Entries, uintptr(unsafe.Pointer(&p)), 0)
	if e == unix.EINVAL {
		return nil, errOldKernel
	} else if e != 0 {
		return nil, os.NewSyscallError("io_uring_setup", e)
	}
	r := &Ring{fd: int(fd)}
	err := r.mapRings(&p)
	if err == nil {
		err = r.probe()
	}
	if err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

var errOldKernel = errors.New("io_uring_setup: Linux 5.18 or later is needed")

// IsRefusal reports whether an error of Open means that the kernel lacks io_uring, or that a policy forbids it.
func IsRefusal(err error) bool {
	return errors.Is(err, errOldKernel) || errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.EPERM) || errors.Is(err, unix.EACCES)
}

func (r *Ring) mapRings(p *params) (err error) {
	const protection, flags = unix.PROT_READ | unix.PROT_WRITE, unix.MAP_SHARED | unix.MAP_POPULATE
	size := max(p.sq.array+4*p.sqEntries, p.cq.entries+uint32(unsafe.Sizeof(completion{}))*p.cqEntries)
	if r.rings, err = unix.Mmap(r.fd, 0, int(size), protection, flags); err == nil {
		r.entries, err = unix.Mmap(r.fd, offsetEntries, int(unsafe.Sizeof(*r.submissions)), protection, flags)
	}
	if err != nil {
		return os.NewSyscallError("mmap of io_uring", err)
	}
	word := func(offset uint32) *uint32 { return (*uint32)(unsafe.Pointer(&r.rings[offset])) }
	r.sqTail, r.cqHead, r.cqTail = word(p.sq.tail), word(p.cq.head), word(p.cq.tail)
	r.submissions = (*[Entries]submission)(unsafe.Pointer(&r.entries[0]))
	r.completions = unsafe.Slice((*completion)(unsafe.Pointer(&r.rings[p.cq.entries])), p.cqEntries)
	for i := range p.sqEntries {
		*word(p.sq.array + 4*i) = i
	}
	return nil
}

// probe sends a byte through a socket pair, and checks that a receive from an empty socket does not wait.
func (r *Ring) probe() error {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return os.NewSyscallError("socketpair", err)
	}
	defer unix.Close(pair[0])
	defer unix.Close(pair[1])
	var b [1]byte
	r.Send(pair[0], b[:])
	r.Receive(pair[1], b[:])
	r.Receive(pair[1], b[:])
	results, e := r.submit()
	if e != 0 {
		return os.NewSyscallError("io_uring_enter", e)
	}
	if !slices.Equal(results, []int32{1, 1, -int32(unix.EAGAIN)}) {
		return fmt.Errorf("io_uring_enter: a send and two receives returned %d", results)
	}
	return nil
}

// Close frees the Ring.
func (r *Ring) Close() {
	for _, mapping := range [][]byte{r.rings, r.entries} {
		if mapping != nil {
			_ = unix.Munmap(mapping)
		}
	}
	_ = unix.Close(r.fd)
}

// Receive queues a recv into p, which belongs to the Ring until Submit returns.
func (r *Ring) Receive(fd int, p []byte) { r.queue(opRecv, fd, p, unix.MSG_DONTWAIT) }

// Send queues a send of p, which belongs to the Ring until Submit returns. A socket may have only one send in a
// submission, because a second send could succeed after the first was only partly accepted.
func (r *Ring) Send(fd int, p []byte) { r.queue(opSend, fd, p, unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL) }

func (r *Ring) queue(op uint8, fd int, p []byte, msgFlags uint32) {
	data := unsafe.SliceData(p)
	r.buffers[r.queued], r.results[r.queued] = data, -int32(unix.EAGAIN)
	r.submissions[(r.tail+r.queued)%Entries] = submission{
		op: op, fd: int32(fd), address: uint64(uintptr(unsafe.Pointer(data))), length: uint32(len(p)), msgFlags: msgFlags, index: uint64(r.queued),
	}
	r.queued++
}

// Submit runs the queued operations. It returns their results in order, each a number of bytes or
// a negated errno. The slice is valid until the next operation is queued.
func (r *Ring) Submit() []int32 {
	results, _ := r.submit() // the results say which operations did not run
	return results
}

func (r *Ring) submit() ([]int32, syscall.Errno) {
	queued := r.queued
	r.queued = 0
	atomic.StoreUint32(r.sqTail, r.tail+queued)
	taken, e := r.enter(queued, 0, 0)
	if r.tail += taken; taken < queued { // the kernel is out of memory: withdraw the rest
		atomic.StoreUint32(r.sqTail, r.tail)
	}
	for missing := taken - r.reap(); missing > 0; missing -= r.reap() { // some kernels report failures through task work
		if _, e := r.enter(0, missing, enterGetEvents); e != 0 && e != unix.EINTR {
			panic("FATAL: io_uring_enter: " + e.Error())
		}
	}
	return r.results[:queued], e
}

// enter bypasses the Go scheduler, as netio's other socket calls do.
func (r *Ring) enter(submit, wait, flags uint32) (uint32, syscall.Errno) {
	n, _, e := syscall.RawSyscall6(unix.SYS_IO_URING_ENTER, uintptr(r.fd), uintptr(submit), uintptr(wait), uintptr(flags), 0, 0)
	if e != 0 {
		return 0, e
	}
	return uint32(n), 0
}

// reap moves completions to results, and returns their number.
func (r *Ring) reap() uint32 {
	head, tail := *r.cqHead, atomic.LoadUint32(r.cqTail)
	for i := head; i != tail; i++ {
		c := &r.completions[i&uint32(len(r.completions)-1)]
		r.results[c.index] = c.result
	}
	atomic.StoreUint32(r.cqHead, tail)
	return tail - head
}
