package steps

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Process is a child process whose calls can be traced.
type Process struct {
	*program
	process *os.Process
	pid     int
	memory  *os.File
	decoded map[uint64]*instruction

	patience time.Duration
	watchdog *time.Timer

	clockAt    int64 // address of the top byte of the frozen clock's nanoseconds
	clockSteps byte

	breakpoint uint64 // 0: none is set
	replaced   [1]byte
	arrived    []int // threads that wait at the breakpoint
}

// Start starts a command, which runs untraced until Attach. Any output must go to files. The caller must not wait for
// the command, and must call Close. If tracing makes no progress within the timeout `patience`, the program prints its
// goroutines and exits, and any waiting method returns ErrEnded.
func Start(command *exec.Cmd, patience time.Duration) (*Process, error) {
	program, err := readProgram(command.Path)
	if err != nil {
		return nil, err
	}
	runtime.LockOSThread() // ptrace ties the tracee to one thread
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := command.Start(); err != nil {
		runtime.UnlockOSThread()
		return nil, err
	}
	p := &Process{program: program, process: command.Process, pid: command.Process.Pid, decoded: map[uint64]*instruction{}, patience: patience}
	p.watchdog = time.AfterFunc(patience, p.abort)
	return p, nil
}

func (p *Process) noteProgress() { p.watchdog.Reset(p.patience) }

func (p *Process) abort() {
	_ = p.process.Signal(syscall.SIGQUIT)
	time.AfterFunc(2*time.Second, func() { _ = p.process.Kill() }) // a stopped thread can block the goroutine dump
}

// Close ends the process and waits for all its threads.
func (p *Process) Close() {
	p.watchdog.Stop()
	_ = p.process.Kill()
	for {
		if _, err := syscall.Wait4(-p.pid, nil, syscall.WALL, nil); err != nil && err != syscall.EINTR {
			break
		}
	}
	if p.memory != nil {
		p.memory.Close()
	}
	runtime.UnlockOSThread()
}

// Attach freezes the program's clock and takes control of its threads. After that, any code that waits for the program
// must run inside While.
func (p *Process) Attach() (err error) {
	if p.memory, err = os.OpenFile(fmt.Sprintf("/proc/%d/mem", p.pid), os.O_RDWR, 0); err != nil {
		return fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	if err := p.freezeClock(); err != nil {
		return err
	}
	for seized, found := map[int]bool{}, true; found; { // repeat until a pass finds no new thread
		tasks, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", p.pid))
		if err != nil {
			return err
		}
		found = false
		for _, task := range tasks {
			tid, _ := strconv.Atoi(task.Name())
			if seized[tid] {
				continue
			}
			_, _, e := syscall.Syscall6(syscall.SYS_PTRACE, unix.PTRACE_SEIZE, uintptr(tid), 0, unix.PTRACE_O_TRACECLONE|unix.PTRACE_O_EXITKILL, 0, 0)
			if e != 0 && len(seized) == 0 { // errors for later threads are ignored, because such a thread may have exited or may already be traced as a clone
				return fmt.Errorf("%w: ptrace: %w", ErrUnavailable, e)
			}
			seized[tid], found = true, true
		}
	}
	return nil
}

// freezeClock replaces the runtime's clock_gettime with a function that returns constant times. The new function is
// written over the runtime's start-up code, which is no longer needed.
func (p *Process) freezeClock() error {
	place, err := p.symbol("runtime.rt0_go")
	if err != nil {
		return err
	}
	if err := p.process.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	defer p.process.Signal(syscall.SIGCONT)
	if _, status, err := p.wait(syscall.WUNTRACED); err != nil || !status.Stopped() {
		return errors.Join(ErrEnded, err)
	}
	var monotonic unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &monotonic); err != nil {
		return err
	}
	le := binary.LittleEndian
	code := le.AppendUint64([]byte{0x48, 0xb8}, uint64(time.Now().Unix()+1))                        // mov rax, seconds since 1970
	code = le.AppendUint64(append(code, 0x85, 0xff, 0x74, 10, 0x48, 0xb8), uint64(monotonic.Sec+1)) // if edi != CLOCK_REALTIME: mov rax, seconds since boot
	code = le.AppendUint32(append(code, 0x48, 0x89, 0x06, 0x48, 0xc7, 0x46, 0x08), 0)               // mov [rsi], rax; mov [rsi+8], nanoseconds
	p.clockAt = int64(place.Value) + int64(len(code)) - 1
	code = append(code, 0x31, 0xc0, 0xc3) // xor eax, eax; ret
	if _, err := p.memory.WriteAt(code, int64(place.Value)); err != nil {
		return fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return p.Set("runtime.vdsoClockgettimeSym", place.Value)
}

// AdvanceClock moves the frozen clock forward by 17 ms, which makes the runtime's monitor thread poll the network once.
// Otherwise the network might go unpolled while a Thread is stopped. AdvanceClock can be
// called at most 59 times.
func (p *Process) AdvanceClock() error {
	if p.clockSteps++; int(p.clockSteps)<<24 >= int(time.Second) {
		return errors.New("steps: the clock cannot advance any further")
	}
	_, err := p.memory.WriteAt([]byte{p.clockSteps}, p.clockAt)
	return err
}

// Set stores a value in an integer variable of the program, after Attach.
func (p *Process) Set(variable string, value uint64) error {
	s, err := p.symbol(variable)
	if err == nil {
		_, err = p.memory.WriteAt(binary.LittleEndian.AppendUint64(nil, value)[:min(s.Size, 8)], int64(s.Value))
	}
	return err
}

// While calls f on another goroutine, and lets the program run until f returns.
func (p *Process) While(f func() error) error {
	p.noteProgress()
	done := make(chan error, 1)
	go func() { done <- f() }()
	poll := time.NewTicker(2 * time.Millisecond)
	defer poll.Stop()
	for {
		select {
		case err := <-done:
			return err
		case <-poll.C:
			for tid, err := 1, error(nil); tid > 0; {
				if tid, _, err = p.nextStop(0, syscall.WNOHANG); err != nil {
					return errors.Join(err, <-done)
				}
			}
		}
	}
}

func (p *Process) wait(options int) (tid int, status syscall.WaitStatus, err error) {
	for {
		if tid, err = syscall.Wait4(-p.pid, &status, syscall.WALL|options, nil); err != syscall.EINTR {
			return tid, status, err
		}
	}
}

// nextStop handles one event from any thread, and returns that thread's ID. With WNOHANG, the ID is 0 if there was no
// event. The result `done` is true if the single-stepped thread has completed its step. Threads that reach the
// breakpoint are added to p.arrived, and all others are resumed.
func (p *Process) nextStop(stepping, options int) (tid int, done bool, err error) {
	tid, status, err := p.wait(options)
	switch {
	case err != nil || tid == p.pid && !status.Stopped() || tid == stepping && tid != 0 && !status.Stopped():
		return 0, false, ErrEnded
	case tid == 0 || !status.Stopped():
		return tid, false, nil
	}
	signal, isEvent := status.StopSignal(), status>>16 != 0
	switch {
	case tid == stepping && signal == syscall.SIGTRAP && !isEvent:
		return tid, true, nil
	case tid == stepping:
		return tid, false, syscall.PtraceSingleStep(tid)
	case isEvent:
		signal = 0
	case signal == syscall.SIGTRAP:
		var r syscall.PtraceRegs
		if err := syscall.PtraceGetRegs(tid, &r); err != nil {
			return 0, false, err
		}
		r.Rip--
		if err := syscall.PtraceSetRegs(tid, &r); err != nil || r.Rip == p.breakpoint {
			p.arrived = append(p.arrived, tid)
			return tid, false, err
		}
		signal = 0 // the breakpoint was removed after the thread hit it
	}
	_ = syscall.PtraceCont(tid, int(signal)) // the thread may have been killed
	return tid, false, nil
}

// HasEnded reports whether the process has exited. It is for use before Attach.
func (p *Process) HasEnded() bool {
	var info unix.Siginfo
	err := unix.Waitid(unix.P_PID, p.pid, &info, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil)
	return info.Signo != 0 || err == unix.ECHILD
}
