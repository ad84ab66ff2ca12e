package steps

import (
	"cmp"
	"debug/elf"
	"fmt"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/arch/x86/x86asm"
)

// A program holds the symbols of an executable.
type program struct {
	symbols   map[string]elf.Symbol
	functions []elf.Symbol // sorted by address
}

func readProgram(path string) (*program, error) {
	f, err := elf.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	symbols, err := f.Symbols()
	if err != nil {
		return nil, fmt.Errorf("%w: %s is stripped; link it with -ldflags=-w instead of -s", ErrNoSymbol, path)
	}
	if f.Type != elf.ET_EXEC {
		return nil, fmt.Errorf("%w: %s is position-independent", ErrUnavailable, path)
	}
	p := &program{symbols: make(map[string]elf.Symbol, len(symbols))}
	for _, s := range symbols {
		s.Name = strings.TrimSuffix(s.Name, ".abi0")
		if p.symbols[s.Name] = s; elf.ST_TYPE(s.Info) == elf.STT_FUNC {
			p.functions = append(p.functions, s)
		}
	}
	slices.SortFunc(p.functions, func(a, b elf.Symbol) int { return cmp.Compare(a.Value, b.Value) })
	return p, nil
}

func (p *program) symbol(name string) (elf.Symbol, error) {
	s, found := p.symbols[name]
	if !found {
		return s, fmt.Errorf("%w: %s", ErrNoSymbol, name)
	}
	return s, nil
}

// A role is an instruction's special meaning for a trace, if it has one.
type role uint8

const (
	ordinary  role = iota
	allocates      // begins a function of the allocator
	uncounted      // begins another function whose cost depends on the runtime's history
	parks          // begins the switch to another goroutine
)

func roleOfEntry(function string) role {
	switch {
	case strings.HasPrefix(function, "runtime.mallocgc"):
		return allocates
	case strings.HasPrefix(function, "runtime.morestack"), strings.HasPrefix(function, "runtime.entersyscall"), function == "runtime.exitsyscall":
		return uncounted
	case function == "runtime.schedule":
		return parks
	}
	return ordinary
}

// instruction is a decoded instruction.
type instruction struct {
	x86asm.Inst
	function string
	role     role
	locked   bool
}

func (p *program) decode(pc uint64, code []byte) *instruction {
	in := &instruction{function: "?"}
	if next, _ := slices.BinarySearchFunc(p.functions, pc+1, func(s elf.Symbol, pc uint64) int { return cmp.Compare(s.Value, pc) }); next > 0 {
		f := p.functions[next-1]
		if in.function = f.Name; pc == f.Value {
			in.role = roleOfEntry(f.Name)
		}
	}
	if isAVX := code[0] == 0xc4 || code[0] == 0xc5 || code[0] == 0x62; !isAVX {
		in.Inst, _ = x86asm.Decode(code, 64) // an unknown instruction is counted without its operands
	}
	_, first := in.Args[0].(x86asm.Mem)
	_, second := in.Args[1].(x86asm.Mem)
	in.locked = in.Op == x86asm.XCHG && (first || second) ||
		slices.ContainsFunc(in.Prefix[:], func(p x86asm.Prefix) bool { return p&0xff == x86asm.PrefixLOCK })
	return in
}

// noteAccesses adds the instruction's memory operands to t.
func (in *instruction) noteAccesses(t *Trace, r *syscall.PtraceRegs) {
	writesFirst := true
	switch in.Op {
	case x86asm.LEA, x86asm.NOP, x86asm.PREFETCHT0, x86asm.PREFETCHT1, x86asm.PREFETCHT2, x86asm.PREFETCHNTA:
		return
	case x86asm.CMP, x86asm.TEST, x86asm.BT, x86asm.CALL, x86asm.JMP, x86asm.PUSH, x86asm.MUL, x86asm.IMUL, x86asm.DIV, x86asm.IDIV:
		writesFirst = false
	}
	for i, argument := range in.Args {
		m, isMemory := argument.(x86asm.Mem)
		if !isMemory || m.Segment == x86asm.FS || m.Base == x86asm.RSP { // thread-local storage and the goroutine's stack are never shared
			continue
		}
		address := in.register(m.Base, r) + in.register(m.Index, r)*uint64(m.Scale) + uint64(int32(m.Disp))
		t.access(address, max(in.MemBytes, 1), in.locked || i == 0 && writesFirst, in.function)
	}
}

func (in *instruction) register(name x86asm.Reg, r *syscall.PtraceRegs) uint64 {
	if name == x86asm.RIP {
		return r.Rip + uint64(in.Len)
	}
	if name < x86asm.RAX || name > x86asm.R15 {
		return 0
	}
	return [...]uint64{r.Rax, r.Rcx, r.Rdx, r.Rbx, r.Rsp, r.Rbp, r.Rsi, r.Rdi, r.R8, r.R9, r.R10, r.R11, r.R12, r.R13, r.R14, r.R15}[name-x86asm.RAX]
}
