package api

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"syscall"
	"weak"

	"github.com/supvisors/supvisors/internal/api/clusterjobs"
	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/intent/carrier"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

// supervisorAPI is the version of Supervisor's XML-RPC API that the supervisor.* methods implement.
const supervisorAPI = "3.0"

// programs implements the RPC methods of the supervisor.* namespace.
type programs struct {
	topology topology.Topology
	sup      *supervisor.Supervisor
	deps     Deps

	// mu guards lastInfos, the cached result of getAllProcessInfo.
	mu        sync.Mutex
	lastInfos weak.Pointer[cachedInfos]
}

func newPrograms(deps Deps) *programs {
	return &programs{topology: newTopology(deps), sup: deps.Supervisor, deps: deps}
}

// These results and parameters are shared by several RPC methods.
var (
	results     = rpc.Result{Kind: rpc.Array, Doc: "the outcome for each process", Type: []ops.ProcessResult(nil)}
	differences = rpc.Result{
		Kind: rpc.Array,
		Doc:  "one array of the names of added, changed and removed groups",
		Type: [][][]string(nil),
	}
	nameParam = rpc.Param{Name: "name", Kind: rpc.String, Doc: "name of the process, group:name"}
	manyParam = rpc.Param{Name: "name", Kind: rpc.String, Doc: "name of the process, group:name or group:*"}
	groupName = rpc.Param{Name: "name", Kind: rpc.String, Doc: "name of the group"}
)

// methods returns the RPC methods of the supervisor.* namespace.
func (p *programs) methods() []rpc.Method {
	methods := p.daemonMethods()
	methods = append(methods, p.groupMethods()...)
	methods = append(methods, p.infoMethods()...)
	methods = append(methods, p.startMethods()...)
	methods = append(methods, p.signalMethods()...)
	return append(methods, p.logMethods()...)
}

// DaemonState is the result of supervisor.getState.
type DaemonState struct {
	Code int    `xmlrpc:"statecode"`
	Name string `xmlrpc:"statename"`
}

// daemonMethods returns the RPC methods that query, restart and shut down the daemon itself.
func (p *programs) daemonMethods() []rpc.Method {
	text := func(doc string) rpc.Result { return rpc.Result{Kind: rpc.String, Doc: doc, Type: ""} }
	version := rpc.Method{
		Name:   "supervisor.getAPIVersion",
		Doc:    "Get the version of the supervisor interface.",
		Access: rpc.Read,
		Result: text("the version"),
		Fn:     func(context.Context, rpc.Args) (any, error) { return supervisorAPI, nil },
	}
	return []rpc.Method{
		version, param.Alias("supervisor.getVersion", version),
		{
			Name:   "supervisor.getSupervisorVersion",
			Doc:    "Get the version of Supervisor that this daemon stands for.",
			Access: rpc.Read,
			Result: text("the version"),
			Fn:     func(context.Context, rpc.Args) (any, error) { return p.deps.SupervisorVersion, nil },
		},
		{
			Name:   "supervisor.getIdentification",
			Doc:    "Get the name that identifies this daemon.",
			Access: rpc.Read,
			Result: text("the identifier"),
			Fn:     func(context.Context, rpc.Args) (any, error) { return p.sup.Identifier(), nil },
		},
		{
			Name:   "supervisor.getState",
			Doc:    "Get the state of the daemon.",
			Access: rpc.Read,
			Result: rpc.Result{Kind: rpc.Struct, Doc: "statecode and statename", Type: DaemonState{}},
			Fn: func(context.Context, rpc.Args) (any, error) {
				state := p.sup.State()
				return DaemonState{Code: int(state), Name: state.String()}, nil
			},
		},
		{
			Name:   "supervisor.getPID",
			Doc:    "Get the process id of the daemon.",
			Access: rpc.Read,
			Result: rpc.Result{Kind: rpc.Int, Doc: "the process id", Type: 0},
			Fn:     func(context.Context, rpc.Args) (any, error) { return p.deps.PID, nil },
		},
		{
			Name:   "supervisor.shutdown",
			Doc:    "Stop all processes and shut down the daemon.",
			Access: rpc.Admin,
			Result: param.AlwaysTrue,
			Fn: func(ctx context.Context, _ rpc.Args) (any, error) {
				return p.requestShutdown(ctx, supervisor.Shutdown), nil
			},
		},
		{
			Name:   "supervisor.restart",
			Doc:    "Stop all processes and restart the daemon.",
			Access: rpc.Admin,
			Result: param.AlwaysTrue,
			Fn: func(ctx context.Context, _ rpc.Args) (any, error) {
				if err := p.deps.CheckRestart(); err != nil {
					return nil, err
				}
				return p.requestShutdown(ctx, supervisor.Restarting), nil
			},
		},
		{
			Name:   "supervisor.sendRemoteCommEvent",
			Doc:    "Send a REMOTE_COMMUNICATION event to the event listeners.",
			Access: rpc.Act,
			Params: []rpc.Param{
				{Name: "type", Kind: rpc.String, Doc: "the type key of its header"},
				{Name: "data", Kind: rpc.String, Secret: true, Doc: "its body"},
			},
			Result: param.AlwaysTrue,
			Fn: func(_ context.Context, a rpc.Args) (any, error) {
				p.sup.SendRemoteComm(a.String(0), a.String(1))
				return true, nil
			},
		},
	}
}

func (p *programs) requestShutdown(ctx context.Context, to supervisor.State) bool {
	// The request has no effect if another client has already made it, which is not an error.
	p.sup.End(ctx, to)
	return true
}

// groupMethods returns the RPC methods that reread the configuration and that add and remove process groups.
func (p *programs) groupMethods() []rpc.Method {
	return []rpc.Method{
		{
			Name:   "supervisor.reloadConfig",
			Doc:    "Read the configuration again and report which groups differ, without applying it.",
			Access: rpc.Admin,
			Result: differences,
			Fn:     func(context.Context, rpc.Args) (any, error) { return p.finishReread(p.sup.Reread()) },
		},
		{
			Name:   "supervisor.reloadGroup",
			Doc:    "Read the configuration again and report whether a group differs, ignoring errors in other groups.",
			Access: rpc.Admin,
			Params: []rpc.Param{groupName},
			Result: differences,
			Fn: func(_ context.Context, a rpc.Args) (any, error) {
				return p.finishReread(p.sup.RereadGroup(a.String(0)))
			},
		},
		{
			Name:   "supervisor.addProcessGroup",
			Doc:    "Make a group of the configuration active.",
			Access: rpc.Admin,
			Params: []rpc.Param{groupName},
			Result: param.AlwaysTrue,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				return true, faults.WithSubject(a.String(0), p.sup.AddGroup(ctx, a.String(0)))
			},
		},
		{
			Name:   "supervisor.removeProcessGroup",
			Doc:    "Make a group inactive whose processes have stopped.",
			Access: rpc.Admin,
			Params: []rpc.Param{groupName},
			Result: param.AlwaysTrue,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				if p.sup.CheckOwnedByFiles(a.String(0)) != nil { // Supervisor's client expects STILL_RUNNING.
					return nil, faults.WithSubject(a.String(0), supervisor.ErrStillRunning)
				}
				return true, faults.WithSubject(a.String(0), p.sup.RemoveGroup(ctx, a.String(0)))
			},
		},
	}
}

// finishReread builds the result of the methods that reread the configuration. It also reloads the cluster's
// rules files.
func (p *programs) finishReread(c config.Changes, err error) (any, error) {
	if err != nil {
		return nil, err
	}
	if p.deps.IsClustered {
		// Errors in the rules files are reported in the log and by supvisors.get_rules_problems.
		_ = p.deps.ReloadRules()
	}
	return [][][]string{{c.Added, c.Changed, c.Removed}}, nil
}

func newProcessResult(group, name string, err error) ops.ProcessResult {
	r := ops.ProcessResult{Name: name, Group: group, Status: rpc.Success, Description: "OK"}
	if err != nil {
		fault := rpc.AsFault(faults.From(err))
		r.Status = fault.Code
		r.Description = fault.Text
	}
	return r
}

// convertResults converts the outcomes of an operation on many processes to the RPC result. err is the error
// that prevented the operation, if any, and name is the name that the client passed.
func (p *programs) convertResults(name string, list []supervisor.Result, err error) (any, error) {
	if err != nil {
		return nil, faults.WithSubject(name, err)
	}
	all := make([]ops.ProcessResult, len(list))
	for i, r := range list {
		ns := process.Namespec{Group: r.Group, Process: r.Name}
		all[i] = newProcessResult(r.Group, r.Name, p.withLocation(ns.String(), r.Err))
		if r.Resumed != nil {
			all[i].Description = ops.WithHint(all[i].Description, describeResumed(r.Resumed))
		}
	}
	return all, nil
}

// withLocation is like faults.WithSubject. If the process is unknown or stopped locally but runs on other nodes,
// the error also names those nodes.
func (p *programs) withLocation(name string, err error) error {
	if !errors.Is(err, process.ErrNotRunning) && !errors.Is(err, supervisor.ErrBadName) {
		return faults.WithSubject(name, err)
	}
	view := p.topology.View()
	clusterProcess := view.Process(process.ParseNamespec(name))
	if clusterProcess == nil || len(clusterProcess.Running) == 0 {
		return faults.WithSubject(name, err)
	}
	var nodes []string
	for _, identifier := range clusterProcess.Running {
		if i := view.Instance(identifier); i != nil && i != view.Self {
			nodes = append(nodes, i.Nick)
		}
	}
	if len(nodes) > 0 {
		name = ops.WithHint(name, "it runs on "+strings.Join(nodes, ", ")+": add --nodes "+
			shellword.Quote(strings.Join(nodes, ",")))
	}
	return faults.WithSubject(name, err)
}

// oneOrMany declares the result of a method that acts on one process, or on a whole group if the name is
// group:*.
var oneOrMany = rpc.Result{
	Kind: rpc.Boolean,
	Doc:  "always true unless error; for a group, the outcome for each process",
	Type: false,
	Or:   []ops.ProcessResult(nil),
}

// startMethods returns the RPC methods that start and stop local processes.
func (p *programs) startMethods() []rpc.Method {
	return []rpc.Method{
		{
			Name:   "supervisor.startProcess",
			Doc:    "Start a process. With group:* it does what startProcessGroup does.",
			Access: rpc.Act,
			Params: []rpc.Param{manyParam, param.Wait},
			Result: oneOrMany,
			Fn:     p.startProcess,
		},
		{
			Name:   "supervisor.startProcessGroup",
			Doc:    "Start all processes of a group that do not run. Of a job, only resume the schedule.",
			Access: rpc.Act,
			Params: []rpc.Param{groupName, param.Wait},
			Result: results,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				return p.startGroup(ctx, a.String(0), a.String(0), a.Bool(1))
			},
		},
		{
			Name:   "supervisor.startAllProcesses",
			Doc:    "Start all processes that do not run. Of a job, only resume the schedule.",
			Access: rpc.Act,
			Params: []rpc.Param{param.Wait},
			Result: results,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				list, err := p.sup.StartAll(ctx, carrier.Command(ctx), a.Bool(0))
				return p.convertResults("", list, err)
			},
		},
		{
			Name:   "supervisor.stopProcess",
			Doc:    "Stop a process. With group:* it does what stopProcessGroup does.",
			Access: rpc.Act,
			Params: []rpc.Param{manyParam, param.Wait},
			Result: oneOrMany,
			Fn:     p.stopProcess,
		},
		{
			Name:   "supervisor.stopProcessGroup",
			Doc:    "Stop all processes of a group that run.",
			Access: rpc.Act,
			Params: []rpc.Param{groupName, param.Wait},
			Result: results,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				return p.stopGroup(ctx, a.String(0), a.String(0), a.Bool(1))
			},
		},
		{
			Name:   "supervisor.stopAllProcesses",
			Doc:    "Stop all processes that run.",
			Access: rpc.Act,
			Params: []rpc.Param{param.Wait},
			Result: results,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				list, err := p.sup.StopAll(ctx, carrier.Command(ctx), a.Bool(0))
				return p.convertResults("", list, err)
			},
		},
	}
}

func (p *programs) startProcess(ctx context.Context, a rpc.Args) (any, error) {
	name := a.String(0)
	ns := process.ParseNamespec(a.String(0))
	if ns.WholeGroup() {
		return p.startGroup(ctx, name, ns.Group, a.Bool(1))
	}
	if job := clusterjobs.FindReplicated(p.topology.View(), ns); job != nil && listing.IsSingleJob(job) {
		return true, faults.WithSubject(name, clusterjobs.RunReplicated(ctx, p.deps.Supervisor, p.deps.Cluster, job, a.Bool(1)))
	}
	return true, faults.WithSubject(name, p.sup.StartProcess(ctx, carrier.Command(ctx), ns, a.Bool(1)))
}

func (p *programs) startGroup(ctx context.Context, name, group string, wait bool) (any, error) {
	list, err := p.sup.StartGroup(ctx, carrier.Command(ctx), group, wait)
	return p.convertResults(name, list, err)
}

func (p *programs) stopProcess(ctx context.Context, a rpc.Args) (any, error) {
	name := a.String(0)
	ns := process.ParseNamespec(a.String(0))
	if ns.WholeGroup() {
		return p.stopGroup(ctx, name, ns.Group, a.Bool(1))
	}
	doubt := p.checkStop(ns)
	err := p.sup.StopProcess(ctx, carrier.Command(ctx), ns, a.Bool(1))
	if err == nil && doubt != nil {
		return nil, doubt
	}
	return true, p.withLocation(name, p.stopRemoteRun(ctx, ns, a.Bool(1), err))
}

func (p *programs) stopGroup(ctx context.Context, name, group string, wait bool) (any, error) {
	list, err := p.sup.StopGroup(ctx, carrier.Command(ctx), group, wait)
	return p.convertResults(name, list, err)
}

var signalParam = rpc.Param{Name: "signal", Kind: rpc.Any, Word: "string", Doc: "name or number of the signal"}

// signalMethods returns the RPC methods that send signals or standard input to processes.
func (p *programs) signalMethods() []rpc.Method {
	return []rpc.Method{
		{
			Name:   "supervisor.signalProcess",
			Doc:    "Send a signal to a process. With group:* it does what signalProcessGroup does.",
			Access: rpc.Act,
			Params: []rpc.Param{manyParam, signalParam},
			Result: oneOrMany,
			Fn:     p.signalProcess,
		},
		{
			Name:   "supervisor.signalProcessGroup",
			Doc:    "Send a signal to all processes of a group.",
			Access: rpc.Act,
			Params: []rpc.Param{groupName, signalParam},
			Result: results,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				return p.signalGroup(ctx, a.String(0), a.String(0), a.Value(1))
			},
		},
		{
			Name:   "supervisor.signalAllProcesses",
			Doc:    "Send a signal to all processes.",
			Access: rpc.Act,
			Params: []rpc.Param{signalParam},
			Result: results,
			Fn:     p.signalAll,
		},
		{
			Name:   "supervisor.sendProcessStdin",
			Doc:    "Write text to the stdin of a process, in UTF-8.",
			Access: rpc.Act,
			Params: []rpc.Param{nameParam, {
				Name:   "chars",
				Kind:   rpc.Any,
				Word:   "string",
				Secret: true,
				Doc:    "the text",
			}},
			Result: param.AlwaysTrue,
			Fn:     p.sendStdin,
		},
	}
}

func (p *programs) signalProcess(ctx context.Context, a rpc.Args) (any, error) {
	name := a.String(0)
	ns := process.ParseNamespec(a.String(0))
	if ns.WholeGroup() {
		return p.signalGroup(ctx, name, ns.Group, a.Value(1))
	}
	// An unknown process name is reported before an invalid signal.
	if _, err := p.sup.Process(ns); err != nil {
		return nil, faults.WithSubject(name, err)
	}
	sig, err := parseSignal(a.Value(1))
	if err != nil {
		return nil, err
	}
	return true, p.withLocation(name, p.sup.SignalProcess(ctx, ns, sig))
}

func (p *programs) signalGroup(ctx context.Context, name, group string, signal any) (any, error) {
	g, err := p.sup.Group(group)
	if err != nil {
		return nil, faults.WithSubject(name, err)
	}
	sig, err := parseSignal(signal)
	if err != nil {
		return badSignalResults(g.Processes, err), nil
	}
	list, err := p.sup.SignalGroup(ctx, group, sig)
	return p.convertResults(name, list, err)
}

func (p *programs) signalAll(ctx context.Context, a rpc.Args) (any, error) {
	sig, err := parseSignal(a.Value(0))
	if err != nil {
		var all []supervisor.Process
		for _, g := range p.sup.Groups() {
			all = append(all, g.Processes...)
		}
		return badSignalResults(all, err), nil
	}
	list, err := p.sup.SignalAll(ctx, sig)
	return p.convertResults("", list, err)
}

// badSignalResults builds the result of a call that sends an invalid signal to many processes. As in
// Supervisor, the error is reported for each process that would have received the signal.
func badSignalResults(list []supervisor.Process, err error) []ops.ProcessResult {
	all := []ops.ProcessResult{}
	for _, proc := range list {
		if proc.Info.State.IsSignallable() {
			all = append(all, newProcessResult(proc.Info.Group, proc.Info.Name, err))
		}
	}
	return all
}

// parseSignal parses a signal number or a case-insensitive signal name, with or without the prefix SIG. Signal
// 0 only tests whether the process can be signaled.
func parseSignal(v any) (syscall.Signal, error) {
	text := fmt.Sprint(v)
	sig, err := ini.Signal(text)
	if err != nil {
		return 0, faults.WithSubject(text, faults.ErrBadSignal)
	}
	return sig, nil
}

func (p *programs) sendStdin(ctx context.Context, a rpc.Args) (any, error) {
	chars, ok := a.Value(1).(string)
	if !ok {
		return nil, rpc.NewFault(rpc.IncorrectParameters, fmt.Sprint(a.Value(1)))
	}
	return true, p.withLocation(a.String(0), p.sup.WriteStdin(ctx, process.ParseNamespec(a.String(0)), []byte(chars)))
}
