package appliance

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"time"

	"github.com/anishathalye/porcupine"
)

// keep saves a failed history, the faults and the nodes' logs in a folder that outlives the test. A failure that occurs
// in one run out of thirty cannot be reproduced on demand.
func (l *islands) keep(seed uint64, faults []string, history []porcupine.Operation) {
	dir, err := os.MkdirTemp("", "panda-history-")
	if err != nil {
		l.t.Error(err)
		return
	}
	l.t.Logf("the history is in %s", dir)
	for _, log := range l.logs {
		if err := copyTo(filepath.Join(dir, filepath.Base(log.Name())), log.Name()); err != nil {
			l.t.Error(err)
		}
	}
	f, err := os.Create(filepath.Join(dir, "history"))
	if err != nil {
		l.t.Error(err)
		return
	}
	defer f.Close()
	w := bufio.NewWriter(f)
	defer w.Flush()
	fmt.Fprintln(w, "seed", seed)
	for _, what := range faults {
		fmt.Fprintln(w, "fault", what)
	}
	slices.SortFunc(history, func(a, b porcupine.Operation) int { return int(a.Call - b.Call) })
	for i := range history {
		fmt.Fprintln(w, line(&history[i]))
	}
	w.Flush() // flush now, because the search may outlast the test's timeout
	from := time.Now()
	for _, key := range register.Partition(history) {
		if time.Since(from) > patience {
			break
		}
		if o := firstWrong(key); o != nil {
			fmt.Fprintln(w, "wrong from", line(o))
		}
	}
}

// line formats an operation as text.
func line(o *porcupine.Operation) string {
	r, back := o.Input.(request), "never"
	if r.reply != "" {
		back = clock(time.Unix(0, o.Return))
	}
	text := fmt.Sprintf("key%d %s %s client %d %s", r.key, clock(time.Unix(0, o.Call)), back, o.ClientId, r.verb)
	switch r.verb {
	case "set", "add":
		text += fmt.Sprint(" ", r.value)
	case "cas":
		text += fmt.Sprint(" ", r.value, " for ", r.seen)
	case "gets":
		text += " " + r.seen.token
	}
	return text + ": " + r.reply
}

// firstWrong takes the operations on one key. It returns the first operation whose reply cannot be explained by any
// order of the requests, or nil if there is none.
func firstWrong(key []porcupine.Operation) *porcupine.Operation {
	answered := slices.Clone(key)
	slices.SortFunc(answered, func(a, b porcupine.Operation) int { return cmp.Compare(a.Return, b.Return) })
	n := sort.Search(len(answered), func(n int) bool {
		var until []porcupine.Operation // treat the history as if it had ended with the reply to request n
		for _, o := range key {
			if r := o.Input.(request); o.Return > answered[n].Return {
				if r.verb == "gets" || o.Call > answered[n].Return {
					continue
				}
				r.reply = ""
				o.Input, o.Return = r, math.MaxInt64
			}
			until = append(until, o)
		}
		return porcupine.CheckOperationsTimeout(register, until, time.Second) != porcupine.Ok
	})
	if n == len(answered) {
		return nil
	}
	return &answered[n]
}

func clock(t time.Time) string { return t.UTC().Format("15:04:05.000000") }

func copyTo(to, from string) error {
	r, err := os.Open(from)
	if err != nil {
		return err
	}
	defer r.Close()
	w, err := os.Create(to)
	if err != nil {
		return err
	}
	defer w.Close()
	_, err = io.Copy(w, r)
	return err
}
