package supvisors

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/intent/carrier"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
	"github.com/supvisors/supvisors/rules"
)

// programMethods returns the supvisors.* methods that change programs on the local node only.
func (s *service) programMethods() []rpc.Method {
	return []rpc.Method{
		{
			Name:   "supvisors.start_args",
			Doc:    "Start a process on this instance, with arguments.",
			Access: rpc.Act,
			Params: []rpc.Param{param.Namespec, param.ExtraArgs, param.Wait},
			Result: param.AlwaysTrue,
			Fn:     s.startArgs,
		},
		{
			Name:   "supvisors.update_numprocs",
			Doc:    "Change how many processes a program has on this instance.",
			Access: rpc.Admin,
			Params: []rpc.Param{param.Program, {
				Name: "numprocs",
				Kind: rpc.Any,
				Word: "int",
				Doc:  "the number, at least 1",
			}, param.Wait,
				{
					Name:     "lazy",
					Kind:     rpc.Boolean,
					Optional: true,
					Default:  false,
					Doc:      "whether surplus processes may keep running until they exit",
				}},
			Result: param.AlwaysTrue,
			Fn:     ignoreDisconnect(s.updateNumprocs),
		},
		{
			Name:   "supvisors.enable",
			Doc:    "Allow the starts of a program on this instance again.",
			Access: rpc.Act,
			Params: []rpc.Param{param.Program, param.Wait},
			Result: param.AlwaysTrue,
			Fn:     ignoreDisconnect(s.enable),
		},
		{
			Name:   "supvisors.disable",
			Doc:    "Stop the processes of a program on this instance and forbid their starts.",
			Access: rpc.Act,
			Params: []rpc.Param{param.Program, param.Wait},
			Result: param.AlwaysTrue,
			Fn:     ignoreDisconnect(s.disable),
		},
	}
}

type handlerFunc = func(context.Context, rpc.Args) (any, error)

// ignoreDisconnect wraps a handler that makes a change in several steps, so that all steps run even if the
// client disconnects.
func ignoreDisconnect(fn handlerFunc) handlerFunc {
	return func(ctx context.Context, a rpc.Args) (any, error) { return fn(rpc.Whole(ctx), a) }
}

// startArgs starts a local process with extra arguments. It does not check the cluster state, because other
// nodes also call it during the DISTRIBUTION state.
func (s *service) startArgs(ctx context.Context, a rpc.Args) (any, error) {
	if s.deps.Supervisor.State() < supervisor.Running {
		return nil, supervisor.ErrShuttingDown
	}
	name := a.String(0)
	if _, err := FindProcesses(s.node.View(), name); err != nil {
		return nil, err
	}
	ns := process.ParseNamespec(name)
	if _, err := s.deps.Supervisor.Process(ns); err != nil {
		return nil, faults.WithSubject("namespec="+name+" unknown to Supervisor", err)
	}
	err := s.deps.Supervisor.StartProcessArgs(ctx, carrier.Command(ctx), ns, a.String(1), a.Bool(2))
	return true, faults.WithSubject(name, err)
}

// checkProgram returns an error unless the cluster is operational and the program is configured on this node.
func (s *service) checkProgram(name string) error {
	// Changing a program is allowed in the same cluster states as starting a process.
	if err := s.node.View().CheckRequest(cluster.StartProcesses{}); err != nil {
		return err
	}
	if !slices.Contains(s.deps.Supervisor.Programs(), name) {
		return rpc.NewFault(rpc.BadName, "program="+name+" unknown to Supvisors")
	}
	return nil
}

func (s *service) updateNumprocs(ctx context.Context, a rpc.Args) (any, error) {
	name := a.String(0)
	if err := s.checkProgram(name); err != nil {
		return nil, err
	}
	n := pythonInt(a.Value(1))
	if n <= 0 {
		text, _ := formatAsPython(a.Value(1))
		return nil, rpc.NewFault(rpc.IncorrectParameters,
			fmt.Sprintf("program=%s incorrect numprocs=%s - integer > 0 expected", name, text))
	}
	_, obsolete, err := s.deps.Supervisor.SetNumprocs(ctx, name, n)
	var bad *config.Error
	if errors.As(err, &bad) {
		return nil, rpc.NewFault(rpc.NotApplicable, "numprocs not applicable to program="+name)
	}
	if err == nil && len(obsolete) > 0 && !a.Bool(3) {
		err = s.removeObsolete(ctx, name, n, obsolete, a.Bool(2))
	}
	s.syncView(ctx)
	return true, err
}

// pythonInt converts a value to an integer as Python's int function does. It returns 0 if the value is not a
// number.
func pythonInt(v any) int {
	switch v := v.(type) {
	case int:
		return v
	case bool:
		return map[bool]int{true: 1, false: 0}[v]
	case float64:
		return int(v)
	case string:
		if n, err := strconv.Atoi(strings.TrimSpace(v)); err == nil {
			return n
		}
	}
	return 0
}

// removeObsolete stops the processes that are surplus after numprocs was lowered. If wait is true, it also
// removes them before it returns.
func (s *service) removeObsolete(
	ctx context.Context, program string, n int, obsolete []process.Namespec, wait bool,
) error {
	if err := s.stop(caller.WithUpdateReason(ctx), obsolete, wait); err != nil || !wait {
		return err
	}
	// Setting the same number again immediately removes the processes that have stopped in the meantime.
	_, remaining, err := s.deps.Supervisor.SetNumprocs(ctx, program, n)
	if err == nil && len(remaining) > 0 {
		err = stillRunning(remaining)
	}
	return err
}

func (s *service) enable(ctx context.Context, a rpc.Args) (any, error) {
	if err := s.setDisabled(ctx, a.String(0), false); err != nil {
		return nil, err
	}
	return true, s.saveDisabilities()
}

func (s *service) disable(ctx context.Context, a rpc.Args) (any, error) {
	name := a.String(0)
	if err := s.setDisabled(ctx, name, true); err != nil {
		return nil, err
	}
	// A full or hanging disk must not keep the program running.
	saved := make(chan error, 1)
	go func() { saved <- s.saveDisabilities() }()
	var running []process.Namespec
	for _, p := range s.deps.Supervisor.Processes() {
		if p.Spec.QualifiedProgram() == name && p.Info.State.IsRunning() {
			running = append(running, p.Info.Namespec())
		}
	}
	err := s.stop(ctx, running, a.Bool(1))
	s.syncView(ctx)
	return true, cmp.Or(err, <-saved)
}

func (s *service) saveDisabilities() error {
	err := s.deps.Disabilities.Save(s.deps.Supervisor)
	if len(s.deps.Disabilities.Unsaved()) > 0 {
		return nil // The change applies from memory, and ops.unsaved reports it.
	}
	return err
}

func (s *service) setDisabled(ctx context.Context, program string, on bool) error {
	if err := s.checkProgram(program); err != nil {
		return err
	}
	if err := s.deps.Supervisor.SetDisabled(ctx, program, on); err != nil {
		return faults.WithSubject("program="+program+" unknown to Supvisors", err)
	}
	s.syncView(ctx)
	return nil
}

// stop stops local processes concurrently. If wait is true, it returns after they have stopped. The error names
// the processes that could not be stopped.
func (s *service) stop(ctx context.Context, list []process.Namespec, wait bool) error {
	failed := make([]bool, len(list))
	var work sync.WaitGroup
	for i, ns := range list {
		work.Go(func() {
			err := s.deps.Supervisor.StopProcess(ctx, carrier.Command(ctx), ns, wait)
			ended := errors.Is(err, process.ErrNotRunning) || errors.Is(err, supervisor.ErrBadName)
			failed[i] = err != nil && !ended
		})
	}
	work.Wait()
	var remaining []process.Namespec
	for i, ns := range list {
		if failed[i] {
			remaining = append(remaining, ns)
		}
	}
	if len(remaining) > 0 {
		return stillRunning(remaining)
	}
	return nil
}

func stillRunning(list []process.Namespec) error {
	names := make([]string, len(list))
	for i, ns := range list {
		names[i] = "'" + ns.String() + "'"
	}
	return rpc.NewFault(rpc.StillRunning, "processes=["+strings.Join(names, ", ")+"]")
}

// syncView waits until the cluster view reflects all local process changes so far. It submits a request that
// has no effect, which works because the cluster handles requests and process changes in order.
func (s *service) syncView(ctx context.Context) {
	_, _ = s.node.Ask(ctx, cluster.Conciliate{Strategy: rules.ConciliationUser})
}
