package boot

import (
	"bufio"
	"fmt"
	"io"
	"strings"
	"sync"
)

const (
	journalLines = 2000 // lines kept in memory
	journalQueue = 1000 // how many lines a slow output may lag behind before lines are dropped
	lineMax      = 64 << 10
)

// A journal is the machine's log.
type journal struct {
	lock  sync.Mutex
	lines []string
	outs  []chan string
}

// The method `to` adds an output, which receives the lines kept so far and all later ones.
func (j *journal) to(write func(line string)) {
	j.lock.Lock()
	defer j.lock.Unlock()
	out := make(chan string, journalQueue)
	for _, line := range j.lines {
		push(out, line)
	}
	j.outs = append(j.outs, out)
	go func() {
		for line := range out {
			write(line)
		}
	}()
}

func push(out chan string, line string) {
	select {
	case out <- line:
	default:
	}
}

func (j *journal) add(line string) {
	j.lock.Lock()
	defer j.lock.Unlock()
	if len(j.lines) == journalLines {
		j.lines = append(j.lines[:0], j.lines[journalLines/2:]...)
	}
	j.lines = append(j.lines, line)
	for _, out := range j.outs {
		push(out, line)
	}
}

// say logs a message from the init process.
func (j *journal) say(format string, args ...any) {
	for line := range strings.SplitSeq(fmt.Sprintf(format, args...), "\n") {
		j.add("panda: " + line)
	}
}

// The method `must` logs err if it is not nil. It returns true if err is nil.
func (j *journal) must(what string, err error) bool {
	if err != nil {
		j.say("%s: %v", what, err)
	}
	return err == nil
}

// The method `take` logs a program's output until the program closes the stream.
func (j *journal) take(r io.Reader) {
	b := bufio.NewReaderSize(r, lineMax)
	for {
		line, _, err := b.ReadLine() // a longer line is split
		if err != nil {
			return
		}
		j.add(string(line))
	}
}

// print writes the lines kept in memory.
func (j *journal) print(w io.Writer) error {
	j.lock.Lock()
	text := strings.Join(j.lines, "\n") + "\n"
	j.lock.Unlock()
	_, err := io.WriteString(w, text)
	return err
}
