package pause

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/cgroup"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// A target is either a cgroup or a process.
type target struct {
	cgroup  string
	process leftover.Process
}

// targetLine is how the guard learns of a target. Both sides run the same binary.
const targetLine = "%q %d %d\n"

// resume goes backwards, so that no shell sees its child stopped.
func resume(targets []target) {
	for _, t := range slices.Backward(targets) {
		if t.cgroup != "" {
			cgroup.Thaw(t.cgroup)
		} else {
			t.process.Signal(syscall.SIGCONT)
		}
	}
}

// Guard reads what a Pause writes. It resumes the processes when the limit has passed, and when the input ends.
func Guard(input io.Reader, limit time.Duration) {
	announced := make(chan target)
	go func() {
		defer close(announced)
		for lines := bufio.NewReader(input); ; {
			var t target
			if _, err := fmt.Fscanf(lines, targetLine, &t.cgroup, &t.process.PID, &t.process.Started); err != nil {
				return
			}
			announced <- t
		}
	}()
	var targets []target
	for expired := time.After(limit); ; {
		select {
		case <-expired:
			resume(targets)
		case t, isOpen := <-announced:
			if !isOpen {
				resume(targets)
				return
			}
			targets = append(targets, t)
		}
	}
}
