package supvisors

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// statusMethods returns the read-only supvisors.* methods that report the state of the cluster.
func (s *service) statusMethods() []rpc.Method {
	array := func(doc string, t any) rpc.Result { return rpc.Result{Kind: rpc.Array, Doc: doc, Type: t} }
	strct := func(doc string, t any) rpc.Result { return rpc.Result{Kind: rpc.Struct, Doc: doc, Type: t} }
	state := rpc.Method{
		Name:   "supvisors.get_supvisors_state",
		Doc:    "Get the state of Supvisors and what it is busy with.",
		Access: rpc.Read,
		Result: strct("state and modes", SupvisorsState{}),
		Fn:     s.getState,
	}
	return []rpc.Method{
		{
			Name:   "supvisors.get_api_version",
			Doc:    "Get the version of the supvisors interface.",
			Access: rpc.Read,
			Result: rpc.Result{Kind: rpc.String, Doc: "the version", Type: ""},
			Fn:     func(context.Context, rpc.Args) (any, error) { return apiVersion, nil },
		},
		state, param.Alias("supvisors.getState", state),
		{
			Name:   "supvisors.get_all_instances_state_modes",
			Doc:    "Get state and modes as each instance sees them, sorted by identifier.",
			Access: rpc.Read,
			Result: array("state and modes of each instance", []StateModes(nil)),
			Fn:     s.getAllStateModes,
		},
		{
			Name:   "supvisors.get_instance_state_modes",
			Doc:    "Get state and modes as some instances see them.",
			Access: rpc.Read,
			Params: []rpc.Param{localIdentifierParam},
			Result: array("state and modes", []StateModes(nil)),
			Fn:     s.getStateModes,
		},
		{
			Name:   "supvisors.get_master_identifier",
			Doc:    "Get the Master, nothing when there is none.",
			Access: rpc.Read,
			Result: rpc.Result{
				Kind: rpc.Struct,
				Doc:  "identifier and nick of the Master",
				Type: MasterIdentifier{},
				Or:   rpc.Map(nil),
			},
			Fn: s.getMaster,
		},
		{
			Name:   "supvisors.get_core_identifiers",
			Doc:    "Get the instances that core_identifiers names.",
			Access: rpc.Read,
			Result: array("identifiers", []string(nil)),
			Fn:     s.getCore,
		},
		{
			Name:   "supvisors.get_strategies",
			Doc:    "Get the strategies that are applied by default.",
			Access: rpc.Read,
			Result: strct("auto-fencing, starting, conciliation and supvisors_failure", Strategies{}),
			Fn:     s.getStrategies,
		},
		{
			Name:   "supvisors.get_all_instances_info",
			Doc:    "Get information about all instances, sorted by identifier.",
			Access: rpc.Read,
			Result: array("information about each instance", []InstanceInfo(nil)),
			Fn:     s.getAllInstances,
		},
		{
			Name:   "supvisors.get_instance_info",
			Doc:    "Get information about some instances.",
			Access: rpc.Read,
			Params: []rpc.Param{identifierParam},
			Result: array("information about each", []InstanceInfo(nil)),
			Fn:     s.getInstance,
		},
		{
			Name:   "supvisors.get_network_info",
			Doc:    "Get the network interfaces of an instance.",
			Access: rpc.Read,
			Params: []rpc.Param{identifierParam},
			Result: strct("identity and network", NetworkInfo{}),
			Fn:     s.getNetwork,
		},
		{
			Name:   "supvisors.get_all_applications_info",
			Doc:    "Get information about all applications.",
			Access: rpc.Read,
			Bulk:   true,
			Result: array("information about each application", []ApplicationInfo(nil)),
			Fn:     s.getAllApplications,
		},
		{
			Name:   "supvisors.get_application_info",
			Doc:    "Get information about an application.",
			Access: rpc.Read,
			Params: []rpc.Param{param.Application},
			Result: strct("its state", ApplicationInfo{}),
			Fn:     s.getApplication,
		},
		{
			Name:   "supvisors.get_application_rules",
			Doc:    "Get the rules of an application.",
			Access: rpc.Read,
			Params: []rpc.Param{param.Application},
			Result: rpc.Result{Kind: rpc.Struct, Doc: "its rules", Type: ApplicationRules{}, Or: UnmanagedRules{}},
			Fn:     s.getApplicationRules,
		},
		{
			Name:   "supvisors.get_all_process_info",
			Doc:    "Get information about all processes of the cluster.",
			Access: rpc.Read,
			Bulk:   true,
			Result: array("information about each process", []ClusterProcessInfo(nil)),
			Fn:     s.getAllProcesses,
		},
		{
			Name:   "supvisors.get_process_info",
			Doc:    "Get information about a process or a group.",
			Access: rpc.Read,
			Params: []rpc.Param{param.Namespec},
			Result: array("information about each", []ClusterProcessInfo(nil)),
			Fn:     s.getProcess,
		},
		{
			Name:   "supvisors.get_process_rules",
			Doc:    "Get the rules of a process or a group.",
			Access: rpc.Read,
			Params: []rpc.Param{param.Namespec},
			Result: array("the rules of each", []ProcessRules(nil)),
			Fn:     s.getProcessRules,
		},
		{
			Name:   "supvisors.get_process_reasons",
			Doc:    "Explain why the displayed state of processes differs from their real state, after a start or stop.",
			Access: rpc.Read,
			Result: array("the reason of each", []ProcessReason(nil)),
			Fn:     s.getReasons,
		},
		{
			Name: "supvisors.get_instance_reasons",
			Doc: "Get the problems of instances: why they cannot vote or participate, " +
				"and how their configuration differs.",
			Access: rpc.Read,
			Result: array("the reason of each", []InstanceReason(nil)),
			Fn:     s.getInstanceReasons,
		},
		{
			Name:   "supvisors.get_conflicts",
			Doc:    "Get the processes of managed applications that run on several instances.",
			Access: rpc.Read,
			Result: array("information about each", []ClusterProcessInfo(nil)),
			Fn:     s.getConflicts,
		},
		{
			Name:   "supvisors.get_all_local_process_info",
			Doc:    "Get information about the processes of this instance.",
			Access: rpc.Read,
			Bulk:   true,
			Result: array("information about each", []LocalProcessInfo(nil)),
			Fn:     s.getAllLocal,
		},
		{
			Name:   "supvisors.get_local_process_info",
			Doc:    "Get information about a process of this instance.",
			Access: rpc.Read,
			Params: []rpc.Param{param.Namespec},
			Result: strct("information about it", LocalProcessInfo{}),
			Fn:     s.getLocal,
		},
		{
			Name:   "supvisors.get_all_inner_process_info",
			Doc:    "Get what this instance knows about the processes of another one.",
			Access: rpc.Read,
			Bulk:   true,
			Params: []rpc.Param{localIdentifierParam},
			Result: array("information about each", []InnerProcessInfo(nil)),
			Fn:     s.getAllInner,
		},
		{
			Name:   "supvisors.get_inner_process_info",
			Doc:    "Get what this instance knows about some processes of another one.",
			Access: rpc.Read,
			Params: []rpc.Param{localIdentifierParam, {
				Name:     param.Namespec.Name,
				Kind:     rpc.String,
				Optional: true,
				Default:  "",
				Doc:      param.Namespec.Doc + "; all processes if empty",
			}},
			Result: array("information about each", []InnerProcessInfo(nil)),
			Fn:     s.getInner,
		},
	}
}

func (s *service) getState(context.Context, rpc.Args) (any, error) {
	return s.state(s.node.View()), nil
}

func (s *service) state(v *cluster.View) SupvisorsState {
	state := SupvisorsState{
		stateHead: s.newStateHead(v.Self),
		Starting:  []string{},
		Stopping:  []string{},
		Instances: instanceStates(v, v.Self.Modes),
	}
	for _, n := range v.Instances {
		if n.Modes.Starting {
			state.Starting = append(state.Starting, n.Identifier)
		}
		if n.Modes.Stopping {
			state.Stopping = append(state.Stopping, n.Identifier)
		}
	}
	return state
}

func (s *service) stateModes(list []*cluster.InstanceView) []StateModes {
	v := s.node.View()
	modes := make([]StateModes, len(list))
	for i, n := range list {
		modes[i] = StateModes{
			stateHead: s.newStateHead(n),
			Starting:  n.Modes.Starting,
			Stopping:  n.Modes.Stopping,
			Instances: instanceStates(v, n.Modes),
		}
	}
	return modes
}

func byIdentifier(list []*cluster.InstanceView) []*cluster.InstanceView {
	return slices.SortedFunc(slices.Values(list), func(a, b *cluster.InstanceView) int {
		return strings.Compare(a.Identifier, b.Identifier)
	})
}

func (s *service) getAllStateModes(context.Context, rpc.Args) (any, error) {
	return s.stateModes(byIdentifier(s.node.View().Instances)), nil
}

func (s *service) getStateModes(_ context.Context, args rpc.Args) (any, error) {
	list, err := s.resolveOrLocal(args.String(0))
	return s.stateModes(list), err
}

func (s *service) getMaster(context.Context, rpc.Args) (any, error) {
	if m := s.node.View().Master(); m != nil {
		return MasterIdentifier{Identifier: m.Identifier, Nick: m.Nick}, nil
	}
	return rpc.Map{}, nil
}

func (s *service) getCore(context.Context, rpc.Args) (any, error) {
	list := []string{}
	for _, name := range s.deps.Options.Core {
		for _, n := range s.node.View().Resolve(name) {
			if !slices.Contains(list, n.Identifier) {
				list = append(list, n.Identifier)
			}
		}
	}
	return list, nil
}

func (s *service) getStrategies(context.Context, rpc.Args) (any, error) {
	return Strategies{
		AutoFencing:  s.deps.Options.AutoFence,
		Starting:     s.deps.Options.Starting.String(),
		Conciliation: s.deps.Options.Conciliation.String(),
		Failure:      s.deps.Options.Failure.String(),
	}, nil
}

func (s *service) instances(list []*cluster.InstanceView) []InstanceInfo {
	infos := make([]InstanceInfo, len(list))
	for i, n := range list {
		infos[i] = s.instanceInfo(n)
	}
	return infos
}

func (s *service) getAllInstances(context.Context, rpc.Args) (any, error) {
	return s.instances(byIdentifier(s.node.View().Instances)), nil
}

func (s *service) getInstance(_ context.Context, args rpc.Args) (any, error) {
	list, err := s.resolve(args.String(0))
	return s.instances(list), err
}

func (s *service) getNetwork(_ context.Context, args rpc.Args) (any, error) {
	list, err := s.resolve(args.String(0))
	if err != nil {
		return nil, err
	}
	n := list[0]
	info := NetworkInfo{
		Identifier:  n.Identifier,
		Nick:        n.Nick,
		HostID:      n.Host,
		Port:        n.Port,
		Stereotypes: n.Stereotypes,
		Network:     n.Network,
	}
	if info.Stereotypes == nil {
		info.Stereotypes = []string{}
	}
	return info, nil
}

// readyView returns the cluster view. It also returns an error if the cluster has not reached the DISTRIBUTION
// state, before which the applications are unknown.
func (s *service) readyView() (*cluster.View, error) {
	v := s.node.View()
	return v, v.CheckFromDistribution()
}

func (s *service) application(name string) (*cluster.ApplicationView, error) {
	v, err := s.readyView()
	if err != nil {
		return nil, err
	}
	return findApplication(v, name)
}

func findApplication(v *cluster.View, name string) (*cluster.ApplicationView, error) {
	if app := v.ListedApplication(name); app != nil {
		return app, nil
	}
	return nil, rpc.NewFault(rpc.BadName, "application="+name+" unknown to Supvisors")
}

// FindProcesses returns the processes that a namespec (name, group:name or group:*) selects, or a BAD_NAME
// fault. The name of a replicated program selects its replicas, of which there may be none.
func FindProcesses(v *cluster.View, namespec string) ([]*cluster.ProcessView, error) {
	ns := process.ParseNamespec(namespec)
	app, err := findApplication(v, ns.Group)
	if err != nil {
		return nil, err
	}
	if ns.WholeGroup() {
		return app.Processes, nil
	}
	p := app.Process(ns.Process)
	if program := v.Program(ns); p == nil && program != nil {
		return slices.DeleteFunc(slices.Clone(app.Processes), func(p *cluster.ProcessView) bool {
			return !slices.ContainsFunc(program.Replicas, func(r cluster.ReplicaView) bool { return r.Name == p.Namespec })
		}), nil
	}
	if p == nil {
		return nil, rpc.NewFault(rpc.BadName, "process="+ns.Process+" unknown in application="+ns.Group)
	}
	return []*cluster.ProcessView{p}, nil
}

func (s *service) processes(namespec string) ([]*cluster.ProcessView, error) {
	v, err := s.readyView()
	if err != nil {
		return nil, err
	}
	return FindProcesses(v, listing.ExpandAppName(v, namespec))
}

func (s *service) getAllApplications(context.Context, rpc.Args) (any, error) {
	v, err := s.readyView()
	infos := []ApplicationInfo{}
	for _, app := range v.ListedApplications() {
		infos = append(infos, s.applicationInfo(app))
	}
	return infos, err
}

func (s *service) getApplication(_ context.Context, args rpc.Args) (any, error) {
	app, err := s.application(args.String(0))
	if err != nil {
		return nil, err
	}
	return s.applicationInfo(app), nil
}

func (s *service) getApplicationRules(_ context.Context, args rpc.Args) (any, error) {
	app, err := s.application(args.String(0))
	if err != nil {
		return nil, err
	}
	return applicationRules(s.node.View(), app), nil
}

func (s *service) processInfos(list []*cluster.ProcessView) []ClusterProcessInfo {
	infos := make([]ClusterProcessInfo, len(list))
	for i, p := range list {
		infos[i] = s.processInfo(p)
	}
	return infos
}

func (s *service) getAllProcesses(context.Context, rpc.Args) (any, error) {
	v, err := s.readyView()
	infos := []ClusterProcessInfo{}
	for _, app := range v.ListedApplications() {
		infos = append(infos, s.processInfos(app.Processes)...)
	}
	return infos, err
}

func (s *service) getProcess(_ context.Context, args rpc.Args) (any, error) {
	list, err := s.processes(args.String(0))
	return s.processInfos(list), err
}

func (s *service) getProcessRules(_ context.Context, args rpc.Args) (any, error) {
	list, err := s.processes(args.String(0))
	all := make([]ProcessRules, len(list))
	for i, p := range list {
		all[i] = processRules(s.node.View(), p)
	}
	return all, err
}

func (s *service) getReasons(context.Context, rpc.Args) (any, error) {
	list := []ProcessReason{}
	for _, app := range s.node.View().ListedApplications() {
		for _, p := range app.Processes {
			if p.Reason != "" {
				list = append(list, ProcessReason{
					Application: app.Name,
					Name:        p.Namespec.Process,
					Reason:      p.Explanation(),
				})
			}
		}
	}
	return list, nil
}

func (s *service) getInstanceReasons(context.Context, rpc.Args) (any, error) {
	list := []InstanceReason{}
	for _, n := range s.node.View().Instances {
		for _, reason := range n.Reasons() {
			list = append(list, InstanceReason{Identifier: n.Identifier, Nick: n.Nick, Reason: reason, Drained: false})
		}
		if text := drainedText(n); text != "" {
			list = append(list, InstanceReason{Identifier: n.Identifier, Nick: n.Nick, Reason: text, Drained: true})
		}
	}
	return list, nil
}

func (s *service) getConflicts(context.Context, rpc.Args) (any, error) {
	v, err := s.readyView()
	return s.processInfos(v.Conflicts()), err
}

// currentLocalInfo describes a local process at the current time. The extra arguments come from the cluster
// view, because all nodes share them.
func (s *service) currentLocalInfo(p *cluster.ProcessView, info *cluster.ProcessInfo) LocalProcessInfo {
	now := time.Now()
	result := localInfo(info, node.Wall(now), s.node.Clock().Mono(now))
	result.ExtraArgs = p.ExtraArgs
	return result
}

func (s *service) getAllLocal(context.Context, rpc.Args) (any, error) {
	v := s.node.View()
	infos := []LocalProcessInfo{}
	standby := listing.LocalStandbyJobs(v)
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			if info := p.At(v.Self.Identifier); info != nil && !standby.Hides(p.Namespec, info.State) {
				infos = append(infos, s.currentLocalInfo(p, info))
			}
		}
	}
	return infos, nil
}

func (s *service) getLocal(_ context.Context, args rpc.Args) (any, error) {
	v := s.node.View()
	ns := process.ParseNamespec(args.String(0))
	if app := v.Application(ns.Group); app != nil {
		if p := app.Process(ns.Process); p != nil && p.At(v.Self.Identifier) != nil {
			return s.currentLocalInfo(p, p.At(v.Self.Identifier)), nil
		}
	}
	return nil, rpc.NewFault(rpc.BadName, args.String(0))
}

func (s *service) getAllInner(_ context.Context, args rpc.Args) (any, error) {
	list, err := s.resolveOrLocal(args.String(0))
	infos := []InnerProcessInfo{}
	view := s.node.View()
	for _, n := range list {
		standby := listing.FindStandbyJobs(view, n)
		for _, app := range view.Applications {
			for _, p := range app.Processes {
				if info := p.At(n.Identifier); info != nil && !standby.Hides(p.Namespec, info.State) {
					infos = append(infos, s.innerInfo(n, p, info))
				}
			}
		}
	}
	return infos, err
}

func (s *service) getInner(ctx context.Context, args rpc.Args) (any, error) {
	if args.String(1) == "" {
		return s.getAllInner(ctx, args)
	}
	list, err := s.resolveOrLocal(args.String(0))
	if err != nil {
		return nil, err
	}
	view := s.node.View()
	name := listing.ExpandAppName(view, args.String(1))
	procs, err := FindProcesses(view, name)
	if err != nil {
		return nil, err
	}
	ns := process.ParseNamespec(name)
	infos := []InnerProcessInfo{}
	for _, n := range list {
		for _, p := range procs {
			info := p.At(n.Identifier)
			if info == nil && p.Namespec == ns {
				return nil, rpc.NewFault(rpc.Failed, args.String(1)+" unknown on "+args.String(0))
			}
			if info != nil {
				infos = append(infos, s.innerInfo(n, p, info))
			}
		}
	}
	return infos, nil
}

// drainedText returns a message for a node that a user has drained, and "" for any other node.
func drainedText(n *cluster.InstanceView) string {
	if !n.KeepUnmovable || n.State != cluster.InstanceRunning {
		return ""
	}
	return "it is drained: the cluster starts nothing there until supervisorctl undrain " + shellword.Quote(n.Nick)
}
