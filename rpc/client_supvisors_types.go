package rpc

// SupvisorsState is the state of the cluster as one node sees it.
type SupvisorsState struct {
	// Identifier and NickIdentifier name the node that has answered.
	Identifier     string `xmlrpc:"identifier"`
	NickIdentifier string `xmlrpc:"nick_identifier"`

	// State is the code of the cluster's state, and StateName is its name: 0 OFF, 1 SYNCHRONIZATION, 2 ELECTION,
	// 3 DISTRIBUTION, 4 OPERATION, 5 CONCILIATION, 6 RESTARTING, 7 SHUTTING_DOWN or 8 FINAL.
	State     int    `xmlrpc:"fsm_statecode"`
	StateName string `xmlrpc:"fsm_statename"`
	// MasterIdentifier is empty while there is no Master.
	MasterIdentifier string `xmlrpc:"master_identifier"`

	// DegradedMode is true if expected nodes are missing.
	DegradedMode bool `xmlrpc:"degraded_mode"`
	// DiscoveryMode is true if the node accepts nodes that its configuration does not list.
	DiscoveryMode bool `xmlrpc:"discovery_mode"`

	// StartingJobs and StoppingJobs hold the identifiers of the nodes that are directing a start or a stop.
	StartingJobs []string `xmlrpc:"starting_jobs"`
	StoppingJobs []string `xmlrpc:"stopping_jobs"`
	// InstanceStates maps the identifier of each node to the name of its state, as in [InstanceInfo].
	InstanceStates map[string]string `xmlrpc:"instance_states"`

	// NowMonotonic is the monotonic time of the node that has answered, in seconds.
	NowMonotonic float64 `xmlrpc:"now_monotonic"`
}

// MasterIdentifier names the Master. Its fields are empty while there is no Master.
type MasterIdentifier struct {
	Identifier     string `xmlrpc:"identifier"`
	NickIdentifier string `xmlrpc:"nick_identifier"`
}

// InstanceInfo describes one node of the cluster, which Supvisors calls an instance.
type InstanceInfo struct {
	// Identifier has the form "host:port". NickIdentifier is the name that users see.
	Identifier     string `xmlrpc:"identifier"`
	NickIdentifier string `xmlrpc:"nick_identifier"`
	// NodeName is the name or address of the host, and Port is the node's HTTP port.
	NodeName string `xmlrpc:"node_name"`
	Port     int    `xmlrpc:"port"`

	// State is the code of the node's state, and StateName is its name: 0 STOPPED, 1 CHECKING, 2 CHECKED, 3 RUNNING,
	// 4 FAILED or 5 ISOLATED.
	State     int    `xmlrpc:"statecode"`
	StateName string `xmlrpc:"statename"`
	// Reason explains why the node does not take part in the cluster. Python Supvisors leaves it empty.
	Reason string `xmlrpc:"reason,omitempty"`

	// Loading is the sum of the expected loads of the node's running processes, in percent.
	Loading int `xmlrpc:"loading"`
	// ProcessFailure is true if a process of the node has failed.
	ProcessFailure bool `xmlrpc:"process_failure"`

	// These fields hold the node's tick count, Unix time and monotonic time at its last heartbeat. Times are in seconds.
	RemoteSequenceCounter int     `xmlrpc:"remote_sequence_counter"`
	RemoteTime            int64   `xmlrpc:"remote_time"`
	RemoteMonotonic       float64 `xmlrpc:"remote_mtime"`
	// These fields hold the same values for the node that has answered, at the arrival of that heartbeat.
	LocalSequenceCounter int     `xmlrpc:"local_sequence_counter"`
	LocalTime            int64   `xmlrpc:"local_time"`
	LocalMonotonic       float64 `xmlrpc:"local_mtime"`
}

// ApplicationInfo describes an application, which consists of the process groups of one name on all nodes.
type ApplicationInfo struct {
	Name string `xmlrpc:"application_name"`
	// Managed is true if the cluster has rules for the application.
	Managed bool `xmlrpc:"managed"`

	// State is the code of the application's state, and StateName is its name: 0 STOPPED, 1 STARTING, 2 RUNNING or
	// 3 STOPPING.
	State     int    `xmlrpc:"statecode"`
	StateName string `xmlrpc:"statename"`
	// MajorFailure is true if a required process has failed, and MinorFailure if an optional process has failed.
	MajorFailure bool `xmlrpc:"major_failure"`
	MinorFailure bool `xmlrpc:"minor_failure"`

	// NowMonotonic is the monotonic time of the node that has answered, in seconds.
	NowMonotonic float64 `xmlrpc:"now_monotonic"`
}

// ClusterProcessInfo describes a process across all nodes, whereas [ProcessInfo] describes it on one node.
type ClusterProcessInfo struct {
	Application string `xmlrpc:"application_name"`
	Name        string `xmlrpc:"process_name"`

	// State and StateName have the same values as in [ProcessInfo].
	State     int    `xmlrpc:"statecode"`
	StateName string `xmlrpc:"statename"`
	// ExpectedExit is true if an EXITED process has ended with an expected status.
	ExpectedExit bool `xmlrpc:"expected_exit"`
	// Identifiers lists the nodes that run the process. In a managed application, more than one is a conflict.
	Identifiers []string `xmlrpc:"identifiers"`
	// ExtraArgs holds the arguments that a start has added to the command.
	ExtraArgs string `xmlrpc:"extra_args"`

	// NowMonotonic minus LastEventMonotonic is the number of seconds since the last event of the process.
	NowMonotonic       float64 `xmlrpc:"now_monotonic"`
	LastEventMonotonic float64 `xmlrpc:"last_event_mtime"`
}

// Namespec returns the name by which calls refer to the process, in the form "application:process".
func (p ClusterProcessInfo) Namespec() string { return p.Application + ":" + p.Name }

// A StartingStrategy chooses the node for a process among the nodes that its rules allow.
type StartingStrategy string

// These are the starting strategies. The last two matter only if a host runs several nodes.
const (
	StrategyConfig         StartingStrategy = "CONFIG"           // the first node in the rules
	StrategyLessLoaded     StartingStrategy = "LESS_LOADED"      // the node with the lowest load
	StrategyMostLoaded     StartingStrategy = "MOST_LOADED"      // the busiest node that has room
	StrategyLocal          StartingStrategy = "LOCAL"            // the node that receives the call
	StrategyLessLoadedNode StartingStrategy = "LESS_LOADED_NODE" // a node on the host with the lowest load
	StrategyMostLoadedNode StartingStrategy = "MOST_LOADED_NODE" // a node on the busiest host that has room
)
