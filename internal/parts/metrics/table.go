package metrics

import "github.com/prometheus/client_golang/prometheus"

// series is a metric family of the daemon.
type series int

// The families, in the order of docs/metrics.md.
const (
	buildInfo series = iota
	daemonState
	healthCheck

	processes
	processState
	processUp
	processStartTime
	processExitStatus
	processStarts
	processRestarts
	processFailedStarts
	processRetryTime
	processAutomaticRestarts
	processFlapping
	processWaiting
	processReady
	processAlive
	processAliveRestarts
	processNextRun
	processLastRunTime
	processLastRunFailed
	processLogBytes
	processLogRotations
	processLogFailures
	processResident
	processMemoryRestarts
	processLimit
	processCPU
	processMemory

	listenerQueue
	listenerCapacity
	listenerDropped

	nodeInfo
	fsmState
	degraded
	term
	jobs
	orders
	conflicts
	gossipHealth

	instances
	instanceInfo
	instanceState
	instanceMaster
	instanceLoad
	instanceTick
	memberUp
	streamUp
	streamLag

	applicationState
	applicationFailure

	replicasDesired
	replicasRunning

	rolloutVersion
	rolloutState
	rolloutBehind

	rpcDuration
	rpcFaults

	hostCPU
	hostCore
	hostMemory
	hostReceived
	hostSent
	hostRead
	hostWritten
	hostFilesystem

	families // the number of families
)

const (
	gauge     = prometheus.GaugeValue
	counter   = prometheus.CounterValue
	histogram = prometheus.UntypedValue // placeholder: histograms are not constant metrics
)

// Labels that several families have.
var (
	ofProcess     = []string{"group", "name"}
	ofStream      = []string{"group", "name", "stream"}
	ofPool        = []string{"pool"}
	ofInstance    = []string{"identifier"}
	ofNames       = []string{"identifier", "nick_identifier"}
	ofState       = []string{"state"}
	ofApplication = []string{"application"}
	ofProgram     = []string{"application", "program"}
	ofRollout     = []string{"kind", "name"}
)

type definition struct {
	name   string
	kind   prometheus.ValueType
	labels []string
	help   string
}

// table defines each metric family. A test checks that it matches docs/metrics.md.
var table = [families]definition{
	buildInfo: {
		name:   "supvisors_build_info",
		kind:   gauge,
		labels: []string{"version"},
		help:   "Always 1; the version of the daemon.",
	},
	daemonState: {
		name:   "supvisors_daemon_state",
		kind:   gauge,
		labels: nil,
		help:   "State of the daemon, as supervisor.getState codes it: 1 RUNNING, 0 RESTARTING, -1 SHUTDOWN.",
	},
	healthCheck: {
		name:   "supvisors_health_check",
		kind:   gauge,
		labels: []string{"check"},
		help:   "Whether a check of health is passed: loop, collector, store; with the device API also update and report.",
	},

	processes: {
		name:   "supvisors_processes",
		kind:   gauge,
		labels: ofState,
		help:   "Processes of this node in each state.",
	},
	processState: {
		name:   "supvisors_process_state",
		kind:   gauge,
		labels: ofProcess,
		help:   "State of the process: 0 STOPPED, 10 STARTING, 20 RUNNING, 30 BACKOFF, 40 STOPPING, 100 EXITED, 200 FATAL, 1000 UNKNOWN.",
	},
	processUp: {
		name:   "supvisors_process_up",
		kind:   gauge,
		labels: ofProcess,
		help:   "Whether the process is STARTING, RUNNING or STOPPING.",
	},
	processStartTime: {
		name:   "supvisors_process_start_time_seconds",
		kind:   gauge,
		labels: ofProcess,
		help:   "When the process was started, in seconds since the Epoch; only while it is up.",
	},
	processExitStatus: {
		name:   "supvisors_process_exit_status",
		kind:   gauge,
		labels: ofProcess,
		help:   "Exit code of the last child, -1 when a signal killed it, 0 when there was none.",
	},
	processStarts: {
		name:   "supvisors_process_starts_total",
		kind:   counter,
		labels: ofProcess,
		help:   "Attempts to start the process.",
	},
	processRestarts: {
		name:   "supvisors_process_restarts_total",
		kind:   counter,
		labels: ofProcess,
		help:   "Automatic starts: by autorestart, by the cluster after a failure, and retries after a failed start.",
	},
	processFailedStarts: {
		name:   "supvisors_process_failed_starts",
		kind:   gauge,
		labels: ofProcess,
		help:   "Failed starts in a row since the process was up or given up.",
	},
	processRetryTime: {
		name:   "supvisors_process_retry_time_seconds",
		kind:   gauge,
		labels: ofProcess,
		help:   "When the start is tried again, in seconds since the Epoch; only in BACKOFF.",
	},
	processAutomaticRestarts: {
		name:   "supvisors_process_automatic_restarts",
		kind:   gauge,
		labels: ofProcess,
		help:   "Automatic starts of the process since a user last started it.",
	},
	processFlapping: {
		name:   "supvisors_process_flapping",
		kind:   gauge,
		labels: ofProcess,
		help:   "Whether the process comes up again and again: it was restarted by itself three times within ten minutes.",
	},
	processWaiting: {
		name:   "supvisors_process_waiting",
		kind:   gauge,
		labels: []string{"group", "name", "for"},
		help:   "Always 1; what the process waits for before it is RUNNING: needs, command or ready_check.",
	},
	processReady: {
		name:   "supvisors_process_ready",
		kind:   gauge,
		labels: ofProcess,
		help:   "Whether the process with a ready_check is RUNNING.",
	},
	processAlive: {
		name:   "supvisors_process_alive",
		kind:   gauge,
		labels: ofProcess,
		help:   "Whether the last alive_check was passed; only while the process is RUNNING.",
	},
	processAliveRestarts: {
		name:   "supvisors_process_alive_restarts_total",
		kind:   counter,
		labels: ofProcess,
		help:   "Restarts because the process was not alive, by alive_check or watchdog_secs.",
	},
	processNextRun: {
		name:   "supvisors_process_next_run_time_seconds",
		kind:   gauge,
		labels: ofProcess,
		help:   "When the schedule starts the process next, in seconds since the Epoch; only while that holds.",
	},
	processLastRunTime: {
		name:   "supvisors_process_last_run_seconds",
		kind:   gauge,
		labels: ofProcess,
		help:   "How long the last run of a process with a schedule took.",
	},
	processLastRunFailed: {
		name:   "supvisors_process_last_run_failed",
		kind:   gauge,
		labels: ofProcess,
		help:   "Whether the last run of a process with a schedule has failed, or was stopped.",
	},
	processLogBytes: {
		name:   "supvisors_process_log_bytes_total",
		kind:   counter,
		labels: ofStream,
		help:   "Output of the process for its log, in bytes.",
	},
	processLogRotations: {
		name:   "supvisors_process_log_rotations_total",
		kind:   counter,
		labels: ofStream,
		help:   "Rotations of the log.",
	},
	processLogFailures: {
		name:   "supvisors_process_log_failures_total",
		kind:   counter,
		labels: ofStream,
		help:   "Writes to the log that went wrong.",
	},
	processResident: {
		name:   "supvisors_process_resident_bytes",
		kind:   gauge,
		labels: ofProcess,
		help:   "Resident memory of the process and its descendants, as memory_restart has last seen it; only with that.",
	},
	processMemoryRestarts: {
		name:   "supvisors_process_memory_restarts_total",
		kind:   counter,
		labels: ofProcess,
		help:   "Restarts by memory_restart.",
	},
	processLimit: {
		name:   "supvisors_process_limit",
		kind:   gauge,
		labels: []string{"group", "name", "option"},
		help:   "Limit of the process with its descendants, by option: bytes for memory_max, memory_high and memory_restart, cores for cpu_max, processes for pids_max.",
	},
	processCPU: {
		name:   "supvisors_process_cpu_ratio",
		kind:   gauge,
		labels: ofProcess,
		help:   "Processor time of the process and its descendants per time; 1 is one core.",
	},
	processMemory: {
		name:   "supvisors_process_memory_ratio",
		kind:   gauge,
		labels: ofProcess,
		help:   "Share of the physical memory in which the process and its descendants are resident.",
	},

	listenerQueue: {
		name:   "supvisors_listener_queue_length",
		kind:   gauge,
		labels: ofPool,
		help:   "Events that wait for a listener of the pool.",
	},
	listenerCapacity: {
		name:   "supvisors_listener_queue_capacity",
		kind:   gauge,
		labels: ofPool,
		help:   "Events that may wait for a listener of the pool, buffer_size.",
	},
	listenerDropped: {
		name:   "supvisors_listener_dropped_events_total",
		kind:   counter,
		labels: ofPool,
		help:   "Events that the pool has lost because its queue was full.",
	},

	nodeInfo: {name: "supvisors_node_info", kind: gauge, labels: ofNames, help: "Always 1; this node itself."},
	fsmState: {
		name:   "supvisors_fsm_state",
		kind:   gauge,
		labels: nil,
		help:   "State of Supvisors: 0 OFF, 1 SYNCHRONIZATION, 2 ELECTION, 3 DISTRIBUTION, 4 OPERATION, 5 CONCILIATION, 6 RESTARTING, 7 SHUTTING_DOWN, 8 FINAL.",
	},
	degraded: {
		name:   "supvisors_degraded",
		kind:   gauge,
		labels: nil,
		help:   "Whether the cluster works without some of its nodes (degraded_mode).",
	},
	term: {
		name:   "supvisors_term",
		kind:   gauge,
		labels: nil,
		help:   "Term of the last Master; it grows with each election.",
	},
	jobs: {
		name:   "supvisors_jobs",
		kind:   gauge,
		labels: []string{"kind"},
		help:   "Processes that this node is about to start or to stop anywhere in the cluster, or waits for.",
	},
	orders: {
		name:   "supvisors_orders_pending",
		kind:   gauge,
		labels: nil,
		help:   "Orders to nodes that wait for delivery or are being delivered.",
	},
	conflicts: {
		name:   "supvisors_conflicts",
		kind:   gauge,
		labels: nil,
		help:   "Processes of managed applications that are up on more than one node.",
	},
	gossipHealth: {
		name:   "supvisors_gossip_health_score",
		kind:   gauge,
		labels: nil,
		help:   "Health score of memberlist: 0 is well, each point tells that this node was late.",
	},

	instances: {
		name:   "supvisors_instances",
		kind:   gauge,
		labels: ofState,
		help:   "Nodes in each state, as this node sees them.",
	},
	instanceInfo: {
		name:   "supvisors_instance_info",
		kind:   gauge,
		labels: ofNames,
		help:   "Always 1; a node that this node knows, itself included.",
	},
	instanceState: {
		name:   "supvisors_instance_state",
		kind:   gauge,
		labels: ofInstance,
		help:   "State of the node as this node sees it: 0 STOPPED, 1 CHECKING, 2 CHECKED, 3 RUNNING, 4 FAILED, 5 ISOLATED.",
	},
	instanceMaster: {
		name:   "supvisors_instance_master",
		kind:   gauge,
		labels: ofInstance,
		help:   "Whether this node takes the node for the Master.",
	},
	instanceLoad: {
		name:   "supvisors_instance_load_ratio",
		kind:   gauge,
		labels: ofInstance,
		help:   "Expected load of what is up on the node, as the rules state it; 1 is all that it can bear.",
	},
	instanceTick: {
		name:   "supvisors_instance_tick_time_seconds",
		kind:   gauge,
		labels: ofInstance,
		help:   "When the last tick of the node came here, in seconds since the Epoch.",
	},
	memberUp: {
		name:   "supvisors_gossip_member_up",
		kind:   gauge,
		labels: ofInstance,
		help:   "Whether gossip has the other node.",
	},
	streamUp: {
		name:   "supvisors_stream_up",
		kind:   gauge,
		labels: ofInstance,
		help:   "Whether this node follows the changes of the other node.",
	},
	streamLag: {
		name:   "supvisors_stream_lag_entries",
		kind:   gauge,
		labels: ofInstance,
		help:   "Changes of this node that were not yet sent to the other node.",
	},

	applicationState: {
		name:   "supvisors_application_state",
		kind:   gauge,
		labels: ofApplication,
		help:   "State of the application: 0 STOPPED, 1 STARTING, 2 RUNNING, 3 STOPPING, 4 DELETED.",
	},
	applicationFailure: {
		name:   "supvisors_application_failure",
		kind:   gauge,
		labels: []string{"application", "severity"},
		help:   "Whether the application has a major or a minor failure.",
	},

	replicasDesired: {
		name:   "supvisors_replicas_desired",
		kind:   gauge,
		labels: ofProgram,
		help:   "Replicas of the program that should run in the cluster, without stopped ones; 0 for a job.",
	},
	replicasRunning: {
		name:   "supvisors_replicas_running",
		kind:   gauge,
		labels: ofProgram,
		help:   "Desired replicas of the program that are RUNNING.",
	},

	rolloutVersion: {
		name:   "supvisors_rollout_version",
		kind:   gauge,
		labels: ofRollout,
		help:   "Number of the set or release that this node uses, 0 for none.",
	},
	rolloutState: {
		name:   "supvisors_rollout_state",
		kind:   gauge,
		labels: []string{"kind", "name", "state"},
		help:   "Whether the latest roll-out of the set or release is in this state: running, done, degraded, back or failed.",
	},
	rolloutBehind: {
		name:   "supvisors_rollout_behind",
		kind:   gauge,
		labels: ofRollout,
		help:   "Whether this node lacks the version of the set or release that the cluster uses.",
	},

	rpcDuration: {
		name:   "supvisors_rpc_duration_seconds",
		kind:   histogram,
		labels: []string{"door", "method"},
		help:   "Time until a call is answered.",
	},
	rpcFaults: {
		name:   "supvisors_rpc_faults_total",
		kind:   counter,
		labels: []string{"door", "method", "code"},
		help:   "Calls that were answered with a fault.",
	},

	hostCPU: {
		name:   "supvisors_host_cpu_ratio",
		kind:   gauge,
		labels: nil,
		help:   "Share of its time in which the average processor of the host works.",
	},
	hostCore: {
		name:   "supvisors_host_core_ratio",
		kind:   gauge,
		labels: []string{"core"},
		help:   "Share of its time in which the processor works.",
	},
	hostMemory: {
		name:   "supvisors_host_memory_ratio",
		kind:   gauge,
		labels: nil,
		help:   "Share of the physical memory that no new program could get.",
	},
	hostReceived: {
		name:   "supvisors_host_network_receive_bytes_per_second",
		kind:   gauge,
		labels: []string{"interface"},
		help:   "Bytes per second that the interface receives.",
	},
	hostSent: {
		name:   "supvisors_host_network_transmit_bytes_per_second",
		kind:   gauge,
		labels: []string{"interface"},
		help:   "Bytes per second that the interface sends.",
	},
	hostRead: {
		name:   "supvisors_host_disk_read_bytes_per_second",
		kind:   gauge,
		labels: []string{"device"},
		help:   "Bytes per second that are read from the block device.",
	},
	hostWritten: {
		name:   "supvisors_host_disk_written_bytes_per_second",
		kind:   gauge,
		labels: []string{"device"},
		help:   "Bytes per second that are written to the block device.",
	},
	hostFilesystem: {
		name:   "supvisors_host_filesystem_ratio",
		kind:   gauge,
		labels: []string{"mountpoint"},
		help:   "Share of the file system that is in use, of what an unprivileged user can fill.",
	},
}
