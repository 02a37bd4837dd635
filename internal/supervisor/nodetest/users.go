package nodetest

import (
	"context"
	"errors"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// request is what a user asks for.
type request struct {
	user     string
	programs string // that he may operate, "" for all
	verb     string // start, stop, restart, update, numprocs, or signal and its name
	target   string // a program, "web:*" or all
	wait     bool
	number   int // of processes
	asked    time.Time
}

func (r *request) String() string {
	text := r.verb + " " + r.target
	if r.wait {
		text += ", and waits"
	}
	return text
}

// ask has a user make a request.
func (n *node) ask(r *request) {
	n.tell(r.user, "%s", r)
	r.asked = time.Now()
	n.users.mu.Lock()
	n.users.waiting[r] = true
	n.users.mu.Unlock()
	go func() {
		var err error
		switch r.verb {
		case "start", "stop":
			err = n.operate(r, r.verb)
		case "restart": // as supervisorctl does
			if err = n.operate(r, "stop"); !errors.Is(err, errNoAnswer) {
				err = n.operate(r, "start")
			}
		case "restart from a page":
			err = n.operate(r, r.verb)
		case "update", "update --rolling":
			err = n.update(r)
			for range 3 { // something may have started a process between its stop and its replacement
				if err != nil && r.user == "admin" {
					err = n.update(r)
				}
			}
		case "numprocs":
			n.users.renumber(r.target)
			var obsolete []process.Namespec
			_, err = n.call(r, func(ctx context.Context, s *supervisor.Supervisor) ([]supervisor.Result, error) {
				_, list, err := s.SetNumprocs(ctx, r.target, r.number)
				obsolete = list
				return nil, err
			})
			n.users.begin(obsolete)
			for _, ns := range obsolete { // as update_numprocs does
				_, _ = n.call(r, func(ctx context.Context, s *supervisor.Supervisor) ([]supervisor.Result, error) {
					return nil, s.StopProcess(ctx, ns, false) // an error means that it has gone
				})
			}
			n.users.end(r, obsolete, func(process.Namespec) want { return either })
			n.users.renumber(r.target) // an update meanwhile may have come before or after it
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
		n.tell(r.user, "%s: %s", r, text)
		n.users.mu.Lock()
		delete(n.users.waiting, r)
		n.users.mu.Unlock()
	}()
}

// errNoAnswer is what clients know of a request when the daemon ends before it answers.
var errNoAnswer = errors.New("no answer")

type work func(context.Context, *supervisor.Supervisor) ([]supervisor.Result, error)

// call makes one call, and again when an upgrade cuts it short.
func (n *node) call(r *request, do work) ([]supervisor.Result, error) {
	d := n.current()
	if d == nil {
		return nil, errNoAnswer
	}
	for {
		hall, err := d.door.enter()
		if err != nil {
			return nil, errNoAnswer
		}
		results, err := do(caller.With(hall.ctx, caller.Caller{User: r.user, Programs: r.programs, Role: "operate"}),
			hall.image.sup)
		hall.leave()
		switch cause := context.Cause(hall.ctx); {
		case hall.image.ctx.Err() != nil:
			return nil, errNoAnswer
		case cause == errTryAgain && errors.Is(err, context.Canceled):
			n.tell(r.user, "is to ask again")
		case cause != nil && cause != errTryAgain:
			return nil, errNoAnswer
		default:
			return results, err
		}
	}
}

// operate starts or stops a program, or all.
func (n *node) operate(r *request, verb string) error {
	var concerned []process.Namespec
	results, err := n.call(r, func(ctx context.Context, s *supervisor.Supervisor) ([]supervisor.Result, error) {
		more := slices.DeleteFunc(r.concerns(s),
			func(ns process.Namespec) bool { return slices.Contains(concerned, ns) })
		n.users.begin(more)
		concerned = append(concerned, more...)
		if verb != "stop" {
			n.users.mayRun(s, concerned)
		}
		ns := process.ParseNamespec(r.target)
		group, whole := strings.CutSuffix(r.target, ":*")
		switch all := r.target == "all"; {
		case verb == "start" && whole:
			return s.StartGroup(ctx, group, r.wait)
		case whole:
			return s.StopGroup(ctx, group, r.wait)
		case verb == "start" && all:
			return s.StartAll(ctx, r.wait)
		case verb == "restart from a page":
			return nil, restart(ctx, s, ns)
		case verb == "start":
			return nil, s.StartProcess(ctx, ns, r.wait)
		case all:
			return s.StopAll(ctx, r.wait)
		}
		return nil, s.StopProcess(ctx, ns, r.wait)
	})
	all := err
	for _, result := range results {
		all = errors.Join(all, result.Err)
	}
	n.users.end(r, concerned, func(ns process.Namespec) want {
		if errors.Is(all, process.ErrHeld) { // the daemon is about to end
			return either
		}
		for _, result := range results {
			if result.Err != nil && ns == (process.Namespec{Group: result.Group, Process: result.Name}) {
				return wants(verb, result.Err)
			}
		}
		return wants(verb, err)
	})
	return all
}

// restart is one call with two steps. Its client does not ask again after an upgrade.
func restart(ctx context.Context, s *supervisor.Supervisor, ns process.Namespec) error {
	ctx, done := supervisor.ForRestart(ctx)
	defer done()
	err := s.StopProcess(ctx, ns, true)
	if err == nil || errors.Is(err, process.ErrNotRunning) {
		err = s.StartProcess(ctx, ns, true)
	}
	if context.Cause(ctx) == errTryAgain {
		return nil
	}
	return err
}

// wants returns what the answer to a request promises.
func wants(verb string, err error) want {
	switch {
	case errors.Is(err, errNoAnswer), errors.Is(err, child.ErrClosed), errors.Is(err, supervisor.ErrEnding):
		return either
	case errors.Is(err, child.ErrSilent) && verb == "restart from a page":
		return either // it may have stopped the program
	case errors.Is(err, child.ErrSilent):
		return before
	case verb == "stop":
		return down
	}
	return up
}

// concerns returns the processes that a request is about.
func (r *request) concerns(s *supervisor.Supervisor) (all []process.Namespec) {
	may := caller.Caller{Programs: r.programs}
	for _, p := range s.Processes() {
		if ns := p.Info.Namespec(); (r.target == "all" || r.target == name(ns) || r.target == ns.Group+":*") &&
			may.May(ns.String()) {
			all = append(all, ns)
		}
	}
	return all
}

// update makes active what the configuration file says, as supervisorctl does.
func (n *node) update(r *request) error {
	var all []process.Namespec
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
		return nil, err
	})
	n.users.begin(all)
	each := func(names []string, do func(context.Context, *supervisor.Supervisor, string) error) {
		for _, name := range names {
			_, bad := n.call(r, func(ctx context.Context, s *supervisor.Supervisor) ([]supervisor.Result, error) {
				return nil, do(ctx, s, name)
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
		if err != nil || n.users.renumbered[ns.Group] > 0 { // those that there were before go on as they are
			return either
		}
		return configured
	})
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
