package nodetest

import (
	"fmt"
	"strings"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// proc is a process.
type proc struct {
	host   *host
	pid    int
	of     process.Namespec
	role   string // "" for the program itself, the option of a command around it, or helper
	leader *proc  // of its process group
	born   time.Time
	whole  bool // killasgroup: nothing of its group outlives a stop
	nature

	// of host.mu:
	parent *image                   // the daemon that has started or adopted it; nil for an orphan
	exited func(syscall.WaitStatus) // nil when it was told, or nobody wants to know
	ready  func(child.Stream)       // likewise of output
	output string
	status syscall.WaitStatus
	begun  time.Time // its program; zero before
	ended  bool
	died   time.Time
	told   bool             // to end, by the daemon
	paused bool             // by SIGSTOP
	late   bool             // when it was told to end already
	woken  bool             // by SIGCONT, which goes with that
	held   []syscall.Signal // meanwhile
	lines  int              // that it has written
	wrote  time.Time        // the last of them
}

// nature is how a program behaves. Its command line says so:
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
type nature struct {
	task  bool
	lasts time.Duration // 0 for ever
	exit  int
	ends  time.Duration
	deaf  bool
	forks bool
	kills bool
	hears bool
	chats bool
}

func natureOf(args []string) (n nature) {
	n.task, n.hears = strings.HasSuffix(args[0], "/task"), strings.HasSuffix(args[0], "/listener")
	for _, arg := range args[1:] {
		word, value, _ := strings.Cut(arg, "=")
		var number float64
		_, _ = fmt.Sscan(value, &number) // some words have none
		d := time.Duration(number * float64(time.Second))
		switch word {
		case "lasts":
			n.lasts = d
		case "exit":
			n.exit = int(number)
		case "ends":
			n.ends = d
		case "deaf":
			n.deaf = true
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

// String names the process by what it runs for.
func (p *proc) String() string {
	if p.role != "" {
		return p.role + " of " + name(p.of)
	}
	return name(p.of)
}

// name returns a process as status shows it.
func name(ns process.Namespec) string {
	if ns.Group == ns.Process {
		return ns.Process
	}
	return ns.Group + ":" + ns.Process
}

// begin has the process do what is in its nature.
func (p *proc) begin() {
	h := p.host
	h.mu.Lock()
	p.begun = time.Now()
	ended := p.ended
	h.mu.Unlock()
	if ended {
		return
	}
	if p.hears {
		p.say("READY\n")
	}
	if p.chats {
		p.chat()
	}
	if p.forks {
		h.fork(&proc{of: p.of, role: "helper", leader: p, nature: nature{deaf: true}})
	}
	if p.kills && !(h.calm.Load() && strings.Contains(p.role, "check")) { // else a program that others need would never be up
		if program := h.running(p.of); program != nil {
			program.end(0)
		}
	}
	end := func() {
		switch {
		case !h.calm.Load():
			p.end(syscall.WaitStatus(p.exit << 8))
		case p.task:
			p.end(0)
		}
	}
	if p.task && p.role == "" && h.calm.Load() {
		p.lasts = max(p.lasts, longestStart+time.Second) // or it would fail for ever, and what needs it would wait
	}
	if p.lasts > 0 && !(h.calm.Load() && strings.Contains(p.role, "check")) {
		time.AfterFunc(p.lasts, end)
	} else if p.task {
		end()
	}
}

// end is the end of the process. The daemon learns of it if it reaps its children at the moment.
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
		h.tell("system", "%s (%d) has ended: %s", p, p.pid, how)
	}
	p.reap()
	h.endGroup(p.leader)
}

// reap tells the daemon of the end of its child, once.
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

// signal does to the process what a signal does.
func (p *proc) signal(sig syscall.Signal) {
	h := p.host
	h.tell("system", "%s (%d) gets %s", p, p.pid, process.SignalName(sig))
	h.mu.Lock()
	var held []syscall.Signal
	switch {
	case sig == syscall.SIGSTOP:
		p.paused = true
		p.late = p.told || p.woken
	case sig == syscall.SIGCONT:
		held, p.paused, p.held, p.woken = p.held, false, nil, true
	case p.paused && sig != syscall.SIGKILL:
		p.held = append(p.held, sig)
	default:
		held = []syscall.Signal{sig}
	}
	suspended := p.paused && !p.late && sig == syscall.SIGKILL && !p.deaf && p.role == ""
	h.mu.Unlock()
	if suspended {
		h.violate("%s is killed, as it got no SIGCONT after SIGSTOP", p)
	}
	for _, sig := range held {
		switch {
		case sig == syscall.SIGKILL:
			p.end(syscall.WaitStatus(sig))
		case sig == syscall.SIGUSR1, p.deaf:
		case p.ends > 0:
			time.AfterFunc(p.ends, func() { p.end(0) })
		default:
			p.end(syscall.WaitStatus(sig))
		}
	}
}

// group returns who lives of the process group that a process has led.
func (h *host) group(leader *proc) []*proc {
	return h.those(func(p *proc) bool { return p.leader == leader && !p.ended })
}

// endGroup tells the daemon that nothing is left of a process group, if it waits for that.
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
