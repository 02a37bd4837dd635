package cluster

import (
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
	"github.com/supvisors/supvisors/rules"
)

// Event is an input to [Core.Step]. The implementations are in this file and in
// replica_protocol.go.
type Event interface{ event() }

// LocalTick is the heartbeat of the local node, which occurs every 5 seconds.
type LocalTick struct{ Tick Tick }

// Timer signals that the time returned by [Core.Deadline] has been reached.
type Timer struct{}

// PeerJoined reports that gossip sees a node. Run is the epoch of that node, or "" if gossip does not know it.
type PeerJoined struct {
	Identity Identity
	Run      string
	Version  string
}

// PeerLeft reports that gossip has lost a node. Ended is true if the node announced its exit.
type PeerLeft struct {
	Identifier, Reason string
	Ended              bool
}

// PeerUnresponsive reports why the Report of a peer cannot be fetched although gossip sees the peer. RejectsUs
// is true if the peer does not know the local node, or follows another run of it. ReceivesUs is true if the peer does
// receive the updates of the local node.
type PeerUnresponsive struct {
	Identifier, Reason    string
	RejectsUs, ReceivesUs bool
}

// PeerSuspected reports that a peer has been silent for a few seconds, or that it responds again.
type PeerSuspected struct {
	Identifier  string
	IsSuspected bool
}

// PeerLinkCut reports that the local node cannot connect to a silent peer that still responds to other nodes.
type PeerLinkCut struct{ Identifier string }

// NameTaken reports that another node uses the name of the local node. Here is the local address, and There is
// the address of the other node. There is empty when the name is free again.
type NameTaken struct {
	Here, There string
	// IsConfirmed is true if the other node has responded, and is not only known from gossip.
	IsConfirmed bool
}

// PeerReport delivers the full Report of a peer, when its update stream starts or could not be resumed.
type PeerReport struct{ Report Report }

// PeerDelta delivers one change of a peer's Report. Seq is the sequence number of the change.
type PeerDelta struct {
	Identifier string
	Epoch      string
	Seq        uint64
	Delta      Delta
}

// LocalProcess reports that a local process was added, changed, enabled or disabled.
type LocalProcess struct{ Info ProcessInfo }

// LocalProcesses delivers a snapshot of all local processes from the process manager. First is true for the
// snapshot at startup, in which differences from Config.Processes are expected and are not logged as errors.
type LocalProcesses struct {
	Processes []ProcessInfo
	First     bool
}

// LocalLocks lists the applications that hold an update lock on the local node.
type LocalLocks struct{ Applications []string }

// LocalAvailability sets the availability of the local node, which is Serving initially. A change to Withdrawn
// or Gone is the last update that the peers receive.
type LocalAvailability struct{ Availability Availability }

// LocalShutdown reports that the local node is shutting down. The node starts no more processes, and leaves the
// cluster when its last process has stopped.
type LocalShutdown struct{ Shutdown NodeShutdown }

// LocalKeepUnmovable sets whether the local node, while Draining, keeps the processes that no other node can
// run. Otherwise those processes are stopped, because the node is about to leave.
type LocalKeepUnmovable struct {
	On    bool
	Drain *Drain // Drain is nil if On is false.
}

// LocalStereotypes gives the local node stereotypes (labels that rules can select) in addition to the
// configured ones. Peers learn them only from a full Report, so this event must come before the node joins.
type LocalStereotypes struct{ Extra []string }

// LocalRules replaces the rules from Config. Rules is nil if there are no rules files.
type LocalRules struct{ Rules *rules.Set }

// LocalRevoked delivers the complete list of revoked nodes. They stay ISOLATED until a later list omits them.
type LocalRevoked struct{ Nodes []Identity }

// LocalRefused reports why the cluster has rejected the local node, which has withdrawn as a result.
type LocalRefused struct{ Reason string }

// LocalDistrust sets whether any host could pose as a peer of this node. If so, the node does not follow a Master that
// restarts or shuts down the cluster.
type LocalDistrust struct{ On bool }

// LocalRollouts describes what the running roll-outs affect.
type LocalRollouts struct {
	// Scope lists the processes that the roll-outs may stop and replace, in the format of StartMissing.Scope. While these
	// processes are down, View.Missing reports them as being repaired.
	Scope []string
	// Participants maps an application to the nicks of the nodes that get its new version. Placement prefers these
	// nodes. An application has no entry if it has no running roll-out, or is rolling back.
	Participants map[string][]string
}

// LocalVoters lists the nicks of the nodes whose majority grants leases.
type LocalVoters struct{ Nicks []string }

// LocalRemoved reports that a process was removed from the local configuration.
type LocalRemoved struct{ Namespec process.Namespec }

// ClientRequest delivers a request from a client. The Core emits exactly one Reply with the same ID, either
// immediately or when the job for the request ends.
type ClientRequest struct {
	ID      uint64
	Request Request
	By      caller.Caller
}

// Cancel reports that the client of a request has disconnected. The job continues, but no Reply is emitted.
type Cancel struct{ ID uint64 }

// OrderFailed reports that an order could not be delivered or was rejected.
type OrderFailed struct {
	Order  Order
	Reason string
	// Lost is true if the peer was unreachable, and false if the peer rejected the order.
	Lost bool
	// AlreadyStarted is true if the peer rejected a start because the process is already up on that peer.
	AlreadyStarted bool
	// NotRunning is true if the peer rejected a stop because the process does not run on that peer.
	NotRunning bool
	// Overtaken is true if the peer rejected a start because it knows of a user's later stop.
	Overtaken bool
}

// OrderReceived delivers an order that is addressed to the local node. The Core responds with an Execute
// effect, or with a Refuse effect if the order is stale or not allowed.
type OrderReceived struct {
	ID    uint64
	Order Order
}

func (LocalTick) event()          {}
func (Timer) event()              {}
func (PeerJoined) event()         {}
func (PeerLeft) event()           {}
func (PeerSuspected) event()      {}
func (PeerLinkCut) event()        {}
func (PeerUnresponsive) event()   {}
func (NameTaken) event()          {}
func (PeerReport) event()         {}
func (PeerDelta) event()          {}
func (LocalProcess) event()       {}
func (LocalProcesses) event()     {}
func (LocalRemoved) event()       {}
func (LocalLocks) event()         {}
func (LocalAvailability) event()  {}
func (LocalShutdown) event()      {}
func (LocalKeepUnmovable) event() {}
func (LocalStereotypes) event()   {}
func (LocalRules) event()         {}
func (LocalRevoked) event()       {}
func (LocalRefused) event()       {}
func (LocalDistrust) event()      {}
func (LocalRollouts) event()      {}
func (LocalVoters) event()        {}
func (ClientRequest) event()      {}
func (Cancel) event()             {}
func (OrderFailed) event()        {}
func (OrderReceived) event()      {}

// Effect is an action that the caller of [Core.Step] must carry out. The implementations are in this file and in
// replica_protocol.go.
type Effect interface{ effect() }

// Share publishes a change of the local Report to the peers. Seq is the sequence number of the change.
type Share struct {
	Seq   uint64
	Delta Delta
}

// Resync requests the full Report of a peer, for example because a delta is missing.
type Resync struct{ Identifier string }

// CancelRequests ends the open requests to a peer that has fallen silent although gossip still sees it, as behind a cut
// link.
type CancelRequests struct{ Identifier string }

// Send delivers an order to a node, which may be the local node. The outcome appears in that node's Report. The
// caller reports back only a failed delivery or a rejection, with an OrderFailed event.
type Send struct{ Order Order }

// Execute carries out a received order on the local node and acknowledges it to the sender.
type Execute struct {
	ID    uint64
	Order Order
}

// Refuse rejects a received order with an error message.
type Refuse struct {
	ID     uint64
	Reason string
	// Overtaken is the value for OrderFailed.Overtaken.
	Overtaken bool
}

// Reply is the response to the client request with the same ID. Err is nil or a *RequestError.
type Reply struct {
	ID     uint64
	Result any
	Err    error
}

// Forget reports that a node is permanently gone, so the caller can stop trying to reach it.
type Forget struct{ Identifier string }

// SaveTerm writes the election term to disk. The write must finish before the following effects are carried
// out.
type SaveTerm struct{ Term uint64 }

// SaveFrozen replaces the Frozen records on disk. The next run of the node passes them in Config.Frozen.
type SaveFrozen struct{ Frozen []Frozen }

// DisableAutorestart turns off the local autorestart of a process. When the process crashes, the cluster reacts
// instead: it applies the process's running_failure_strategy, which acts on the whole application.
type DisableAutorestart struct{ Namespec process.Namespec }

// EnableAutorestart reverts DisableAutorestart when the node leaves the cluster and runs standalone.
type EnableAutorestart struct{ Namespec process.Namespec }

// UseArgs sets the extra arguments for future local starts of a process. As in Supvisors, the arguments that
// were last used on any node apply on all nodes.
type UseArgs struct {
	Namespec process.Namespec
	Args     string
}

// End restarts or shuts down the local node.
type End struct{ Restart bool }

// Log is a line for the activity log of Supvisors.
type Log struct {
	Level   Level
	Message string
}

// Level is the severity of a Log line.
type Level int

// The levels, named as Supervisor names them.
const (
	Debug Level = iota
	Info
	Warn
	Error
	Critical
)

func (Share) effect()              {}
func (CancelRequests) effect()     {}
func (Resync) effect()             {}
func (Forget) effect()             {}
func (Send) effect()               {}
func (Execute) effect()            {}
func (Refuse) effect()             {}
func (Reply) effect()              {}
func (SaveTerm) effect()           {}
func (SaveFrozen) effect()         {}
func (DisableAutorestart) effect() {}
func (EnableAutorestart) effect()  {}
func (UseArgs) effect()            {}
func (End) effect()                {}
func (Log) effect()                {}

// Action is the operation that an Order requests.
type Action int

// The values of Action. The numbers are part of the protocol between nodes.
const (
	StartProcess    Action = 0
	StopProcess     Action = 1
	RestartCluster  Action = 2 // The Master must restart all nodes.
	ShutdownCluster Action = 3 // The Master must shut down all nodes.
	ForgetLost      Action = 4 // The receiver must forget the lost node named in ExtraArgs.
	ReadRules       Action = 5 // The receiver must reload its rules files; package node does that.
	AddReplica      Action = 6 // The receiver must create the replica in Order.Assignment without starting it.
	StartReplica    Action = 7 // The receiver must start a replica, or begin its schedule.
	StopReplica     Action = 8 // The receiver must stop a replica and its schedule.
	RemoveReplica   Action = 9 // The receiver must stop a replica and then delete it.
)

var actionNames = []string{
	"start_process", "stop_process", "restart", "shutdown", "forget", "read_rules",
	"add_replica", "start_replica", "stop_replica", "remove_replica",
}

// Starts reports whether the action starts a process, which may be a replica.
func (a Action) Starts() bool { return a == StartProcess || a == StartReplica }

// Stops reports whether the action stops a process, which may be a replica.
func (a Action) Stops() bool { return a == StopProcess || a == StopReplica || a == RemoveReplica }

// String returns the name of the action.
func (a Action) String() string { return enumName(actionNames, int(a)) }

// Order is a message that asks a node to perform an action, such as starting a process. Term is the election
// term of the sender. A node that knows of a later election rejects the order, so that a former Master cannot
// act on outdated information after being suspended.
type Order struct {
	From      string           `json:"from"`
	To        string           `json:"to"`
	Term      uint64           `json:"term"`
	Action    Action           `json:"action"`
	Namespec  process.Namespec `json:"namespec"`
	ExtraArgs string           `json:"extra_args,omitempty"`
	// Until is when the order expires, in seconds of the sender's monotonic clock (see Tick.Mono). The receiver
	// must not carry out an expired order. Zero means that the order never expires.
	Until float64 `json:"until,omitempty"`
	// Epoch is the run of the receiver for which a StartProcess is meant, or "". A later run refuses the order, because
	// the sender starts the process elsewhere once it notices the restart.
	Epoch string `json:"epoch,omitempty"`
	// Again marks a stop as the first half of a restart. The receiver remembers the pending start in case the
	// sender is lost.
	Again bool `json:"again,omitempty"`
	// Moved is true if the process to start was up on a node that is still lost.
	Moved bool `json:"moved,omitempty"`
	// Cause says why the order was sent, and Strategy says how the node was chosen for a start. The receiver
	// uses them for its history.
	Cause    Cause                  `json:"cause"`
	Strategy rules.StartingStrategy `json:"strategy"`
	// Assignment is set only for the action AddReplica.
	Assignment *Assignment `json:"assignment,omitempty"`
	// Succession is set if a restart or a move stops a replica with a domain.
	Succession Succession `json:"succession,omitempty"`
	// Stamp is set for a StartProcess. It is the clock of the latest Record for the process that the sender knows.
	Stamp int64 `json:"stamp,omitempty"`
	// Stop is the record of the user's stop that the order carries out. The order may arrive before the sender's
	// records, and the end of the process must neither count as another stop, nor let a withdrawn sequence continue.
	Stop *Record `json:"stop,omitempty"`
	// Dependents lists the runs that depend on the process to stop, and whose own stops are due. See dependents.go.
	// It is a pointer, which is nil for an empty list, so that orders stay comparable.
	Dependents *[]dependency.Run `json:"dependents,omitempty"`
}

// DueDependents returns the list in Dependents.
func (o Order) DueDependents() []dependency.Run {
	if o.Dependents == nil {
		return nil
	}
	return *o.Dependents
}

// Cause describes why a process is started or stopped, and which client requested that.
type Cause struct {
	Kind CauseKind     `json:"why"`
	By   caller.Caller `json:"by,omitzero"` // By is set only if a client made the request.
}

// String returns the reason, with the caller if there is one.
func (c Cause) String() string {
	if by := c.By.String(); by != "" {
		return c.Kind.String() + " of " + by
	}
	return c.Kind.String()
}

// CauseKind classifies a Cause.
type CauseKind int

// The values of CauseKind. The numbers are part of the protocol between nodes.
const (
	// ByRequest means that a client requested the action.
	ByRequest CauseKind = 0
	// BySequence means the automatic start in DISTRIBUTION, or the stop sequence of a cluster shutdown.
	BySequence CauseKind = 1
	// ByFailure means a starting or running failure strategy, or the repair after the loss of a node.
	ByFailure CauseKind = 2
	// ByConflict means the resolution of a conflict between copies of a process.
	ByConflict CauseKind = 3
	// ByDrain means that the process moves because its node is being drained.
	ByDrain CauseKind = 4
	// ByRollout means a roll-out's StartMissing request.
	ByRollout CauseKind = 5
	// ByScale means that the Master gives a program the number of replicas that it should have.
	ByScale CauseKind = 6
)

var causeKindNames = []string{"request", "sequence", "failure", "conciliation", "drain", "roll-out", "scaling"}

// String returns the name of the kind.
func (w CauseKind) String() string { return enumName(causeKindNames, int(w)) }

// ParseCauseKind returns the CauseKind with the given name.
func ParseCauseKind(name string) (CauseKind, error) {
	return parseEnum[CauseKind]("cause", causeKindNames, name)
}

// Request is an operation that a client can submit in a ClientRequest. Only this package implements it.
type Request interface{ request() }

// These requests are named after Supvisors' XML-RPC methods. If Wait is true, the Reply is delayed until the
// job has finished.
type (
	// StartApplication starts a managed application.
	StartApplication struct {
		Strategy rules.StartingStrategy
		Name     string
		Wait     bool
		// SkipsReplicas leaves the replicas of the application as they are, for a start that no user has asked for.
		SkipsReplicas bool
	}
	// StopApplication stops a managed application.
	StopApplication struct {
		Name string
		Wait bool
	}
	// RestartApplication stops, then starts a managed application.
	RestartApplication struct {
		Strategy rules.StartingStrategy
		Name     string
		Wait     bool
	}
	// StartProcesses starts a process or a whole group.
	StartProcesses struct {
		// SkipsTasks makes the name of a whole group select no manual task.
		SkipsTasks bool
		Strategy   rules.StartingStrategy
		Namespec   string
		ExtraArgs  string
		Wait       bool
	}
	// StartAny starts the first stopped process that Match accepts and that some node can run. Regex is used
	// only in the error message.
	StartAny struct {
		Strategy  rules.StartingStrategy
		Regex     string
		Match     func(namespec string) bool
		ExtraArgs string
		Wait      bool
	}
	// StopProcesses stops a process or a whole group on every node where it runs.
	StopProcesses struct {
		Namespec string
		Wait     bool
	}
	// RestartProcesses stops, then starts a process or a whole group.
	RestartProcesses struct {
		Strategy  rules.StartingStrategy
		Namespec  string
		ExtraArgs string
		Wait      bool
	}
	// TestStartApplication predicts on which nodes StartApplication would start the processes. The result is a
	// []Prediction.
	TestStartApplication struct {
		Strategy rules.StartingStrategy
		Name     string
	}
	// TestStartProcess predicts on which nodes StartProcesses would start the processes. The result is a
	// []Prediction.
	TestStartProcess struct {
		// SkipsTasks makes the name of a whole app select no manual task.
		SkipsTasks bool
		Strategy   rules.StartingStrategy
		Namespec   string
	}
	// WhatIf predicts the start of an application or of single processes, assuming that they are stopped and
	// that the nodes in Down are down. The result is a []PredictedStart. The request changes nothing and is
	// allowed in every state.
	WhatIf struct {
		Strategy    rules.StartingStrategy
		Application string   // Application is empty if Processes is set.
		Processes   []string // Processes holds names of the form "group:process".
		Down        []string
	}
	// Conciliate applies a conciliation strategy to the conflicts.
	Conciliate struct{ Strategy rules.ConciliationStrategy }
	// RestartSequence repeats the automatic start of applications that the state DISTRIBUTION performs.
	RestartSequence struct{ Wait bool }
	// EndSync ends the state SYNCHRONIZATION. If Master is not empty, that node becomes the Master.
	EndSync struct{ Master string }
	// Restart stops all applications in sequence and then restarts all nodes.
	Restart struct{}
	// Shutdown stops all applications in sequence and then shuts down all nodes.
	Shutdown struct{}
)

func (StartApplication) request()     {}
func (StopApplication) request()      {}
func (RestartApplication) request()   {}
func (StartProcesses) request()       {}
func (StartAny) request()             {}
func (StopProcesses) request()        {}
func (RestartProcesses) request()     {}
func (TestStartApplication) request() {}
func (TestStartProcess) request()     {}
func (WhatIf) request()               {}
func (Conciliate) request()           {}
func (RestartSequence) request()      {}
func (EndSync) request()              {}
func (Restart) request()              {}
func (Shutdown) request()             {}

// Prediction is the predicted outcome for one process in the reply to TestStartApplication or TestStartProcess.
type Prediction struct {
	Namespec    process.Namespec
	State       process.State
	Reason      string
	Identifiers []string
}

// PredictedStart is the outcome of a WhatIf request for one process. The reply lists them in start order.
type PredictedStart struct {
	Namespec process.Namespec
	Number   int           // Number is the start_sequence of the process.
	State    process.State // State is RUNNING, EXITED or FATAL.
	Node     string        // Node is the chosen node, or "" if no node can run the process.
	Reason   string        // Reason explains the state FATAL.
	Choices  []NodeChoice  // Choices has one entry for each node of the cluster.
}

// NodeChoice describes how one node was rated as a candidate for a start.
type NodeChoice struct {
	Node   string
	Load   int    // Load is the load of the node before the start, in percent.
	Reason string // Reason says why the node was rejected. It is empty if the node is suitable.
}

// Reason classifies why a request failed. The API layers convert it into a fault code.
type Reason int

// The values of Reason.
const (
	BadState Reason = iota
	BadName
	NotManaged
	AlreadyStarted
	NotRunning
	StillRunning
	AbnormalTermination
	Failed
	NotApplicable
	BadParameters
)

var reasonNames = []string{"BAD_SUPVISORS_STATE", "BAD_NAME", "NOT_MANAGED", "ALREADY_STARTED", "NOT_RUNNING",
	"STILL_RUNNING",
	"ABNORMAL_TERMINATION", "FAILED", "NOT_APPLICABLE", "INCORRECT_PARAMETERS"}

// String returns the name of the fault in Supervisor or Supvisors.
func (r Reason) String() string { return enumName(reasonNames, int(r)) }

// RequestError is the error for a request that was rejected or has failed.
type RequestError struct {
	Reason Reason
	Text   string // Text is the message that Supvisors puts after the name of the fault.
}

// Error returns the text.
func (e *RequestError) Error() string { return e.Text }
