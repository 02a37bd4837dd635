package supvisors

import (
	"time"

	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/rpc"
)

// stateHead holds the fields that SupvisorsState and StateModes have in common.
type stateHead struct {
	Identifier   string  `xmlrpc:"identifier"`
	Nick         string  `xmlrpc:"nick_identifier"`
	NowMonotonic float64 `xmlrpc:"now_monotonic"`
	StateCode    int     `xmlrpc:"fsm_statecode"`
	StateName    string  `xmlrpc:"fsm_statename"`
	Degraded     bool    `xmlrpc:"degraded_mode"`
	Discovery    bool    `xmlrpc:"discovery_mode"`
	Master       string  `xmlrpc:"master_identifier"`
}

// SupvisorsState is the result of supvisors.get_supvisors_state. Starting and Stopping list the identifiers of
// the nodes that have starts or stops in progress.
type SupvisorsState struct {
	stateHead
	Starting  []string `xmlrpc:"starting_jobs"`
	Stopping  []string `xmlrpc:"stopping_jobs"`
	Instances rpc.Map  `xmlrpc:"instance_states"`
}

// StateModes is the state of the cluster as one instance sees it.
type StateModes struct {
	stateHead
	Starting  bool    `xmlrpc:"starting_jobs"`
	Stopping  bool    `xmlrpc:"stopping_jobs"`
	Instances rpc.Map `xmlrpc:"instance_states"`
}

func (s *service) newStateHead(n *cluster.InstanceView) stateHead {
	m := n.Modes
	return stateHead{
		Identifier:   n.Identifier,
		Nick:         n.Nick,
		NowMonotonic: s.monotonicNow(),
		StateCode:    int(m.State),
		StateName:    m.State.String(),
		Degraded:     m.Degraded,
		Discovery:    m.Discovery,
		Master:       m.Master,
	}
}

func (s *service) monotonicNow() float64 { return s.node.Clock().Mono(time.Now()) }

func instanceStates(v *cluster.View, m cluster.Modes) rpc.Map {
	states := rpc.Map{}
	for _, n := range v.Instances {
		if state, ok := m.Instances[n.Identifier]; ok {
			states = append(states, rpc.Member{Name: n.Identifier, Value: state.String()})
		}
	}
	return states
}

// InstanceInfo describes a node in the result of supvisors.get_instance_info.
type InstanceInfo struct {
	Identifier    string  `xmlrpc:"identifier"`
	Nick          string  `xmlrpc:"nick_identifier"`
	NodeName      string  `xmlrpc:"node_name"`
	Port          int     `xmlrpc:"port"`
	StateCode     int     `xmlrpc:"statecode"`
	StateName     string  `xmlrpc:"statename"`
	Loading       int     `xmlrpc:"loading"`
	Failure       bool    `xmlrpc:"process_failure"`
	RemoteCounter int     `xmlrpc:"remote_sequence_counter"`
	RemoteTime    int     `xmlrpc:"remote_time"`
	RemoteMono    float64 `xmlrpc:"remote_mtime"`
	LocalCounter  int     `xmlrpc:"local_sequence_counter"`
	LocalTime     int     `xmlrpc:"local_time"`
	LocalMono     float64 `xmlrpc:"local_mtime"`
	// Reason explains why the node does not participate in the cluster. Supvisors has no such field, so it is
	// omitted for a participating node.
	Reason string `xmlrpc:"reason,omitempty"`
	// IsRevoked is true if a user has revoked the certificate of the node. It is omitted otherwise.
	IsRevoked bool `xmlrpc:"revoked,omitempty"`
}

func (s *service) instanceInfo(n *cluster.InstanceView) InstanceInfo {
	return InstanceInfo{
		Identifier:    n.Identifier,
		IsRevoked:     n.DownReason.Kind == cluster.WasRevoked,
		Nick:          n.Nick,
		NodeName:      n.Host,
		Port:          n.Port,
		StateCode:     int(n.State),
		StateName:     n.State.String(),
		Loading:       n.Load,
		Failure:       n.Failure,
		RemoteCounter: n.Tick.Counter,
		RemoteTime:    listing.ClampSeconds(n.Tick.Wall),
		RemoteMono:    n.Tick.Mono,
		LocalCounter:  n.LocalTick.Counter,
		LocalTime:     listing.ClampSeconds(node.Wall(n.TickAt)),
		LocalMono:     s.node.Clock().Mono(n.TickAt),
		Reason:        n.DownReason.Clause(),
	}
}

// NetworkInfo is the result of supvisors.get_network_info.
type NetworkInfo struct {
	Identifier  string           `xmlrpc:"identifier"`
	Nick        string           `xmlrpc:"nick_identifier"`
	HostID      string           `xmlrpc:"host_id"`
	Port        int              `xmlrpc:"http_port"`
	Stereotypes []string         `xmlrpc:"stereotypes"`
	Network     *cluster.Network `xmlrpc:"network,omitempty"`
}

// ApplicationInfo is the result of supvisors.get_application_info.
type ApplicationInfo struct {
	Name         string  `xmlrpc:"application_name"`
	Managed      bool    `xmlrpc:"managed"`
	NowMonotonic float64 `xmlrpc:"now_monotonic"`
	StateCode    int     `xmlrpc:"statecode"`
	StateName    string  `xmlrpc:"statename"`
	Major        bool    `xmlrpc:"major_failure"`
	Minor        bool    `xmlrpc:"minor_failure"`
}

func (s *service) applicationInfo(a *cluster.ApplicationView) ApplicationInfo {
	return ApplicationInfo{
		Name:         a.Name,
		Managed:      a.IsManaged(),
		NowMonotonic: s.monotonicNow(),
		StateCode:    int(a.State),
		StateName:    a.State.String(),
		Major:        a.Major,
		Minor:        a.Minor,
	}
}

// UnmanagedRules is the result of supvisors.get_application_rules for an application that is not managed.
type UnmanagedRules struct {
	Name    string `xmlrpc:"application_name"`
	Managed bool   `xmlrpc:"managed"`
}

// ApplicationRules is the result of supvisors.get_application_rules for a managed application.
type ApplicationRules struct {
	UnmanagedRules
	Distribution     string   `xmlrpc:"distribution"`
	Identifiers      []string `xmlrpc:"identifiers"`
	StartSequence    int      `xmlrpc:"start_sequence"`
	StopSequence     int      `xmlrpc:"stop_sequence"`
	StartingStrategy string   `xmlrpc:"starting_strategy"`
	StartingFailure  string   `xmlrpc:"starting_failure_strategy"`
	RunningFailure   string   `xmlrpc:"running_failure_strategy"`
	Formula          string   `xmlrpc:"status_formula"`
}

// RulesOf returns the rules of an application and of its processes, in the format of get_application_rules and
// get_process_rules. It returns false if the application is unknown.
func RulesOf(v *cluster.View, application string) (any, bool) {
	app := v.ListedApplication(application)
	if app == nil {
		return nil, false
	}
	processes := make([]ProcessRules, len(app.Processes))
	for i, p := range app.Processes {
		processes[i] = processRules(v, p)
	}
	return rpc.Map{{Name: "application", Value: applicationRules(v, app)}, {Name: "processes", Value: processes}}, true
}

func applicationRules(v *cluster.View, a *cluster.ApplicationView) any {
	head := UnmanagedRules{Name: a.Name, Managed: a.IsManaged()}
	if !head.Managed {
		return head
	}
	r := ApplicationRules{
		UnmanagedRules:   head,
		Distribution:     a.Rules.Distribution.String(),
		Identifiers:      a.Identifiers,
		StartSequence:    a.Rules.StartSequence,
		StopSequence:     a.Rules.StopSequence,
		StartingStrategy: a.Rules.StartingStrategy.String(),
		StartingFailure:  a.Rules.StartingFailure.String(),
		RunningFailure:   a.Rules.RunningFailure.String(),
	}
	if !a.Rules.Managed {
		r.describeReplicas(v.ProgramsOf(a.Name))
	}
	if a.Rules.Formula != nil {
		r.Formula = a.Rules.Formula.String()
	}
	return r
}

// ClusterProcessInfo describes a process in the result of supvisors.get_process_info.
type ClusterProcessInfo struct {
	Application  string   `xmlrpc:"application_name"`
	Name         string   `xmlrpc:"process_name"`
	NowMonotonic float64  `xmlrpc:"now_monotonic"`
	StateCode    int      `xmlrpc:"statecode"`
	StateName    string   `xmlrpc:"statename"`
	Expected     bool     `xmlrpc:"expected_exit"`
	LastEvent    float64  `xmlrpc:"last_event_mtime"`
	Identifiers  []string `xmlrpc:"identifiers"`
	ExtraArgs    string   `xmlrpc:"extra_args"`
}

func (s *service) processInfo(p *cluster.ProcessView) ClusterProcessInfo {
	return ClusterProcessInfo{
		Application:  p.Namespec.Group,
		Name:         p.Namespec.Process,
		NowMonotonic: s.monotonicNow(),
		StateCode:    int(p.Shown),
		StateName:    p.Shown.String(),
		Expected:     p.Expected,
		LastEvent:    s.node.Clock().Mono(p.UpdatedAt),
		Identifiers:  p.Running,
		ExtraArgs:    p.ExtraArgs,
	}
}

// InstanceReason describes one problem of a node in the result of supvisors.get_instance_reasons.
type InstanceReason struct {
	Identifier string `xmlrpc:"identifier"`
	Nick       string `xmlrpc:"nick_identifier"`
	Reason     string `xmlrpc:"reason"`
	// Drained is true if Reason says that a user has drained the node.
	Drained bool `xmlrpc:"drained,omitempty"`
}

// ProcessReason explains the state of one process in the result of supvisors.get_process_reasons. Reason starts
// with the text that Supvisors uses. Any further detail follows after "; ".
type ProcessReason struct {
	Application string `xmlrpc:"application_name"`
	Name        string `xmlrpc:"process_name"`
	Reason      string `xmlrpc:"reason"`
}

// ProcessRules holds the rules of one process in the result of supvisors.get_process_rules.
type ProcessRules struct {
	Application     string   `xmlrpc:"application_name"`
	Name            string   `xmlrpc:"process_name"`
	Identifiers     []string `xmlrpc:"identifiers"`
	StartSequence   int      `xmlrpc:"start_sequence"`
	StopSequence    int      `xmlrpc:"stop_sequence"`
	Required        bool     `xmlrpc:"required"`
	WaitExit        bool     `xmlrpc:"wait_exit"`
	ExpectedLoading int      `xmlrpc:"expected_loading"`
	// Loading is ExpectedLoading under the name that the documentation of Supvisors gives it.
	Loading         int    `xmlrpc:"loading"`
	StartingFailure string `xmlrpc:"starting_failure_strategy"`
	RunningFailure  string `xmlrpc:"running_failure_strategy"`
}

func processRules(v *cluster.View, p *cluster.ProcessView) ProcessRules {
	r := p.Rules
	result := ProcessRules{
		Application:     p.Namespec.Group,
		Name:            p.Namespec.Process,
		Identifiers:     p.Identifiers,
		StartSequence:   r.StartSequence,
		StopSequence:    r.StopSequence,
		Required:        r.Required,
		WaitExit:        r.WaitExit,
		ExpectedLoading: r.ExpectedLoad,
		Loading:         r.ExpectedLoad,
		StartingFailure: r.StartingFailure.String(),
		RunningFailure:  r.RunningFailure.String(),
	}
	if program, _ := v.FindReplicas(p.Namespec); program != nil && p.IsReplica {
		result.describeReplica(program)
	}
	return result
}

// LocalProcessInfo is the result of supvisors.get_local_process_info.
type LocalProcessInfo struct {
	Name         string  `xmlrpc:"name"`
	Group        string  `xmlrpc:"group"`
	State        int     `xmlrpc:"state"`
	StateName    string  `xmlrpc:"statename"`
	Start        int     `xmlrpc:"start"`
	Stop         int     `xmlrpc:"stop"`
	Now          int     `xmlrpc:"now"`
	PID          int     `xmlrpc:"pid"`
	Description  string  `xmlrpc:"description"`
	SpawnErr     string  `xmlrpc:"spawnerr"`
	Expected     bool    `xmlrpc:"expected"`
	StartMono    float64 `xmlrpc:"start_monotonic"`
	StopMono     float64 `xmlrpc:"stop_monotonic"`
	NowMono      float64 `xmlrpc:"now_monotonic"`
	ExtraArgs    string  `xmlrpc:"extra_args"`
	StartSecs    int     `xmlrpc:"startsecs"`
	StopWaitSecs int     `xmlrpc:"stopwaitsecs"`
	Index        int     `xmlrpc:"process_index"`
	Program      string  `xmlrpc:"program_name"`
	Disabled     bool    `xmlrpc:"disabled"`
	HasStdout    bool    `xmlrpc:"has_stdout"`
	HasStderr    bool    `xmlrpc:"has_stderr"`
}

// localInfo converts a process to its RPC form. wall and mono are the wall-clock and monotonic times of the
// process's node, in seconds.
func localInfo(p *cluster.ProcessInfo, wall, mono float64) LocalProcessInfo {
	return LocalProcessInfo{
		Name:         p.Name,
		Group:        p.Group,
		State:        int(p.State),
		StateName:    p.State.String(),
		Start:        listing.ClampSeconds(p.Start),
		Stop:         listing.ClampSeconds(p.Stop),
		Now:          listing.ClampSeconds(wall),
		PID:          p.PID,
		Description:  listing.Description(p, wall),
		SpawnErr:     p.SpawnErr,
		Expected:     p.Expected,
		StartMono:    p.StartMono,
		StopMono:     p.StopMono,
		NowMono:      mono,
		ExtraArgs:    p.ExtraArgs,
		StartSecs:    p.StartSecs,
		StopWaitSecs: p.StopWaitSecs,
		Index:        p.Index,
		Program:      p.Program,
		Disabled:     p.Disabled,
		HasStdout:    p.HasStdout,
		HasStderr:    p.HasStderr,
	}
}

// InnerProcessInfo describes a process on one node in the result of supvisors.get_inner_process_info.
type InnerProcessInfo struct {
	LocalProcessInfo
	LocalMono  float64 `xmlrpc:"local_mtime"`
	EventTime  float64 `xmlrpc:"event_time"`
	Uptime     float64 `xmlrpc:"uptime"`
	HasCrashed bool    `xmlrpc:"has_crashed"`
}

// innerInfo describes a process on node n, as of the last heartbeat (tick) from that node.
func (s *service) innerInfo(
	n *cluster.InstanceView, p *cluster.ProcessView, info *cluster.ProcessInfo,
) InnerProcessInfo {
	now := *info
	now.Now = max(info.Now, n.Tick.Wall)
	now.NowMono = max(info.NowMono, n.Tick.Mono)
	return InnerProcessInfo{
		LocalProcessInfo: localInfo(&now, now.Now, now.NowMono),
		LocalMono:        s.node.Clock().Mono(p.UpdatedAt),
		EventTime:        info.NowMono,
		Uptime:           now.Uptime(),
		HasCrashed:       info.HasCrashed,
	}
}

// Prediction says where a process would start. The supvisors.test_start_* methods return a list of them.
type Prediction struct {
	Application string   `xmlrpc:"application_name"`
	Name        string   `xmlrpc:"process_name"`
	State       string   `xmlrpc:"state"`
	Reason      string   `xmlrpc:"forced_reason"`
	Identifiers []string `xmlrpc:"running_identifiers"`
}

// Strategies is the result of supvisors.get_strategies.
type Strategies struct {
	AutoFencing  bool   `xmlrpc:"auto-fencing"`
	Starting     string `xmlrpc:"starting"`
	Conciliation string `xmlrpc:"conciliation"`
	Failure      string `xmlrpc:"supvisors_failure"`
}

// MasterIdentifier is the result of supvisors.get_master_identifier if the cluster has a Master.
type MasterIdentifier struct {
	Identifier string `xmlrpc:"identifier"`
	Nick       string `xmlrpc:"nick_identifier"`
}
