package memlimit

import (
	"fmt"
	"os"
	"strings"
	"syscall"
)

// ReleaseProgramPages unmaps the resident pages of the executable. Package initialization touches half of the
// executable's pages, and a server uses few of them again. The pages stay in the page cache, so using one again costs
// only a minor fault. A change that a debugger makes to the program during the call can be lost.
func ReleaseProgramPages() {
	program, err := os.Readlink("/proc/self/exe")
	if err != nil {
		return
	}
	smaps, _ := os.ReadFile("/proc/self/smaps")
	for _, m := range findCleanMappings(string(smaps), program) {
		syscall.Syscall(syscall.SYS_MADVISE, m.start, m.end-m.start, syscall.MADV_DONTNEED) // fails for locked memory, which stays resident
	}
}

type mapping struct{ start, end uintptr }

// findCleanMappings returns the unmodified read-only mappings of a file. It omits mappings with relocations or a
// debugger's breakpoints, because MADV_DONTNEED would discard their anonymous pages, whether resident or swapped out.
func findCleanMappings(smaps, path string) (clean []mapping) {
	var m mapping
	isClean := false
	for line := range strings.Lines(smaps) {
		switch fields := strings.Fields(line); {
		case len(fields) < 2:
		case !strings.HasSuffix(fields[0], ":"):
			_, err := fmt.Sscanf(fields[0], "%x-%x", &m.start, &m.end)
			isClean = err == nil && !strings.Contains(fields[1], "w") && strings.HasSuffix(line, " "+path+"\n")
		case fields[0] == "Anonymous:", fields[0] == "Swap:":
			isClean = isClean && fields[1] == "0"
		case fields[0] == "VmFlags:" && isClean: // the last line of a mapping
			clean = append(clean, m)
		}
	}
	return clean
}
