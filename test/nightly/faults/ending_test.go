package faults

import (
	"slices"
	"strings"
	"syscall"
	"testing"
)

// TestSlowEnd: a node is shut down while one of its programs takes its time to stop, and another node loses its power meanwhile. All that ran on the two is
// up on the others before the slow program has stopped, and nothing runs twice.
func TestSlowEnd(t *testing.T) {
	for _, who := range []string{"Master", "other"} {
		t.Run(who, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, 4, plan{extra: "[program:slow]\ncommand=@SELF@ play work 20000\nautostart=false\nstartsecs=0\nstopwaitsecs=30\n"})
			ends, lost, _ := w.three()
			if who == "other" {
				ends, lost = lost, ends
			}
			w.busy(ends)
			w.must(ends.Call(nil, "supervisor.startProcess", "slow", true))
			w.until("the slow program is ready", func() string {
				if there := w.programs(ends); !slices.Contains(there, "slow:slow@"+ends.name) {
					return strings.Join(there, " ")
				}
				return ""
			})
			ends.Signal(syscall.SIGTERM)
			ends.live = false
			w.kill(lost)
			w.until("the others run everything", func() string {
				there := strings.Join(w.programs(w.live()...), " ")
				for namespec, up := range w.want {
					if up && !strings.Contains(there, namespec+"@") {
						return namespec + " is not there: " + there
					}
				}
				return ""
			})
			if ends.Exited() || !slices.ContainsFunc(w.on(ends), func(a alive) bool { return a.namespec == "slow:slow" }) {
				t.Errorf("%s has ended before the others ran everything", ends.name)
			}
			ends.end()
			w.settled()
			w.shut()
		})
	}
}
