package nodetest

import (
	"fmt"
	"strings"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// proc is a simulated operating system process.
type proc struct {
	host        *host
	pid         int
	namespec    process.Namespec
	role        string // role is "" for a main process, or a hook name, "check" or "helper".
	leader      *proc  // leader is the leader of the process group.
	born        time.Time
	killAsGroup bool // killAsGroup means that no group member may outlive a stop.
	behavior

	// host.mu guards the following fields.
	parent          *generation              // parent spawned or adopted the process. It is nil for an orphan.
	exited          func(syscall.WaitStatus) // exited reports the exit. It is nil once called, and for an orphan.
	ready           func(child.Stream)       // ready reports new output. It may be nil.
	output          string
	status          syscall.WaitStatus
	begun           time.Time // begun is the time of the exec, or zero before the exec.
	ended           bool
	died            time.Time
	gotStopSignal   bool             // gotStopSignal is true once the daemon has sent SIGTERM or SIGKILL.
	paused          bool             // paused is true between SIGSTOP and SIGCONT.
	pausedAfterStop bool             // pausedAfterStop is true if SIGSTOP arrived after the stop had begun.
	woken           bool             // woken is true after SIGCONT, which accompanies a stop signal.
	held            []syscall.Signal // held queues the signals that arrive while the process is paused.
	lines           int              // lines counts the lines that the process has written.
	wrote           time.Time        // wrote is the time of the last line.
}

// behavior describes what a simulated program does. It is parsed from the command line:
//
//	/srv/web/server                  runs until a signal ends it
//	/srv/web/server lasts=20 exit=1  ends by itself after 20 s
//	/srv/web/server ends=3           takes 3 s to end after a signal
//	/srv/web/server deaf             ends by SIGKILL only
//	/srv/web/server forks            has a helper in its process group that outlives it, and ends by SIGKILL only
//	/srv/ear/listener                is an event listener
//	/srv/web/server chats            writes lines
//	/srv/web/task lasts=2 exit=1     is to end by itself
//	/srv/web/task kills              ends the program around which it runs
type behavior struct {
	task           bool
	lasts          time.Duration // lasts is the run time. Zero means that a server runs forever.
	exit           int
	ends           time.Duration
	ignoresSignals bool
	forks          bool
	kills          bool
	isListener     bool
	chats          bool
}

func parseBehavior(args []string) (n behavior) {
	n.task, n.isListener = strings.HasSuffix(args[0], "/task"), strings.HasSuffix(args[0], "/listener")
	for _, arg := range args[1:] {
		word, value, _ := strings.Cut(arg, "=")
		var number float64
		_, _ = fmt.Sscan(value, &number) // Some arguments have no value.
		d := time.Duration(number * float64(time.Second))
		switch word {
		case "lasts":
			n.lasts = d
		case "exit":
			n.exit = int(number)
		case "ends":
			n.ends = d
		case "deaf":
			n.ignoresSignals = true
		case "forks":
			n.forks = true
		case "chats":
			n.chats = true
		case "kills":
			n.kills = true
		default:
			panic("nodetest: unknown word " + arg)
		}
	}
	return n
}

// String returns the name of the program, preceded by the role for a hook, check or helper.
func (p *proc) String() string {
	if p.role != "" {
		return p.role + " of " + name(p.namespec)
	}
	return name(p.namespec)
}

// name formats a namespec as the status command does.
func name(ns process.Namespec) string {
	if ns.Group == ns.Process {
		return ns.Process
	}
	return ns.Group + ":" + ns.Process
}

// begin simulates the exec, after which the process acts according to its behavior.
func (p *proc) begin() {
	h := p.host
	h.mu.Lock()
	p.begun = time.Now()
	ended := p.ended
	h.mu.Unlock()
	if ended {
		return
	}
	if p.isListener {
		p.writeStdout("READY\n")
	}
	if p.chats {
		p.writePeriodically()
	}
	if p.forks {
		h.fork(&proc{namespec: p.namespec, role: "helper", leader: p, behavior: behavior{ignoresSignals: true}})
	}
	// After the fault phase, health checks stop killing their program. Otherwise a dependency would never come
	// up.
	if p.kills && !(h.faultsOff.Load() && strings.Contains(p.role, "check")) {
		if program := h.running(p.namespec); program != nil {
			program.end(0)
		}
	}
	end := func() {
		switch {
		case !h.faultsOff.Load():
			p.end(syscall.WaitStatus(p.exit << 8))
		case p.task:
			p.end(0)
		}
	}
	if p.task && p.role == "" && h.faultsOff.Load() {
		// The task must outlast startsecs. Otherwise it would fail forever and block its dependents.
		p.lasts = max(p.lasts, longestStart+time.Second)
	}
	if p.lasts > 0 && !(h.faultsOff.Load() && strings.Contains(p.role, "check")) {
		time.AfterFunc(p.lasts, end)
	} else if p.task {
		end()
	}
}

// end makes the process exit. The daemon is notified as soon as it reaps children.
func (p *proc) end(status syscall.WaitStatus) {
	h := p.host
	h.mu.Lock()
	if p.ended {
		h.mu.Unlock()
		return
	}
	p.ended = true
	p.died = time.Now()
	p.status = status
	h.mu.Unlock()
	if _, how := process.ExitText(status); p.role != "check" {
		h.logf("system", "%s (%d) has ended: %s", p, p.pid, how)
	}
	p.reap()
	h.endGroup(p.leader)
}

// reap reports the exit of the process to its parent, at most once.
func (p *proc) reap() {
	p.host.mu.Lock()
	var exited func(syscall.WaitStatus)
	if p.ended && p.parent != nil && p.parent.reaps {
		exited, p.exited = p.exited, nil
	}
	p.host.mu.Unlock()
	if exited != nil {
		exited(p.status)
	}
}

// signal simulates the delivery of a signal to the process.
func (p *proc) signal(sig syscall.Signal) {
	h := p.host
	h.logf("system", "%s (%d) gets %s", p, p.pid, process.SignalName(sig))
	h.mu.Lock()
	var held []syscall.Signal
	switch {
	case sig == syscall.SIGSTOP:
		p.paused = true
		p.pausedAfterStop = p.gotStopSignal || p.woken
	case sig == syscall.SIGCONT:
		held, p.paused, p.held, p.woken = p.held, false, nil, true
	case p.paused && sig != syscall.SIGKILL:
		p.held = append(p.held, sig)
	default:
		held = []syscall.Signal{sig}
	}
	suspended := p.paused && !p.pausedAfterStop && sig == syscall.SIGKILL && !p.ignoresSignals && p.role == ""
	h.mu.Unlock()
	if suspended {
		h.violate("%s is killed, as it got no SIGCONT after SIGSTOP", p)
	}
	for _, sig := range held {
		switch {
		case sig == syscall.SIGKILL:
			p.end(syscall.WaitStatus(sig))
		case sig == syscall.SIGUSR1, p.ignoresSignals:
		case p.ends > 0:
			time.AfterFunc(p.ends, func() { p.end(0) })
		default:
			p.end(syscall.WaitStatus(sig))
		}
	}
}

// group returns the live members of the process group with the given leader.
func (h *host) group(leader *proc) []*proc {
	return h.filterProcs(func(p *proc) bool { return p.leader == leader && !p.ended })
}

// endGroup notifies the daemon if it waits for a process group whose last member has exited.
func (h *host) endGroup(leader *proc) {
	if len(h.group(leader)) > 0 {
		return
	}
	h.mu.Lock()
	gone := h.survivors[leader]
	delete(h.survivors, leader)
	h.mu.Unlock()
	if gone != nil {
		gone()
	}
}
