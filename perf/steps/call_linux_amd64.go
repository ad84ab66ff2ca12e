package steps

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"syscall"

	"golang.org/x/arch/x86/x86asm"
	"golang.org/x/sys/unix"
)

// stepsMax limits the length of a trace, in case the call spins.
const stepsMax = 2_000_000

// Thread is a stopped thread of a Process. Its goroutine keeps its processor until Resume.
type Thread int

// Resume lets the thread continue. It does nothing for the zero Thread.
func (t Thread) Resume() {
	if t != 0 {
		_ = syscall.PtraceCont(int(t), 0) // if the process has exited, the next wait reports it
	}
}

// Skip calls the `cause` callback, and then lets the next call of the named function run at full speed until it
// returns.
func (p *Process) Skip(function string, cause func() error) (Thread, error) {
	tid, r, err := p.awaitCall(function, cause)
	if err != nil {
		return 0, err
	}
	returnAddress, err := p.word(r.Rsp)
	if err != nil {
		return 0, err
	}
	tid, err = p.runTo(returnAddress, func() error { return syscall.PtraceCont(tid, 0) })
	return Thread(tid), err
}

// Trace calls the `cause` callback, and then single-steps the next call of the named function, which must not be
// recursive.
func (p *Process) Trace(function string, cause func() error) (*Trace, Thread, error) {
	tid, r, err := p.awaitCall(function, cause)
	if err != nil {
		return nil, 0, err
	}
	defer shareCore(tid)()
	t, err := p.follow(tid, &r)
	return t, Thread(tid), err
}

func (p *Process) awaitCall(function string, cause func() error) (tid int, r syscall.PtraceRegs, err error) {
	entry, err := p.symbol(function)
	if err == nil {
		tid, err = p.runTo(entry.Value, cause)
	}
	if err == nil {
		err = syscall.PtraceGetRegs(tid, &r)
	}
	return tid, r, err
}

// runTo sets a breakpoint, calls the `cause` callback, and returns the first thread that reaches the breakpoint.
func (p *Process) runTo(address uint64, cause func() error) (tid int, err error) {
	const int3 = 0xcc
	if _, err := p.memory.ReadAt(p.replaced[:], int64(address)); err != nil {
		return 0, err
	}
	if _, err := p.memory.WriteAt([]byte{int3}, int64(address)); err != nil {
		return 0, err
	}
	p.breakpoint = address
	p.noteProgress()
	for err = cause(); err == nil && len(p.arrived) == 0; {
		_, _, err = p.nextStop(0, 0)
	}
	_, restored := p.memory.WriteAt(p.replaced[:], int64(address))
	if len(p.arrived) > 0 {
		tid = p.arrived[0]
	}
	p.breakpoint, p.arrived = 0, nil
	return tid, errors.Join(err, restored)
}

// shareCore pins the tracer and a thread to the same core. A step then wakes no other core and is several times faster.
// shareCore returns a function that undoes the pinning.
func shareCore(tid int) (undo func()) {
	var all, one unix.CPUSet
	if unix.SchedGetaffinity(0, &all) != nil {
		return func() {}
	}
	for cpu, skip := 0, tid%all.Count(); one.Count() == 0; cpu++ {
		if all.IsSet(cpu) {
			if skip--; skip < 0 {
				one.Set(cpu)
			}
		}
	}
	set := func(cpus *unix.CPUSet) { _, _ = unix.SchedSetaffinity(0, cpus), unix.SchedSetaffinity(tid, cpus) }
	set(&one)
	return func() { set(&all) }
}

// The method `follow` single-steps a thread from the entry of a function to its return.
func (p *Process) follow(tid int, r *syscall.PtraceRegs) (*Trace, error) {
	t := &Trace{Receiver: r.Rax, Instructions: map[string]int{}, lines: map[uint64]lineUse{}}
	end, err := p.word(r.Rsp)
	var previous, countFrom uint64 // `previous` is the address of the previous instruction, and countFrom is the return address of an uncounted function
	for steps := 0; err == nil && r.Rip != end; steps++ {
		if steps%256 == 0 {
			p.noteProgress()
		}
		if r.Rip == countFrom {
			countFrom = 0
		}
		switch in := p.instruction(r.Rip); {
		case in.role == parks:
			return nil, ErrParked
		case steps == stepsMax:
			return nil, fmt.Errorf("steps: the call is still in %s after %d instructions", in.function, steps)
		case countFrom != 0:
		case in.role != ordinary:
			if countFrom, err = p.word(r.Rsp); in.role == allocates {
				t.Allocations++
			}
		default:
			in.noteAccesses(t, r)
			if r.Rip != previous {
				t.count(in, r)
			}
		}
		previous = r.Rip
		err = errors.Join(err, p.step(tid, r))
	}
	return t, err
}

func (t *Trace) count(in *instruction, r *syscall.PtraceRegs) {
	t.Instructions[in.function]++
	if in.locked && !strings.HasPrefix(in.function, "runtime.") {
		t.Locked++
	}
	if in.Op == x86asm.SYSCALL {
		t.Calls = append(t.Calls, r.Rax)
	}
}

func (p *Process) step(tid int, r *syscall.PtraceRegs) error {
	err := syscall.PtraceSingleStep(tid)
	for done := false; err == nil && !done; {
		_, done, err = p.nextStop(tid, 0)
	}
	if err != nil {
		return err
	}
	return syscall.PtraceGetRegs(tid, r)
}

func (p *Process) instruction(pc uint64) *instruction {
	in := p.decoded[pc]
	if in == nil {
		var code [15]byte
		_, _ = p.memory.ReadAt(code[:], int64(pc)) // the read is short at the end of a mapping
		in = p.decode(pc, code[:])
		p.decoded[pc] = in
	}
	return in
}

func (p *Process) word(address uint64) (uint64, error) {
	var b [8]byte
	_, err := p.memory.ReadAt(b[:], int64(address))
	return binary.LittleEndian.Uint64(b[:]), err
}
