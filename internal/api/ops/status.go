package ops

import (
	"github.com/supvisors/supvisors/internal/process"
)

// ProcessInfo is the result of supervisor.getProcessInfo. Times are in Unix seconds, and 0 means never.
type ProcessInfo struct {
	Name       string `xmlrpc:"name"`
	Group      string `xmlrpc:"group"`
	Start      int    `xmlrpc:"start"`
	Stop       int    `xmlrpc:"stop"`
	Now        int    `xmlrpc:"now"`
	State      int    `xmlrpc:"state"`
	StateName  string `xmlrpc:"statename"`
	SpawnErr   string `xmlrpc:"spawnerr"`
	ExitStatus int    `xmlrpc:"exitstatus"`
	// LogFile repeats StdoutLogFile for old clients of Supervisor.
	LogFile       string `xmlrpc:"logfile"`
	StdoutLogFile string `xmlrpc:"stdout_logfile"`
	StderrLogFile string `xmlrpc:"stderr_logfile"`
	PID           int    `xmlrpc:"pid"`
	Description   string `xmlrpc:"description"`
}

// Namespec returns the group and the name of the process.
func (i ProcessInfo) Namespec() process.Namespec {
	return process.Namespec{Group: i.Group, Process: i.Name}
}

// ProcessStatus describes one process in the result of ops.status. It extends ProcessInfo with resource usage
// and health.
type ProcessStatus struct {
	ProcessInfo
	Node string `xmlrpc:"node"`
	// CPU is the usage in percent of one processor.
	CPU float64 `xmlrpc:"cpu"`
	// Memory is in bytes. It is a float because XML-RPC integers end at 2 GB.
	Memory float64 `xmlrpc:"memory"`
	// Restarts counts the automatic restarts since the last requested start.
	Restarts int  `xmlrpc:"restarts"`
	Flapping bool `xmlrpc:"flapping"`
	// Problem describes the most serious problem of the process, or is "" if there is none.
	Problem string `xmlrpc:"problem"`
	// Protection lists the sandbox options that are in effect for the process.
	Protection []string `xmlrpc:"protection"`
	// Job is true if the process has a schedule.
	Job bool `xmlrpc:"job"`
}

// The values of [ProcessLocation.StepScope], as the rules spell them.
const (
	ClusterScope = "CLUSTER"
	HostScope    = "HOST"
)

// ProcessLocation says where a managed process runs. It is an element of the result of ops.locate.
type ProcessLocation struct {
	Group string `xmlrpc:"group"`
	Name  string `xmlrpc:"name"`
	// Node is the nickname of the node that produced this result.
	Node string `xmlrpc:"node"`
	// Running lists the nicknames of the nodes on which the process is running.
	Running []string `xmlrpc:"running"`
	// Last is the nickname of the reachable node that started the process most recently, or "".
	Last          string `xmlrpc:"last"`
	StartSequence int    `xmlrpc:"start_sequence"`
	// Doubt explains why the process may also be running on a node that is not in Running. It is "" if Running
	// is complete.
	Doubt string `xmlrpc:"doubt"`
	// IsSequenced is true if ops.run_sequence can order the starts and stops of the application at present.
	IsSequenced bool `xmlrpc:"sequenced,omitempty"`
	// NeedsPlacement is true if the process has no last node, and a restart must leave its node to the rules.
	NeedsPlacement bool `xmlrpc:"unplaced,omitempty"`
	// IsRuled is true if the rules currently apply when a user starts the process. It is false while the application
	// has a conflict, while the process is frozen, and without a Master.
	IsRuled bool `xmlrpc:"ruled,omitempty"`
	// Forbidden lists the nodes on which the rules forbid a start, or which lack the program. Only the nodes in the
	// fields Node and Last are checked.
	Forbidden []string `xmlrpc:"forbidden,omitempty"`
	// Unprepared lists the nodes on which a start has to go through the cluster, because of a step that is tied to the
	// host. It covers Node and the nodes that have run the process.
	Unprepared []string `xmlrpc:"unprepared,omitempty"`
	// StartsWithApplication is true if a start of the whole application includes the process. IsManualTask is true if
	// even a restart of the application leaves the process alone.
	StartsWithApplication bool `xmlrpc:"with_application,omitempty"`
	IsManualTask          bool `xmlrpc:"manual_task,omitempty"`
	// IsAtRest is true if the process is down although nothing is wrong with it or its application: it has finished,
	// or it waits for a user or for its schedule.
	IsAtRest bool `xmlrpc:"at_rest,omitempty"`
	// IsStep is true if the process is a wait_exit program in a start sequence.
	IsStep bool `xmlrpc:"step,omitempty"`
	// IsRequiredStep is true for a step that the rules call required.
	IsRequiredStep bool `xmlrpc:"required_step,omitempty"`
	// StepScope is the step_scope in the rules of the process, or "".
	StepScope string `xmlrpc:"step_scope,omitempty"`
	// IsJob is true if the process has a schedule.
	IsJob bool `xmlrpc:"job,omitempty"`
	// IsPending is true if the process is down, and the cluster starts it now or after a wait.
	IsPending bool `xmlrpc:"pending,omitempty"`
	// IsDesired is true if the process should run, and the cluster can record a user's stop at present.
	IsDesired bool `xmlrpc:"desired,omitempty"`
	// IsInterrupted is true if the process should run, but a restart is stopping it, or it has lost or lacks a node.
	IsInterrupted bool `xmlrpc:"interrupted,omitempty"`
	// IsStoppedByUser is true if a user has stopped the process or its application.
	IsStoppedByUser bool `xmlrpc:"stopped_by_user,omitempty"`
	// NoMajority explains why the responding node cannot get a lease for the process. It is set only for a required
	// process whose failure halts the start sequence.
	NoMajority string `xmlrpc:"no_majority,omitempty"`
}

// Namespec returns the full name of the process.
func (l ProcessLocation) Namespec() process.Namespec {
	return process.Namespec{Group: l.Group, Process: l.Name}
}

// ProcessResult is the outcome for one process of a call that acts on many. Status is a fault code, or 80 for
// success.
type ProcessResult struct {
	Name        string `xmlrpc:"name"`
	Group       string `xmlrpc:"group"`
	Status      int    `xmlrpc:"status"`
	Description string `xmlrpc:"description"`
}

// Namespec returns the full name of the process.
func (r ProcessResult) Namespec() process.Namespec {
	return process.Namespec{Group: r.Group, Process: r.Name}
}
