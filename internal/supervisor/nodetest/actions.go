package nodetest

import (
	"time"

	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// action is one step of a scenario, at a fixed time. It is plain data, so that it can be stored, and behaves the same
// when shrink removes other actions.
type action struct {
	At storytest.Duration `json:"at,omitzero"`
	Do string             `json:"do"` // Do selects a case of perform.
	// Target is a program, an executable, or the target of a request.
	Target string `json:"target,omitzero"`
	// For is how long a fault lasts, or the time until the second half of the action.
	For storytest.Duration `json:"for,omitzero"`
	// Options are the new section of an edited program. Without options, the section is removed.
	Options []string `json:"options,omitzero"`

	// The remaining fields are those of a request. An edit with a Verb is followed by that request.
	User     string `json:"user,omitzero"`
	Programs string `json:"programs,omitzero"`
	Verb     string `json:"verb,omitzero"`
	Wait     bool   `json:"wait,omitzero"`
	Number   int    `json:"number,omitzero"`
}

func (a action) request() *request {
	return &request{user: a.User, programs: a.Programs, verb: a.Verb, target: a.Target, wait: a.Wait, number: a.Number}
}

// perform begins an action. It does not wait for its end.
func (n *node) perform(a action) {
	pause := time.Duration(a.For)
	update := func(verb string) { n.sendRequest(&request{user: "alice", verb: verb, target: "all", wait: true}) }
	switch a.Do {
	case "nothing": // The invariants are checked after each action.
	case "upgrade":
		n.upgrade()
	case "terminate":
		n.terminate()
	case "kill daemon":
		n.killDaemon()
		time.AfterFunc(pause, n.start)
	case "restart daemon":
		n.restartDaemon(pause)
	case "crash":
		n.crash(a.Target)
	case "fill disk":
		n.disk.setFull(true)
		time.AfterFunc(pause, func() { n.disk.setFull(false) })
	case "hang logs":
		n.hangLogs(a.Target, pause)
	case "hang executable":
		n.hang(a.Target, pause)
	case "change file":
		n.write(a.Target)
	case "remove file":
		n.remove(a.Target)
		time.AfterFunc(pause, func() { n.write(a.Target) })
	case "request":
		n.sendRequest(a.request())
	case "request and update":
		n.sendRequest(a.request())
		time.AfterFunc(pause, func() { update("update") })
	case "edit":
		// Removing a dependency of another program would make the configuration invalid.
		if a.Options != nil || !n.isDependency(a.Target) {
			n.edit(program{Name: a.Target, Options: a.Options})
		}
		if a.Verb != "" {
			update(a.Verb)
		}
	default:
		n.violate("the story has the unknown action %q", a.Do)
	}
}

// restartDaemon shuts the daemon down, and starts it again when it has been down for pause.
func (n *node) restartDaemon(pause time.Duration) {
	if daemon := n.current(); daemon != nil {
		daemon.terminate()
		go func() {
			<-daemon.ended
			time.AfterFunc(pause, n.start)
		}()
	}
}

// crash ends one process of a program with SIGSEGV.
func (n *node) crash(program string) {
	for _, p := range n.all() {
		if p.namespec.Group == program && p.role == "" {
			p.end(11)
			return
		}
	}
}
