package cluster

import (
	"maps"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Identity describes a node. It starts with the entry in supvisors_list, and is completed from the node's first
// Report.
type Identity struct {
	Identifier  string   `json:"identifier"` // Identifier has the form "host:port".
	Nick        string   `json:"nick"`
	Host        string   `json:"host"`
	Port        int      `json:"port"`
	Stereotypes []string `json:"stereotypes,omitempty"`
	// Machine identifies the host. The loads of nodes on the same host add up. It is empty before the first
	// contact with the node.
	Machine string `json:"machine,omitempty"`
	// Network is the node's response to get_network_info, which the Core only passes on. It is nil before the
	// first contact with the node.
	Network *Network `json:"network,omitempty"`
	// ServiceAddress is the node's service_address option, which the Core only passes on.
	ServiceAddress string `json:"service_address,omitempty"`
}

// Network describes the host of a node, as the node itself sees it.
type Network struct {
	// MachineID is the hardware address of the first network interface that has an IP address.
	MachineID string `json:"machine_id" xmlrpc:"machine_id"`
	FQDN      string `json:"fqdn" xmlrpc:"fqdn"`
	// Addresses is keyed by interface name and omits the loopback interface.
	Addresses map[string]Address `json:"addresses" xmlrpc:"addresses"`
}

// Address holds the host names and IP addresses of one network interface.
type Address struct {
	HostName string   `json:"host_name" xmlrpc:"host_name"`
	Aliases  []string `json:"aliases" xmlrpc:"aliases"`
	IPv4     []string `json:"ipv4_addresses" xmlrpc:"ipv4_addresses"`
	NIC      NIC      `json:"nic_info" xmlrpc:"nic_info"`
}

// NIC is one network interface.
type NIC struct {
	Name    string `json:"nic_name" xmlrpc:"nic_name"`
	Address string `json:"ipv4_address" xmlrpc:"ipv4_address"`
	Netmask string `json:"netmask" xmlrpc:"netmask"`
}

// Modes holds the cluster state as one node sees it, and that node's current activity. Supvisors calls this
// "state and modes".
//
// Views, Reports and Deltas share the map and the slices, so they must be replaced and not modified. The one
// exception is node.setSeenState, which modifies a map that it has copied and not yet shared.
type Modes struct {
	State     State                    `json:"state"`
	Degraded  bool                     `json:"degraded,omitempty"`
	Discovery bool                     `json:"discovery,omitempty"`
	Master    string                   `json:"master,omitempty"`
	Starting  bool                     `json:"starting,omitempty"`
	Stopping  bool                     `json:"stopping,omitempty"`
	Term      uint64                   `json:"term"`
	Instances map[string]InstanceState `json:"instances,omitempty"`
	// Protocol is the value of CurrentProtocol in the daemon that the node runs.
	Protocol int `json:"protocol,omitempty"`
	// HasOperated is true if the node has reached OPERATION since it last synchronized.
	HasOperated bool `json:"operated,omitempty"`
	// HoldsStopOfAll is true from a user's "stop all" on the node until a user starts a service there.
	HoldsStopOfAll bool `json:"stop_of_all,omitempty"`
	// FollowsKill is true if the daemon continues the stops of a killed one. What a "stop all" had stopped on the node
	// may then fail over, but does not return there.
	FollowsKill bool `json:"follows_kill,omitempty"`
	// Lost lists the processes that went down with their node and that no Master has repaired yet. It is
	// published because a new Master may have missed the loss, for example if it is the lost node itself after
	// a restart.
	Lost []process.Namespec `json:"lost,omitempty"`
	// PendingStarts lists the processes that this node plans to start once other starts or stops have finished.
	// If the node is lost, the Master starts them.
	PendingStarts []process.Namespec `json:"owed,omitempty"`
	// Tickets has the details of the starts that this node owes.
	Tickets []SharedTicket `json:"tickets,omitempty"`
	// PendingStops lists the processes that a user has asked this node to stop, and that are not down yet. If the node
	// is lost, the Master stops them.
	PendingStops []process.Namespec `json:"pending_stops,omitempty"`
	// Jobs names the applications for which this node has start or stop jobs.
	Jobs []string `json:"jobs,omitempty"`
	// Done lists the wait_exit programs that have exited as expected.
	Done []Done `json:"done,omitempty"`
	// ReplacedSteps lists the wait_exit programs that have succeeded on this node since it started, and whose status
	// does not show that any more, because an update has replaced them.
	ReplacedSteps []process.Namespec `json:"replaced_steps,omitempty"`
	// StepClaims lists the steps that this node is about to order, or has ordered. StepGrants lists the claims of all
	// nodes that this node has granted as the Master. See stepclaims.go.
	StepClaims []StepClaim `json:"step_claims,omitempty"`
	StepGrants []StepClaim `json:"step_grants,omitempty"`
	// Updating names the managed applications whose processes this node is adding or replacing. The Master starts the
	// new processes afterwards.
	Updating []string `json:"updating,omitempty"`
	// Left lists the nodes that left the cluster at a user's request. They do not count as missing.
	Left []string `json:"left,omitempty"`
	// Deaf lists the nodes that this node hears, and treats as lost because they do not hear it. See deafnodes.go.
	Deaf []string `json:"deaf,omitempty"`
	// Frozen are the processes that the cluster must not start, because lost nodes may run them.
	Frozen []Frozen `json:"frozen,omitempty"`
	// Voters lists the nodes that this node accepts as voters in an election. It is set only while the nodes
	// disagree about which of them are running.
	Voters []string `json:"voters,omitempty"`
}

// with returns a copy of m in which the given node has the state s.
func (m Modes) with(identifier string, s InstanceState) Modes {
	m.Instances = maps.Clone(m.Instances)
	if m.Instances == nil {
		m.Instances = map[string]InstanceState{}
	}
	m.Instances[identifier] = s
	return m
}

// without returns a copy of m without the given node.
func (m Modes) without(identifier string) Modes {
	m.Instances = maps.Clone(m.Instances)
	delete(m.Instances, identifier)
	return m
}

// Tick is the heartbeat of a node. It carries a counter and the sender's wall and monotonic clocks, and is
// visible to clients.
type Tick struct {
	Counter int     `json:"counter"`
	Wall    float64 `json:"wall"` // Wall is in seconds since the Unix epoch.
	Mono    float64 `json:"mono"` // Mono is the sender's monotonic clock in seconds.
	// Sum is a checksum of all processes of the sender, or 0 if this tick carries none. See verifyChecksum.
	Sum uint64 `json:"sum,omitempty"`
}

// ProcessInfo is the status that a node reports for one of its processes. All times are in seconds. Start, Stop
// and Now count from the Unix epoch, and the fields that end in Mono use the node's monotonic clock.
type ProcessInfo struct {
	Group   string        `json:"group"`
	Name    string        `json:"name"`
	Program string        `json:"program"`
	Index   int           `json:"index,omitempty"`
	State   process.State `json:"state"`
	PID     int           `json:"pid,omitempty"`

	Start     float64 `json:"start,omitempty"`
	Stop      float64 `json:"stop,omitempty"`
	Now       float64 `json:"now"` // Now is when the node produced this status.
	StartMono float64 `json:"start_mono,omitempty"`
	StopMono  float64 `json:"stop_mono,omitempty"`
	NowMono   float64 `json:"now_mono"`

	// Change is a logical clock that counts the state changes of the process across all nodes. Each node
	// continues from the highest value that it has seen, which orders the changes even if the wall clocks
	// differ. It is 0 if the node does not count changes.
	Change uint64 `json:"change,omitempty"`
	// Stamp is the clock of the latest Record that was known when the run of a managed process began. It is 0 if the
	// node does not know that. See outdatedruns.go.
	Stamp int64 `json:"stamp,omitempty"`

	Expected bool   `json:"expected,omitempty"`
	SpawnErr string `json:"spawnerr,omitempty"`
	// How describes how the process last exited, for example "exit status 3".
	How string `json:"how,omitempty"`
	// By names the user that caused the current state, including the client address.
	By        string `json:"by,omitempty"`
	ExtraArgs string `json:"extra_args,omitempty"`
	// ByCluster is true if the cluster started the process automatically, without a client's request.
	ByCluster  bool `json:"by_cluster,omitempty"`
	HasCrashed bool `json:"has_crashed,omitempty"`
	Disabled   bool `json:"disabled,omitempty"`

	// IsStoppedAfterFailure is as in process.Info.
	IsStoppedAfterFailure bool `json:"stopped_after_failure,omitempty"`

	// Restarts counts the automatic restarts since the last requested start.
	Restarts int `json:"restarts,omitempty"`
	// Repairs counts those Restarts that did not follow an expected exit.
	Repairs int `json:"repairs,omitempty"`
	// FlappingUntil is when the process stops counting as flapping, in Unix seconds. See process.Info.Flapping.
	FlappingUntil float64 `json:"flapping_until,omitempty"`

	// NextRun is the next scheduled start, in Unix seconds.
	NextRun float64 `json:"next_run,omitempty"`
	// Job is true if the process runs on a schedule.
	Job bool `json:"job,omitempty"`
	// IsRejoining is as in process.Ownership.
	IsRejoining bool `json:"is_rejoining,omitempty"`
	// Outcome is the latest outcome of a job.
	Outcome process.Outcome `json:"outcome,omitzero"`
	// DelayedRun is as in process.Info.
	DelayedRun int64 `json:"delayed_run,omitempty"`

	// Services lists the services that the process offers, in the format of process.JoinServices.
	Services string `json:"services,omitempty"`
	// ServiceIPs lists the IP addresses from the program's address option. It is set only together with
	// Services.
	ServiceIPs process.NameList `json:"service_ips,omitempty"`

	// Leased is true if an operating system process exists and its node applies partition_policy QUORUM to it.
	Leased bool `json:"leased,omitempty"`

	// Unhealthy says why a RUNNING process is unhealthy. It is empty for a healthy process.
	Unhealthy string `json:"unhealthy,omitempty"`
	// AddressLost is true if the process is unhealthy because it has lost an IP address, and not because a
	// health check failed.
	AddressLost bool `json:"address_lost,omitempty"`
	// IsUnready is true if the process is unhealthy only because it fails its ready_check.
	IsUnready bool         `json:"is_unready,omitempty"`
	Gate      process.Gate `json:"gate,omitzero"`

	// DependsOn has the names in the options depends_on and restart_with.
	DependsOn process.NameList `json:"depends_on,omitempty"`

	// Waiting describes what a STARTING process is waiting for.
	Waiting string `json:"waiting,omitempty"`
	// WaitsForOthers is true if a STARTING or STOPPING process is waiting for other processes, a lease or an
	// address. Such a wait can take any length of time.
	WaitsForOthers bool `json:"needy,omitempty"`
	// BlockedBy names a dependency of a STARTING process that will not become ready without intervention.
	BlockedBy string `json:"culprit,omitempty"`

	// The following fields are machine-readable forms of SpawnErr, Waiting and By.
	SpawnErrKind process.SpawnErrKind `json:"spawnerr_kind,omitempty"`
	WaitKind     process.WaitKind     `json:"wait_kind,omitempty"`
	Awaited      process.NameList     `json:"awaited,omitempty"`
	ByLogin      string               `json:"by_login,omitempty"`

	Origin Origin `json:"origin,omitempty"`

	RunPolicy RunPolicy `json:"run_policy,omitempty"`
	// LacksAutostart is true if RunPolicy is RunAlways although the program has autostart=false.
	LacksAutostart bool `json:"lacks_autostart,omitempty"`

	// IsReplica is true for a process of a program with replicas. Replica is zero otherwise.
	IsReplica bool          `json:"is_replica,omitempty"`
	Replica   ReplicaStatus `json:"replica,omitzero"`

	// Rollout identifies the roll-out with which the failures of the process began. It is sent only for a
	// process that is flapping or has failed.
	Rollout process.Rollout `json:"rollout,omitzero"`

	// WillRestart is true if the process is STOPPING, STOPPED or EXITED and its node will start it again.
	WillRestart bool `json:"returns,omitempty"`
	// WillRetry is true if the process is a FATAL replica that its node will start again after a delay.
	WillRetry bool `json:"will_retry,omitempty"`
	// FatalRetries is as in process.Info.
	FatalRetries int `json:"fatal_retries,omitempty"`
	// EndsWithNode is true if the process is STOPPING or STOPPED because its node is shutting down.
	EndsWithNode bool `json:"ends,omitempty"`
	// IsLeftover is true if the process is STOPPING because it has outlived a killed daemon; see leftovers.go.
	IsLeftover bool `json:"leftover,omitempty"`

	// StartTime is how many seconds a start may take. If it is 0, StartSecs applies.
	StartTime float64 `json:"start_time,omitempty"`
	// StopTime is how many seconds a stop may take. If it is 0, StopWaitSecs applies.
	StopTime float64 `json:"stop_time,omitempty"`

	StartSecs    int  `json:"startsecs"`
	StopWaitSecs int  `json:"stopwaitsecs"`
	HasStdout    bool `json:"stdout,omitempty"`
	HasStderr    bool `json:"stderr,omitempty"`
}

// Origin classifies what caused the current state of a process.
type Origin string

// The values of Origin.
const (
	OriginUser    Origin = "user"    // A client requested the change, on the node or through the cluster.
	OriginCluster Origin = "cluster" // A sequence or a strategy of the cluster ordered the change.
	OriginRollout Origin = "rollout" // A roll-out caused the change.
	OriginNode    Origin = "node"    // The configuration, an update or the process itself caused the change.
)

// Namespec returns the name of the process.
func (p *ProcessInfo) Namespec() process.Namespec {
	return process.Namespec{Group: p.Group, Process: p.Name}
}

// isRestarting reports whether the node is stopping the process in order to start it again.
func (p *ProcessInfo) isRestarting() bool {
	return p.WillRestart && (p.State == process.Stopping || p.State == process.Stopped)
}

// isDown reports whether the process is stopped and is not being restarted. It also returns true for a nil
// receiver, which means that the node does not have the process.
func (p *ProcessInfo) isDown() bool { return p == nil || (p.State.IsStopped() && !p.isRestarting()) }

// Uptime returns how many seconds the process had been up when the node produced this status.
func (p *ProcessInfo) Uptime() float64 {
	if p.State == process.Running || p.State == process.Stopping {
		return p.NowMono - p.StartMono
	}
	return 0
}

// startTime and stopTime return how long the node may take to start or stop the process.
func (p *ProcessInfo) startTime() time.Duration { return timeoutOrDefault(p.StartTime, p.StartSecs) }
func (p *ProcessInfo) stopTime() time.Duration  { return timeoutOrDefault(p.StopTime, p.StopWaitSecs) }

func timeoutOrDefault(own float64, supervisor int) time.Duration {
	if own > 0 {
		return time.Duration(own * float64(time.Second))
	}
	return process.Seconds(supervisor)
}

// crashed reports whether the process is FATAL or has exited unexpectedly.
func (p *ProcessInfo) crashed() bool {
	return p.State == process.Fatal || (p.State == process.Exited && !p.Expected)
}

// Forced overrides the displayed state of a process after a start or stop has failed, either because no node
// could run the process or because the expected event timed out. It applies until the real state changes.
type Forced struct {
	Namespec process.Namespec `json:"namespec"`
	// State is FATAL for a failed start and STOPPED for a failed stop. In a Delta, UNKNOWN removes the
	// override.
	State process.State `json:"state"`
	// Reason is the message that Supvisors would give.
	Reason string `json:"reason"`
	// Detail adds information that Supvisors' message lacks.
	Detail string `json:"detail,omitempty"`
	// Since is when the state was forced, in seconds since the Unix epoch.
	Since float64 `json:"since"`
}

// Explanation returns Reason and Detail as one message.
func (f *Forced) Explanation() string { return joinExplanation(f.Reason, f.Detail) }

func joinExplanation(reason, detail string) string { return strings.Trim(reason+"; "+detail, "; ") }

// SharedOptions holds the options that should be equal on all nodes. As in Supvisors, the handshake compares
// them.
type SharedOptions struct {
	AutoFence    bool   `json:"auto_fence"`
	Starting     string `json:"starting_strategy"`
	Conciliation string `json:"conciliation_strategy"`
	Failure      string `json:"supvisors_failure_strategy"`
}

// Report is the complete state that a node publishes about itself. A peer receives the full Report when it
// connects, and then deltas numbered from Seq+1. Epoch identifies one run of the node.
type Report struct {
	Identity Identity      `json:"identity"`
	Epoch    string        `json:"epoch"`
	Seq      uint64        `json:"seq"`
	Options  SharedOptions `json:"options"`
	// Core is the core_identifiers option. It is nil if the daemon has only been upgraded in place since a release
	// that did not hand the option over.
	Core      []string      `json:"core_identifiers"`
	Modes     Modes         `json:"modes"`
	Tick      Tick          `json:"tick"`
	Processes []ProcessInfo `json:"processes"`
	Forced    []Forced      `json:"forced,omitempty"`
	// Superseded lists the processes whose failure or stop on this node is outdated, because they have run on another
	// node since. Deltas do not update it.
	Superseded []process.Namespec `json:"superseded,omitempty"`
	// Locks lists the applications that hold an update lock on the node.
	Locks        []string     `json:"locks,omitempty"`
	Availability Availability `json:"standing,omitempty"`
	// Shutdown is nil unless the node is shutting down or restarting.
	Shutdown *NodeShutdown `json:"ending,omitempty"`
	// KeepUnmovable is true if the node, while draining, keeps the processes that no other node can run.
	KeepUnmovable bool   `json:"spares,omitempty"`
	Drain         *Drain `json:"drain,omitempty"`
	// Records is the desired state of the cluster, including the records that other nodes wrote.
	Records []Record `json:"records,omitempty"`
	// Assignments lists the nodes of the processes with @ or #, whichever node assigned them.
	Assignments []NodeAssignment `json:"assignments,omitempty"`
	// Replicas describes the replicated programs and the settings of the node.
	Replicas *ReplicaReport `json:"replicas,omitempty"`
}

// Drain describes how a user has drained a node. It is immutable.
type Drain struct {
	By      string   `json:"by,omitempty"`       // By names the user, including the client address.
	ByLogin string   `json:"by_login,omitempty"` // ByLogin is only the login name of the user.
	Held    []string `json:"held,omitempty"`     // Held lists the managed processes that were up before the drain.
	// IsForced is true if a replica moves even if its spare fails, or its page is bad on the new node.
	IsForced bool `json:"forced,omitempty"`
	// Attempt counts the drain requests since the start of the daemon.
	Attempt int `json:"attempt,omitempty"`
	// FailedSpares holds the failures of this attempt. It is set by the Core of the drained node.
	FailedSpares []FailedSpare `json:"failed_spares,omitempty"`
}

// Delta is one change of a Report. Exactly one field is set, except that Drain accompanies KeepUnmovable.
type Delta struct {
	ModesChange *ModesChange `json:"change,omitempty"`
	// Modes is sent once by a node that rejoins, as the base of its next ModesChange.
	Modes *Modes `json:"modes,omitempty"`

	Tick *Tick `json:"tick,omitempty"`
	// Process is the status of a process that was added, changed, enabled or disabled.
	Process *ProcessInfo      `json:"process,omitempty"`
	Removed *process.Namespec `json:"removed,omitempty"`
	Forced  *Forced           `json:"forced,omitempty"`
	Locks   *[]string         `json:"locks,omitempty"`

	Availability *Availability `json:"standing,omitempty"`

	Shutdown      *NodeShutdown `json:"ending,omitempty"`
	KeepUnmovable *bool         `json:"spares,omitempty"`
	Drain         *Drain        `json:"drain,omitempty"`

	// Records holds new records of the desired state.
	Records []Record `json:"records,omitempty"`
	// Assignments holds assignments that the peers may lack.
	Assignments []NodeAssignment `json:"assignments,omitempty"`
	// Replicas holds changes of replicated programs and of settings.
	Replicas *ReplicaReport `json:"replicas,omitempty"`

	release07Delta
}

// SeenInstance is the state of one instance as a node sees it.
type SeenInstance struct {
	Identifier string        `json:"identifier"`
	State      InstanceState `json:"state"`
}

// seconds converts a duration to the floating-point seconds that Supvisors' protocols use.
func seconds(d time.Duration) float64 { return d.Seconds() }
