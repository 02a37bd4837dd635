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

// host is the simulated operating system. Its processes keep running when the daemon exits or is killed.
type host struct {
	begin     time.Time
	seed      uint64
	quiet     bool
	faultsOff atomic.Bool // faultsOff is set after the fault phase, when programs stop failing.
	disk      disk
	files     files

	mu        sync.Mutex
	lines     []string
	violation string               // violation is the first violated invariant, or "".
	procs     []*proc              // procs holds every process ever created, at the index pid-1.
	hangs     map[string]time.Time // hangs maps a path to the time until which access to it blocks.
	// lastListenerEvent is the last state change that each event listener has received for each process.
	lastListenerEvent map[string]string
	// survivors maps the leader of a process group to a callback that runs when the group's last process exits.
	survivors map[*proc]func()
}

// logf adds a line to the transcript.
func (h *host) logf(source, format string, args ...any) {
	if h.quiet {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.violation != "" {
		return
	}
	h.lines = append(h.lines, fmt.Sprintf("%8.3f %s: %s", time.Since(h.begin).Seconds(), source,
		fmt.Sprintf(format, args...)))
}

// violate records a violated invariant. Only the first violation is kept.
func (h *host) violate(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	h.logf("VIOLATION", "%s", text)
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

// randomInt returns a pseudo-random number below n. The result depends only on the seed and the other
// arguments, not on goroutine scheduling.
func (h *host) randomInt(n int, what ...any) int {
	sum := fnv.New64a()
	fmt.Fprint(sum, h.seed, what)
	return int(sum.Sum64() >> 33 % uint64(n))
}

// fork creates a process that executes its program later. It reports a violation if the same program instance
// is already running.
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
			if other.role == "" && !other.ended && other.namespec == p.namespec {
				twin = other
			}
		}
	}
	h.procs = append(h.procs, p)
	h.mu.Unlock()
	if p.role != "check" {
		h.logf("system", "%s runs as %d", p, p.pid)
	}
	if twin != nil {
		h.violate("%s runs twice, as %d and %d", p, twin.pid, p.pid)
	}
}

// execTime returns how long the exec or adoption of a child takes. The nanosecond resolution avoids
// simultaneous events, whose order would not be deterministic.
func (h *host) execTime(p *proc) time.Duration {
	// The limit is in milliseconds and fixed for each scenario.
	longest := []int{1, 1, 30, 700}[h.randomInt(4, "forks")]
	return time.Duration(h.randomInt(longest*1e6, p.namespec, p.role, time.Since(h.begin)))
}

// hang makes all access to a file block for the given duration.
func (h *host) hang(path string, pause time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if end := time.Now().Add(pause); end.After(h.hangs[path]) {
		h.hangs[path] = end
	}
}

// hangRemaining returns how much longer access to a file will block.
func (h *host) hangRemaining(path string) time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	return max(0, time.Until(h.hangs[path]))
}

// filterProcs returns the processes for which wanted returns true, in start order.
func (h *host) filterProcs(wanted func(*proc) bool) (list []*proc) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, p := range h.procs {
		if wanted(p) {
			list = append(list, p)
		}
	}
	return list
}

// all returns the processes that have not exited.
func (h *host) all() []*proc { return h.filterProcs(func(p *proc) bool { return !p.ended }) }

// find returns the process with the given pid, or nil if it has exited.
func (h *host) find(pid int) *proc {
	p := h.byPID(pid)
	h.mu.Lock()
	defer h.mu.Unlock()
	if p.ended {
		return nil
	}
	return p
}

// running returns the live main process of a program, or nil.
func (h *host) running(of process.Namespec) *proc {
	for _, p := range h.all() {
		if p.namespec == of && p.role == "" {
			return p
		}
	}
	return nil
}

// adopt makes another generation the parent of a child. If the child has already exited, the exit is reported
// at once.
func (h *host) adopt(i *generation, p *proc, ready func(child.Stream), exited func(syscall.WaitStatus)) {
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

// clearStopSignal forgets that a killed daemon had sent the process a stop signal.
func (h *host) clearStopSignal(p *proc) {
	h.mu.Lock()
	defer h.mu.Unlock()
	p.gotStopSignal = false
}

// byPID returns the process with the given pid, even if it has exited.
func (h *host) byPID(pid int) *proc {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.procs[pid-1]
}

// setReaps sets whether a generation reaps its children, and delivers any pending exits.
func (h *host) setReaps(i *generation, on bool) {
	h.mu.Lock()
	i.reaps = on
	h.mu.Unlock()
	for _, p := range h.filterProcs(func(p *proc) bool { return p.ended }) {
		p.reap()
	}
}

// orphan detaches all children from the daemon, as its exit does.
func (h *host) orphan() {
	h.mu.Lock()
	defer h.mu.Unlock()
	clear(h.survivors)
	for _, p := range h.procs {
		p.parent = nil
		p.exited = nil
	}
}

// endedFor returns the time since a process and its process group exited, or 0 if any member is alive.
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
