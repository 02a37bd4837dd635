package ops

// PlanStep describes the change that a configuration update would make to one process.
type PlanStep struct {
	Node string `json:"Node" xmlrpc:"node"`
	// Name is the name of a process, or the name of another configuration section in brackets.
	Name string `json:"Name" xmlrpc:"name"`
	// Action is add, change, restart or remove. It is reload for a section of the daemon, whose options apply
	// after a restart of the daemon.
	Action string `json:"Action" xmlrpc:"action"`
	// Running is true if the process is running, so that the update would stop it.
	Running bool `json:"Running" xmlrpc:"running"`
	// Options lists the names of the options whose values change.
	Options []string `json:"Options" xmlrpc:"options"`
	// StaysStopped is true if the process is stopped and the roll-out will not start it. Only ops.plan_set sets
	// it.
	StaysStopped bool `json:"stays_stopped,omitempty" xmlrpc:"stays_stopped,omitempty"`
	// Values lists changes such as "startsecs: 1 -> 5", with secrets masked. Only ops.plan_set sets it.
	Values []string `json:"values,omitempty" xmlrpc:"values,omitempty"`
	// Problem says why the daemon has not applied a section that it has already read. Only ops.plan sets it.
	Problem string `json:"-" xmlrpc:"problem,omitempty"`
}

// NodePlan describes the changes that applying a configuration set would make on one node.
type NodePlan struct {
	Node  string     `xmlrpc:"node"`
	Steps []PlanStep `xmlrpc:"steps"`
}

// SetPlan describes the changes that applying a configuration set would make.
type SetPlan struct {
	ID    string `xmlrpc:"id"`
	Epoch int    `xmlrpc:"-"`
	Sum   string `xmlrpc:"sum"`
	// New is true if at least one node does not have these files yet.
	New bool `xmlrpc:"new"`
	// Ends is set if the request is a rollback that would abort a roll-out in progress, and describes that
	// roll-out. The other fields of the SetPlan are then empty.
	Ends  string     `xmlrpc:"ends"`
	Nodes []NodePlan `xmlrpc:"nodes"`
	// Rules has one line for each application whose rules change.
	Rules    []string `xmlrpc:"rules"`
	Errors   []string `xmlrpc:"errors"`
	Warnings []string `xmlrpc:"warnings"`
	// Replicas has one line for each program whose count of replicas changes.
	Replicas []string `xmlrpc:"replicas,omitempty"`
	// Migrations has one line for each prepare_once command that the roll-out would run, in their order.
	Migrations []string `xmlrpc:"migrations,omitempty"`
	// Overrides has one line for each scale, stop or pause by a user that the roll-out would leave in force.
	Overrides []string `xmlrpc:"overrides,omitempty"`
	// StayStopped names the programs that are stopped everywhere, and stay so although the set changes their kind.
	StayStopped []string `xmlrpc:"stay_stopped,omitempty"`
	// Seconds estimates the duration of the roll-out, without the starts and stops.
	Seconds int `xmlrpc:"seconds,omitempty"`
	// HasUndefinedDependency is true if a warning is about a dependency that a node does not define.
	HasUndefinedDependency bool `xmlrpc:"undefined_dependency,omitempty"`
	// DrainedNodes lists the nodes that an error rejects for a replica because they are drained.
	DrainedNodes []string `xmlrpc:"drained_nodes,omitempty"`
	// Copies lists the new processes that every node of a cluster gets, unless the plan changes their count of replicas
	// or the rules of their group.
	Copies []string `xmlrpc:"copies,omitempty"`
}

// AppPlan describes what the deploy of an archive would change. It is the response to PUT /ops/apps/NAME?plan=true.
// A version that the nodes refuse gets a fault instead, as in a deploy.
type AppPlan struct {
	Name string `xmlrpc:"name"`
	// Version is the number of the version in use, or 0 if the app is new.
	Version int `xmlrpc:"version"`
	// HasChanges is true if the deploy would change anything.
	HasChanges bool `xmlrpc:"changes"`
	// HasNewCode is true if files other than supvisors.conf differ. File times and the archive's format do not count.
	HasNewCode bool `xmlrpc:"code"`
	// Files compares the archive with the version in use. It is empty if the app is new.
	Files FileChanges `xmlrpc:"files"`
	// Nodes lists the changes of the configuration on each node that takes part.
	Nodes []NodePlan `xmlrpc:"nodes"`
	// Replicas has a line for each count that changes.
	Replicas []string `xmlrpc:"replicas"`
	Warnings []string `xmlrpc:"warnings"`
	// HasUndefinedDependency is true if a warning is about a dependency that a node does not define.
	HasUndefinedDependency bool `xmlrpc:"undefined_dependency,omitempty"`
}

// FileChanges names the files, links and folders that a deploy would add, change and remove.
type FileChanges struct {
	Added   []string `xmlrpc:"added"`
	Changed []string `xmlrpc:"changed"`
	Removed []string `xmlrpc:"removed"`
	// Total also counts the files that long lists leave out.
	Total int `xmlrpc:"total"`
}
