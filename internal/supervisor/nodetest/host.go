package nodetest

import (
	"fmt"
	"hash/fnv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// host is the simulated system: its processes live on whatever becomes of the daemon.
type host struct {
	begin time.Time
	seed  uint64
	quiet bool
	calm  atomic.Bool // the faults are over: programs do not fail any more
	disk  disk
	files files

	mu        sync.Mutex
	lines     []string
	violation string               // the first one
	procs     []*proc              // all that there ever were: the first has pid 1
	hangs     map[string]time.Time // until when files cannot be reached, by path
	listened  map[string]string    // the last event that a listener has heard of a process
	survivors map[*proc]func()     // by their leader: who is told when the last of a process group has gone
}

// tell adds a line to the transcript.
func (h *host) tell(who, format string, args ...any) {
	if h.quiet {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.violation != "" {
		return
	}
	h.lines = append(h.lines, fmt.Sprintf("%8.3f %s: %s", time.Since(h.begin).Seconds(), who,
		fmt.Sprintf(format, args...)))
}

// violate notes that a rule was broken. The first one counts.
func (h *host) violate(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	h.tell("VIOLATION", "%s", text)
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.violation == "" {
		h.violation = text
	}
}

func (h *host) violated() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.violation
}

// chance returns a number below n that depends on the seed and on what it is for, and not on the order in which goroutines ask.
func (h *host) chance(n int, what ...any) int {
	sum := fnv.New64a()
	fmt.Fprint(sum, h.seed, what)
	return int(sum.Sum64() >> 33 % uint64(n))
}

// fork makes a process, which begins its program later. Nothing runs twice.
func (h *host) fork(p *proc) {
	h.mu.Lock()
	p.host = h
	p.pid = len(h.procs) + 1
	p.born = time.Now()
	if p.leader == nil {
		p.leader = p
	}
	var twin *proc
	if p.role == "" {
		for _, other := range h.procs {
			if other.role == "" && !other.ended && other.of == p.of {
				twin = other
			}
		}
	}
	h.procs = append(h.procs, p)
	h.mu.Unlock()
	if p.role != "check" {
		h.tell("system", "%s runs as %d", p, p.pid)
	}
	if twin != nil {
		h.violate("%s runs twice, as %d and %d", p, twin.pid, p.pid)
	}
}

// execTime is how long a child takes to begin its program, or to be taken over. No two moments are the same: what comes at the same moment comes in any
// order.
func (h *host) execTime(p *proc) time.Duration {
	longest := []int{1, 1, 30, 700}[h.chance(4, "forks")] // ms, for the whole story
	return time.Duration(h.chance(longest*1e6, p.of, p.role, time.Since(h.begin)))
}

// hang has a file not answer for a while.
func (h *host) hang(path string, pause time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if end := time.Now().Add(pause); end.After(h.hangs[path]) {
		h.hangs[path] = end
	}
}

// hung returns how long a file will not answer.
func (h *host) hung(path string) time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	return max(0, time.Until(h.hangs[path]))
}

// those returns some processes in the order of their start.
func (h *host) those(wanted func(*proc) bool) (list []*proc) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, p := range h.procs {
		if wanted(p) {
			list = append(list, p)
		}
	}
	return list
}

// all returns the processes that live.
func (h *host) all() []*proc { return h.those(func(p *proc) bool { return !p.ended }) }

// find returns a process that lives, nil when there is none.
func (h *host) find(pid int) *proc {
	p := h.byPID(pid)
	h.mu.Lock()
	defer h.mu.Unlock()
	if p.ended {
		return nil
	}
	return p
}

// running returns the process that runs for a program, nil for none.
func (h *host) running(of process.Namespec) *proc {
	for _, p := range h.all() {
		if p.of == of && p.role == "" {
			return p
		}
	}
	return nil
}

// adopt gives a child to another image of its daemon, or to another daemon. It may have ended.
func (h *host) adopt(i *image, p *proc, ready func(child.Stream), exited func(syscall.WaitStatus)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if p.ended && p.exited == nil {
		go exited(p.status)
		return
	}
	p.parent = i
	p.ready = ready
	p.exited = exited
}

// forgive has a process go on that was told to end by a daemon which was killed.
func (h *host) forgive(p *proc) {
	h.mu.Lock()
	defer h.mu.Unlock()
	p.told = false
}

// byPID returns a process that was there.
func (h *host) byPID(pid int) *proc {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.procs[pid-1]
}

// setReaps has an image reap its children from now on, or not.
func (h *host) setReaps(i *image, on bool) {
	h.mu.Lock()
	i.reaps = on
	h.mu.Unlock()
	for _, p := range h.those(func(p *proc) bool { return p.ended }) {
		p.reap()
	}
}

// orphan leaves the children of the daemon to the system.
func (h *host) orphan() {
	h.mu.Lock()
	defer h.mu.Unlock()
	clear(h.survivors)
	for _, p := range h.procs {
		p.parent = nil
		p.exited = nil
	}
}

// endedFor returns how long ago a process and its group have ended, 0 when something lives of it.
func (h *host) endedFor(pid int) (ago time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, p := range h.procs {
		if p.leader == h.procs[pid-1] {
			if !p.ended {
				return 0
			}
			ago = time.Since(p.died)
		}
	}
	return ago
}
