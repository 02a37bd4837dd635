package dashboard

import (
	"slices"

	records "github.com/supvisors/supvisors/internal/state/history"
)

// This file defines the JSON documents of the dashboard API. Times are seconds since the Unix epoch, and 0
// means never. Nodes are referenced by identifier. Lists are never null.

// Snapshot is the complete cluster state that the pages display.
type Snapshot struct {
	Now          float64        `json:"now"`
	Cluster      Cluster        `json:"cluster"`
	Nodes        []Node         `json:"nodes"`        // in supvisors_list order, then in order of discovery
	Applications []Application  `json:"applications"` // sorted by name
	Jobs         []Job          `json:"jobs"`         // oldest first
	Moments      []Moment       `json:"moments"`      // the latest timeline events, oldest first
	Problems     ProblemList    `json:"problems"`
	Health       HealthByApp    `json:"health"`
	Counts       CountByProgram `json:"counts"`
}

// Change holds the objects that changed since the previous snapshot or Change. Each object fully replaces its
// old version.
type Change struct {
	Now          float64        `json:"now"`
	Cluster      *Cluster       `json:"cluster,omitempty"`
	Nodes        []Node         `json:"nodes,omitempty"`
	Applications []Application  `json:"applications,omitempty"`
	Gone         []string       `json:"gone,omitempty"` // names of applications that are not configured any more
	Problems     *ProblemList   `json:"problems,omitempty"`
	Health       HealthByApp    `json:"health,omitzero"`
	Counts       CountByProgram `json:"counts,omitzero"`
}

// Cluster holds the cluster-wide state and settings.
type Cluster struct {
	Name      string `json:"name"`      // software_name
	Icon      string `json:"icon"`      // path of software_icon, "" for none
	Version   string `json:"version"`   // version of the responding daemon
	Clustered bool   `json:"clustered"` // false for a standalone supervisor
	Self      string `json:"self"`      // identifier of the responding node
	// State is the cluster state or, for a standalone supervisor, RUNNING, RESTARTING or SHUTDOWN.
	State  string `json:"state"`
	Master string `json:"master"` // empty if there is no Master
	Term   uint64 `json:"term"`
	// EffectiveState is the state that decides which requests the cluster accepts. It stays OPERATION during the
	// election and the distribution that follow the return of a node. It is empty for a standalone supervisor.
	EffectiveState string `json:"effective_state"`
	// NoMajority explains why processes with a QUORUM rule cannot run on this node. It is empty if there is a
	// majority or no such rule.
	NoMajority   string `json:"no_majority"`
	Starting     string `json:"starting_strategy"`
	Conciliation string `json:"conciliation_strategy"`
	Failure      string `json:"supvisors_failure_strategy"`
	HasRules     bool   `json:"has_rules"` // set if the node has a rules file, even an invalid one
	// Awaited lists the nodes that the responding node waits for. It is empty outside SYNCHRONIZATION.
	Awaited []string `json:"awaited"`
	// Loss is null if no node is lost, and for a user who may access only some programs.
	Loss *Loss `json:"loss"`
	// Disabled lists the programs that are disabled on a node. A replicated program has no process there.
	Disabled []DisabledProgram `json:"disabled"`
}

// DisabledProgram is a program that is disabled on a node.
type DisabledProgram struct {
	Name   string `json:"name"`   // namespec of the program
	Target string `json:"target"` // the target of the action enable
	Node   string `json:"node"`
}

// Loss is a [doctor.Loss] for the pages.
type Loss struct {
	Nodes  []string `json:"nodes"`
	Text   string   `json:"text"` // such as "node1 is lost; its 4 processes run elsewhere"
	IsSafe bool     `json:"safe"`
}

// Node is one instance of the cluster.
type Node struct {
	ID       string   `json:"id"`
	Nick     string   `json:"nick"`
	Host     string   `json:"host"`
	Port     int      `json:"port"`
	State    string   `json:"state"`    // RUNNING, FAILED, ISOLATED …
	Standing string   `json:"standing"` // SERVING, RESERVED, DRAINED …
	Since    float64  `json:"since"`    // when the responding node saw it enter State
	Tick     float64  `json:"tick"`     // the node's clock at its last heartbeat
	Load     int      `json:"load"`     // expected load in percent
	Starting bool     `json:"starting"` // set while the node has starts in progress
	Stopping bool     `json:"stopping"`
	Failure  bool     `json:"failure"` // set if a process exited unexpectedly on the node
	Locks    []string `json:"locks"`   // applications that hold an update lock on the node
	Core     bool     `json:"core"`
	Stereos  []string `json:"stereotypes"`
	// Held lists the processes that were running when the node went down. It is empty while the node is up.
	Held []string `json:"held"`
	Lost bool     `json:"lost"` // set if the node went down unexpectedly
	// Missed explains why the node is down, cannot vote in elections, or has a different configuration. It is
	// empty if there is no such problem.
	Missed  string `json:"missed"`
	Drained bool   `json:"drained"` // set if the cluster starts nothing on the node until it is undrained
	// Draining lists the processes that a drain of the node still waits for.
	Draining []string `json:"draining"`
	// Planned describes a drain or shutdown that a user requested, such as "drained by alice". It is empty
	// otherwise.
	Planned string `json:"planned"`
	Machine string `json:"machine"` // equal for nodes on the same host, whose loads add up
	// Version and Commit name the release of the node's daemon. They are empty if that is unknown.
	Version string `json:"version"`
	Commit  string `json:"commit"`
}

// Application is a group of processes together with its rules.
type Application struct {
	Name     string  `json:"name"`
	Managed  bool    `json:"managed"` // set if the rules file covers the application
	State    string  `json:"state"`
	Since    float64 `json:"since"`
	Major    bool    `json:"major"`
	Minor    bool    `json:"minor"`
	Formula  string  `json:"formula"`  // the operational_status formula, if any
	Verdict  string  `json:"verdict"`  // a sentence that explains the operational status
	Strategy string  `json:"strategy"` // starting_strategy
	Spread   string  `json:"spread"`   // distribution
	Start    int     `json:"start"`    // start_sequence
	Stop     int     `json:"stop"`     // stop_sequence
	// OnFailure is the starting_failure_strategy, OnCrash the running_failure_strategy.
	OnFailure string    `json:"starting_failure_strategy"`
	OnCrash   string    `json:"running_failure_strategy"`
	Processes []Process `json:"processes"` // sorted by name
	Partial   bool      `json:"partial"`   // set if the user may access only some of the processes
	// CanStart is false if a start of the application has nothing to do.
	CanStart bool `json:"can_start"`
}

// Process is one process of the cluster.
type Process struct {
	Name     string   `json:"name"`     // "group:process", or just the name if both are equal
	Process  string   `json:"process"`  // the name without the group
	Program  string   `json:"program"`  // the name of the program's section
	State    string   `json:"state"`    // the state to display
	Real     string   `json:"real"`     // the state that the nodes report
	Why      string   `json:"why"`      // describes a failure or wait; excludes pid and uptime
	Where    string   `json:"where"`    // the node where it runs or last ran, if any
	On       []string `json:"on"`       // the nodes where it runs; more than one is a conflict
	Conflict bool     `json:"conflict"` // set if a managed process runs more than once
	Replica  bool     `json:"replica"`  // set for a replica, which the Master places without rules
	Crashed  bool     `json:"crashed"`  // set from an unexpected exit until a user stops or starts it
	Starts   int      `json:"starts"`   // number of successful starts that this node observed
	Args     string   `json:"extra_args"`
	Load     int      `json:"load"` // expected_loading in percent
	Start    int      `json:"start"`
	Stop     int      `json:"stop"`
	Required bool     `json:"required"`
	WaitExit bool     `json:"wait_exit"`
	Allowed  []string `json:"allowed"` // nodes that the rules allow; "*" means all
	// OnFailure is the starting_failure_strategy, OnCrash the running_failure_strategy.
	OnFailure string `json:"starting_failure_strategy"`
	OnCrash   string `json:"running_failure_strategy"`
	At        []Copy `json:"at"`        // one entry per node that has the process configured
	Awaited   bool   `json:"awaited"`   // set if the process should be RUNNING and is not
	Pending   bool   `json:"pending"`   // set if the process is down, and a stop would withdraw its start
	Exclusive bool   `json:"exclusive"` // set if the process needs a lease to run
	// Target is the name with which the program is enabled and disabled.
	Target string `json:"target"`
	// Scheduled is set for a job, but not for a server with scheduled restarts. Paused is set if the job's schedule is
	// active on no node.
	Scheduled bool `json:"scheduled"`
	Paused    bool `json:"paused"`
}

// Copy is the state of a process on one node.
type Copy struct {
	Node      string  `json:"node"`
	State     string  `json:"state"`
	PID       int     `json:"pid"`
	Started   float64 `json:"started"`
	Stopped   float64 `json:"stopped"`
	Expected  bool    `json:"expected"` // set if the last exit was expected
	Error     string  `json:"error"`    // why the process could not be started
	How       string  `json:"how"`      // how the process last exited, such as "exit status 3"
	Disabled  bool    `json:"disabled"`
	Unhealthy string  `json:"unhealthy"`      // why the running process is unhealthy, if it is
	Restarts  int     `json:"restarts"`       // automatic restarts since the last requested start
	Flapping  float64 `json:"flapping_until"` // when the flapping status expires; 0 if not flapping
	NextRun   float64 `json:"next_run"`       // next scheduled run; 0 if there is none
	Job       bool    `json:"job"`            // set if the process has a schedule
	Paused    bool    `json:"paused"`         // set if that schedule is paused on this node
	Stdout    bool    `json:"stdout"`         // set if the process has a stdout log
	Stderr    bool    `json:"stderr"`
}

// displayState returns the state to display. FLAPPING and UNHEALTHY take precedence over the process state.
func (p *Process) displayState(now float64) string {
	for _, c := range p.At {
		switch {
		case c.Node != p.Where && !slices.Contains(p.On, c.Node):
		case c.Flapping > now:
			return "FLAPPING"
		case c.Unhealthy != "":
			return "UNHEALTHY"
		}
	}
	return p.State
}

// Moment is one event on the timeline.
type Moment struct {
	ID   uint64  `json:"id"`
	Time float64 `json:"time"`
	// Kind is the subject of the event: cluster, node, application, process, job, conflict or configuration.
	Kind    string `json:"kind"`
	Level   string `json:"level"`   // info, good, warn or bad
	Text    string `json:"text"`    // a sentence that starts with the affected object
	Node    string `json:"node"`    // Node, App and Process are empty if they do not apply
	App     string `json:"app"`     // name of an application
	Process string `json:"process"` // namespec
	User    string `json:"user"`    // the requesting user and the client address
	// Asked is the action name if this event records the request of a job.
	Asked string `json:"asked,omitempty"`

	login      string     // the login name contained in User
	transition transition // the change that Entry.repeats compares
	recorded   bool       // set if the node's persistent history has the same event

	loss *records.NodeLoss // see Entry.Loss
}

// JobRequest is a user's request to run an action.
type JobRequest struct {
	// Action names the operation. The valid values depend on the object:
	//
	//    - process: start, stop, restart, signal, clear (its logs)
	//    - scheduled job: run, pause, resume
	//    - application: start_application, stop_application, restart_application
	//    - group on a node: start_group, stop_group, restart_group
	//    - node: start_all, stop_all, restart_node, shutdown_node, drain, undrain,
	//      update (reread, then add, remove and restart groups)
	//    - program: enable, disable
	//    - conflict: conciliate, keep, stop_copy
	//    - cluster: restart_sequence, restart_cluster, shutdown_cluster, end_sync
	Action string `json:"action"`
	// Target is a namespec or the name of an application, group or program. It is empty for node and cluster
	// actions.
	Target string `json:"target"`
	// Node is the node to act on. If it is empty, the rules choose the node.
	Node     string `json:"node"`
	Strategy string `json:"strategy"` // starting or conciliation strategy; defaults to the rules
	Args     string `json:"args"`     // extra arguments of a start
	Signal   string `json:"signal"`
}

// Job is a requested action together with its progress and result.
type Job struct {
	ID uint64 `json:"id"`
	JobRequest
	User  string  `json:"user"` // the requesting user and the client address
	Began float64 `json:"began"`
	Ended float64 `json:"ended"` // 0 while the job is running
	// State is running, done or failed.
	State string `json:"state"`
	// Text describes the result or, while the job is running, the request.
	Text string `json:"text"`
	// Tail holds the last lines of output of a process that failed to start.
	Tail string `json:"tail"`
	// Cancel names the action that cancels the job: undrain for its node, or stop for the processes that it is starting.
	// It is empty if the job cannot be cancelled.
	Cancel string `json:"cancel"`
}

// Sequence records the progress of one start or stop of an application.
type Sequence struct {
	App   string  `json:"app"`
	Kind  string  `json:"kind"` // start or stop
	Began float64 `json:"began"`
	Ended float64 `json:"ended"` // 0 while the sequence is in progress
	Steps []Step  `json:"steps"` // ordered by start time
}

// Step is one process in a Sequence.
type Step struct {
	Process string  `json:"process"`
	Number  int     `json:"number"` // position in the start or stop sequence; 0 for none
	Node    string  `json:"node"`
	Began   float64 `json:"began"` // 0 while the step is waiting
	Ended   float64 `json:"ended"` // when the process reached its final state
	State   string  `json:"state"`
	Text    string  `json:"text"` // the reason if the step failed
	Retries int     `json:"retries"`
}

// Stats is one statistics sample of a node.
type Stats struct {
	Node   string    `json:"node"`
	Time   float64   `json:"time"`
	CPU    []float64 `json:"cpu"` // percent: the average, then each core
	Memory float64   `json:"memory"`
	// Processes maps a namespec to its CPU and memory usage in percent. The CPU scale depends on
	// stats_irix_mode.
	Processes map[string][2]Cell `json:"processes"`
	Network   map[string][2]Cell `json:"network"` // received and sent, Kibit/s
	Disk      map[string][2]Cell `json:"disk"`    // read and written, Kibit/s
	Usage     map[string]Cell    `json:"usage"`   // used disk space in percent, by mount point
}

// Cell is one number of the statistics.
type Cell = float64

// Plan is the predicted outcome of a start.
type Plan struct {
	Steps []PlanStep `json:"steps"`
}

// PlanStep is one process of a Plan.
type PlanStep struct {
	Process string     `json:"process"`
	Number  int        `json:"number"`
	State   string     `json:"state"` // RUNNING, EXITED or FATAL
	Node    string     `json:"node"`  // empty if no node can run the process
	Reason  string     `json:"reason"`
	Scores  []PlanNode `json:"scores"` // each node, in the order of the rules
}

// PlanNode explains whether a node is a candidate for a start.
type PlanNode struct {
	Node   string `json:"node"`
	Load   int    `json:"load"`   // the node's load before this start
	Reason string `json:"reason"` // why the node is not eligible; empty if it is
}

// Preview is what a conciliation strategy would do to a conflict.
type Preview struct {
	Process  string   `json:"process"`
	Strategy string   `json:"strategy"`
	Stops    []string `json:"stops"` // nodes on which the process is stopped
	Keeps    []string `json:"keeps"`
	Then     string   `json:"then"` // describes the follow-up action, if any
}
