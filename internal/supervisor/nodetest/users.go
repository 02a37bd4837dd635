package nodetest

import (
	"context"
	"errors"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// request is one command of a simulated user.
type request struct {
	user     string
	programs string // programs limits what the user may control. Empty means all.
	verb     string // verb is the command, such as "start", "update" or "signal STOP".
	target   string // target is a program name, a group such as "web:*", or "all".
	wait     bool
	number   int // number is the process count for the verb "numprocs".
	sentAt   time.Time
}

func (r *request) String() string {
	text := r.verb + " " + r.target
	if r.wait {
		text += ", and waits"
	}
	return text
}

// sendRequest carries out a user's request in the background.
func (n *node) sendRequest(r *request) {
	n.logf(r.user, "%s", r)
	r.sentAt = time.Now()
	n.users.mu.Lock()
	n.users.waiting[r] = true
	n.users.mu.Unlock()
	go func() {
		var err error
		switch r.verb {
		case "start", "stop":
			err = n.operate(r, r.verb)
		case "restart": // Like supervisorctl, the client sends a stop and then a start.
			if err = n.operate(r, "stop"); !errors.Is(err, errNoAnswer) {
				err = n.operate(r, "start")
			}
		case "restart from a page":
			err = n.operate(r, r.verb)
		case "update", "update --rolling":
			err = n.update(r)
			// An update first stops a process and then replaces it. The update fails if another simulated user
			// starts the process in between, so the admin user retries up to three times.
			for range 3 {
				if err != nil && r.user == "admin" {
					err = n.update(r)
				}
			}
		case "clear":
			err = n.clearLogs(r)
		case "numprocs":
			n.users.renumber(r.target)
			var obsolete []process.Namespec
			_, err = n.call(r, func(ctx context.Context, s *supervisor.Supervisor) ([]supervisor.Result, error) {
				_, list, err := s.SetNumprocs(ctx, r.target, r.number)
				obsolete = list
				return nil, err
			})
			n.users.begin(obsolete)
			for _, ns := range obsolete { // Like update_numprocs, the client stops the surplus processes.
				_, _ = n.call(r, func(ctx context.Context, s *supervisor.Supervisor) ([]supervisor.Result, error) {
					// An error means that the process is already removed.
					return nil, s.StopProcess(ctx, intent.Command{}, ns, false)
				})
			}
			n.users.end(r, obsolete, func(process.Namespec) want { return either })
			// The change is recorded again, because a concurrent update may have run before or after it.
			n.users.renumber(r.target)
		default:
			_, err = n.call(r, func(ctx context.Context, s *supervisor.Supervisor) ([]supervisor.Result, error) {
				sig := map[string]syscall.Signal{
					"STOP": syscall.SIGSTOP,
					"CONT": syscall.SIGCONT,
					"USR1": syscall.SIGUSR1,
				}[strings.Fields(r.verb)[1]]
				return nil, s.SignalProcess(ctx, process.ParseNamespec(r.target), sig)
			})
		}
		text := "done"
		if err != nil {
			text = err.Error()
		}
		n.logf(r.user, "%s: %s", r, text)
		n.users.mu.Lock()
		delete(n.users.waiting, r)
		n.users.mu.Unlock()
	}()
}

// errNoAnswer is the result of a request if the daemon exits before it responds.
var errNoAnswer = errors.New("no answer")

type work func(context.Context, *supervisor.Supervisor) ([]supervisor.Result, error)

// call makes one API call, and retries it if an upgrade cancels it.
func (n *node) call(r *request, do work) ([]supervisor.Result, error) {
	d := n.current()
	if d == nil {
		return nil, errNoAnswer
	}
	for {
		clients, err := d.gate.enter()
		if err != nil {
			return nil, errNoAnswer
		}
		results, err := do(caller.With(clients.ctx, caller.Caller{User: r.user, Programs: r.programs, Role: "operate"}),
			clients.generation.sup)
		clients.leave()
		switch cause := context.Cause(clients.ctx); {
		case clients.generation.ctx.Err() != nil:
			return nil, errNoAnswer
		case cause == errTryAgain && errors.Is(err, context.Canceled):
			n.logf(r.user, "is to ask again")
		case cause != nil && cause != errTryAgain:
			return nil, errNoAnswer
		default:
			return results, err
		}
	}
}

// operate starts, stops or restarts the target of r, and records the expected outcome.
func (n *node) operate(r *request, verb string) error {
	var concerned []process.Namespec
	results, err := n.call(r, func(ctx context.Context, s *supervisor.Supervisor) ([]supervisor.Result, error) {
		more := slices.DeleteFunc(r.affectedProcesses(s),
			func(ns process.Namespec) bool { return slices.Contains(concerned, ns) })
		n.users.begin(more)
		concerned = append(concerned, more...)
		defer n.users.beginOperation(r, concerned)()
		if verb != "stop" {
			n.users.mayRun(s, concerned)
		}
		ns := process.ParseNamespec(r.target)
		group, whole := strings.CutSuffix(r.target, ":*")
		switch all := r.target == "all"; {
		case verb == "start" && whole:
			return s.StartGroup(ctx, intent.Command{}, group, r.wait)
		case whole:
			return s.StopGroup(ctx, intent.Command{}, group, r.wait)
		case verb == "start" && all:
			return s.StartAll(ctx, intent.Command{}, r.wait)
		case verb == "restart from a page":
			return nil, restart(ctx, s, ns)
		case verb == "start":
			return nil, s.StartProcess(ctx, intent.Command{}, ns, r.wait)
		case all:
			return s.StopAll(ctx, intent.Command{}, r.wait)
		}
		return nil, s.StopProcess(ctx, intent.Command{}, ns, r.wait)
	})
	all := err
	for _, result := range results {
		all = errors.Join(all, result.Err)
	}
	n.users.end(r, concerned, func(ns process.Namespec) want {
		if errors.Is(all, process.ErrHeld) { // The daemon is shutting down.
			return either
		}
		for _, result := range results {
			if result.Err != nil && ns == (process.Namespec{Group: result.Group, Process: result.Name}) {
				return expectedAfter(verb, result.Err)
			}
		}
		return expectedAfter(verb, err)
	})
	return all
}

// restart stops and starts a process within one call. The client does not retry it after an upgrade.
func restart(ctx context.Context, s *supervisor.Supervisor, ns process.Namespec) error {
	cmd, done := supervisor.ForRestart(ctx, intent.Command{})
	defer done()
	err := s.StopProcess(ctx, cmd, ns, true)
	if err == nil || errors.Is(err, process.ErrNotRunning) {
		err = s.StartProcess(ctx, cmd, ns, true)
	}
	if context.Cause(ctx) == errTryAgain {
		return nil
	}
	return err
}

// expectedAfter returns the process state that a user may expect after a request has returned err.
func expectedAfter(verb string, err error) want {
	switch {
	case errors.Is(err, errNoAnswer), errors.Is(err, child.ErrClosed), errors.Is(err, supervisor.ErrShuttingDown):
		return either
	case errors.Is(err, child.ErrUnresponsive) && verb == "restart from a page":
		return either // The stop may have succeeded before the timeout.
	case errors.Is(err, child.ErrUnresponsive):
		return before
	case verb == "stop":
		return down
	}
	return up
}

// affectedProcesses returns the processes that match the request's target and that its user may control.
func (r *request) affectedProcesses(s *supervisor.Supervisor) (all []process.Namespec) {
	may := caller.Caller{Programs: r.programs}
	for _, p := range s.Processes() {
		if ns := p.Info.Namespec(); (r.target == "all" || r.target == name(ns) || r.target == ns.Group+":*") &&
			may.MayAccess(ns.String()) {
			all = append(all, ns)
		}
	}
	return all
}

// update applies the configuration file, as "supervisorctl update" does.
func (n *node) update(r *request) error {
	var all, unchanged []process.Namespec
	var removed, changed, added []string
	changes := n.users.changed()
	_, err := n.call(r, func(_ context.Context, s *supervisor.Supervisor) ([]supervisor.Result, error) {
		c, err := s.Reread()
		removed = c.Removed
		changed = c.Changed
		added = c.Added
		for _, name := range slices.Concat(removed, changed, added) {
			all = append(all, n.users.members(name, s.Processes())...)
		}
		stale := s.Stale()
		unchanged = slices.DeleteFunc(r.affectedProcesses(s),
			func(ns process.Namespec) bool { return slices.Contains(stale, ns) })
		return nil, err
	})
	n.users.begin(all)
	each := func(names []string, do func(context.Context, *supervisor.Supervisor, string) error) {
		for _, name := range names {
			_, bad := n.call(r, func(ctx context.Context, s *supervisor.Supervisor) ([]supervisor.Result, error) {
				defer n.users.beginGroupUpdate(name)()
				err := do(ctx, s, name)
				n.users.members(name, s.Processes()) // The call creates expectations for the new processes.
				return nil, err
			})
			err = errors.Join(err, bad)
		}
	}
	each(removed, func(ctx context.Context, s *supervisor.Supervisor, name string) error {
		return s.UpdateGroup(ctx, name, func() {})
	})
	each(changed, func(ctx context.Context, s *supervisor.Supervisor, name string) error {
		if r.verb == "update" {
			return s.UpdateGroup(ctx, name, func() {})
		}
		results, err := s.RollGroup(ctx, ctx, name)
		for _, result := range results {
			err = errors.Join(err, result.Err)
		}
		return err
	})
	each(added, func(ctx context.Context, s *supervisor.Supervisor, name string) error { return s.AddGroup(ctx, name) })
	n.users.end(r, all, func(ns process.Namespec) want {
		// The existing processes may keep their previous state, so no state can be expected.
		if isCutOff(err) || n.users.renumbered[ns.Group] > 0 {
			return either
		}
		// After a failure, renew has already recorded which processes were replaced.
		if err != nil || slices.Contains(unchanged, ns) {
			return before
		}
		return configured
	})
	n.users.endForNewMembers(slices.Concat(removed, changed), all)
	for _, name := range changed {
		if err != nil {
			n.users.renumber(name)
		} else {
			n.users.restoreNumber(name, changes)
		}
	}
	if err == nil {
		n.users.mu.Lock()
		n.users.updated = changes
		n.users.mu.Unlock()
	}
	return err
}
