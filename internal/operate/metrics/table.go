package metrics

import "github.com/prometheus/client_golang/prometheus"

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

// table defines each metric family. A test checks that it matches docs/reference/api/metrics.md.
var table = [families]definition{
	buildInfo: {
		name:   "supvisors_build_info",
		kind:   gauge,
		labels: []string{"version"},
		help:   "Always 1; the label holds the version of the daemon.",
	},
	daemonState: {
		name:   "supvisors_daemon_state",
		kind:   gauge,
		labels: nil,
		help:   "State of the daemon, as in supervisor.getState: 1 RUNNING, 0 RESTARTING, -1 SHUTDOWN.",
	},
	dataCopyAge: {
		name:   "supvisors_data_copy_age_seconds",
		kind:   gauge,
		labels: ofApplication,
		help: "Age of the copy of an app's data, on its data node. " +
			"Before the first copy, the time for which it has been due.",
	},
	certificateExpiry: {
		name:   "supvisors_ingress_certificate_expiry_timestamp_seconds",
		kind:   gauge,
		labels: []string{"domain"},
		help:   "Time at which the certificate of a domain expires.",
	},
	credentialExpiry: {
		name:   "supvisors_credential_expiry_timestamp_seconds",
		kind:   gauge,
		labels: []string{"kind", "credential"},
		help:   "Time at which a certificate or a token expires.",
	},
	credentialExpiring: {
		name:   "supvisors_credential_expiring",
		kind:   gauge,
		labels: []string{"kind", "credential"},
		help:   "Whether a certificate or a token expires so soon that a user must act.",
	},
	healthCheck: {
		name:   "supvisors_health_check",
		kind:   gauge,
		labels: []string{"check"},
		help: "Whether an internal health check of the daemon passes: loop, collector, store; " +
			"with the device API also update and report.",
	},
	openProblems: {
		name:   "supvisors_problems_open",
		kind:   gauge,
		labels: []string{"application", "check", "severity"},
		help:   "Number of problems that doctor lists for the whole cluster.",
	},
	plannedOutage: {
		name:   "supvisors_application_planned_outage_time_seconds",
		kind:   gauge,
		labels: ofApplication,
		help: "Unix time at which the application began to wait for nodes that users have drained or shut down; " +
			"present only while the application has no other error. An empty label matches the series of " +
			"supvisors_problems_open that have no application.",
	},
	problemsComplete: {
		name: "supvisors_problems_complete",
		kind: gauge,
		help: "Whether the list of problems has the findings of all nodes.",
	},

	processes: {
		name:   "supvisors_processes",
		kind:   gauge,
		labels: ofState,
		help:   "Processes of this node in each state.",
	},
	processInfo: {
		name:   "supvisors_process_info",
		kind:   gauge,
		labels: []string{"group", "name", "program", "placement"},
		help:   "Always 1; placement says what decides where the process runs: local (each node), rules or replicas.",
	},
	processState: {
		name:   "supvisors_process_state",
		kind:   gauge,
		labels: ofProcess,
		help: "State of the process: 0 STOPPED, 10 STARTING, 20 RUNNING, 30 BACKOFF, " +
			"40 STOPPING, 100 EXITED, 200 FATAL, 1000 UNKNOWN.",
	},
	processSuperseded: {
		name:   "supvisors_process_superseded",
		kind:   gauge,
		labels: ofProcess,
		help: "Whether the process last ran on another node and has not failed there, so that a failure on this node is " +
			"over; present only with the placement rules.",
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
		help:   "Unix time at which the process started; present only while it is up.",
	},
	processExitStatus: {
		name:   "supvisors_process_exit_status",
		kind:   gauge,
		labels: ofProcess,
		help:   "Exit status of the last run; -1 if a signal killed the process, 0 if it has not run.",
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
		help: "Automatic starts: by autorestart, by the cluster after a failure, retries after a failed start, " +
			"and other restarts that the daemon initiates.",
	},
	processFailedStarts: {
		name:   "supvisors_process_failed_starts",
		kind:   gauge,
		labels: ofProcess,
		help:   "Consecutive failed starts; reset to 0 when the process becomes RUNNING or FATAL.",
	},
	processRetryTime: {
		name:   "supvisors_process_retry_time_seconds",
		kind:   gauge,
		labels: ofProcess,
		help:   "Unix time of the next start attempt; present only in BACKOFF.",
	},
	processAutomaticRestarts: {
		name:   "supvisors_process_automatic_restarts",
		kind:   gauge,
		labels: ofProcess,
		help:   "Automatic starts since a user last started the process.",
	},
	processFlapping: {
		name:   "supvisors_process_flapping",
		kind:   gauge,
		labels: ofProcess,
		help:   "Whether the process is flapping: it was restarted automatically three times within ten minutes.",
	},
	processWaiting: {
		name:   "supvisors_process_waiting",
		kind:   gauge,
		labels: []string{"group", "name", "for"},
		help: "Always 1; the label says what a starting process waits for: needs (dependencies), " +
			"command (a hook such as pre_start) or ready_check.",
	},
	processReady: {
		name:   "supvisors_process_ready",
		kind:   gauge,
		labels: ofProcess,
		help:   "Whether the process is RUNNING; present only with a ready_check.",
	},
	processAlive: {
		name:   "supvisors_process_alive",
		kind:   gauge,
		labels: ofProcess,
		help:   "Whether the last alive_check passed; present only while the process is RUNNING.",
	},
	processAliveRestarts: {
		name:   "supvisors_process_alive_restarts_total",
		kind:   counter,
		labels: ofProcess,
		help:   "Restarts caused by alive_check or watchdog_secs.",
	},
	processNextRun: {
		name:   "supvisors_process_next_run_time_seconds",
		kind:   gauge,
		labels: ofProcess,
		help:   "Unix time of the next scheduled run; absent while the schedule is stopped.",
	},
	processLastRunTime: {
		name:   "supvisors_process_last_run_seconds",
		kind:   gauge,
		labels: ofProcess,
		help:   "Duration of the last run; present only with a schedule.",
	},
	processLastRunFailed: {
		name:   "supvisors_process_last_run_failed",
		kind:   gauge,
		labels: ofProcess,
		help:   "Whether the last run failed or was stopped; present only with a schedule.",
	},
	processLogBytes: {
		name:   "supvisors_process_log_bytes_total",
		kind:   counter,
		labels: ofStream,
		help:   "Bytes of output sent to the log, excluding captured output and escape sequences that strip_ansi removed.",
	},
	processLogRotations: {
		name:   "supvisors_process_log_rotations_total",
		kind:   counter,
		labels: ofStream,
		help:   "Rotations of the log file.",
	},
	processLogFailures: {
		name:   "supvisors_process_log_failures_total",
		kind:   counter,
		labels: ofStream,
		help:   "Failed log writes: output was lost, or the file could not be rotated.",
	},
	processResident: {
		name:   "supvisors_process_resident_bytes",
		kind:   gauge,
		labels: ofProcess,
		help: "Resident memory of the process and its descendants at the last check of memory_restart, or of a " +
			"memory_max that acts as it. Below the limit, shared pages may count for each process.",
	},
	processMemoryRestarts: {
		name:   "supvisors_process_memory_restarts_total",
		kind:   counter,
		labels: ofProcess,
		help:   "Restarts caused by memory_restart.",
	},
	processLimit: {
		name:   "supvisors_process_limit",
		kind:   gauge,
		labels: []string{"group", "name", "option"},
		help: "Configured limit of the process and its descendants: bytes for memory_max, " +
			"memory_high and memory_restart, cores for cpu_max, processes for pids_max.",
	},
	processCPU: {
		name:   "supvisors_process_cpu_ratio",
		kind:   gauge,
		labels: ofProcess,
		help:   "CPU use of the process and its descendants; 1 is one full core, regardless of stats_irix_mode.",
	},
	processMemory: {
		name:   "supvisors_process_memory_ratio",
		kind:   gauge,
		labels: ofProcess,
		help:   "Fraction of physical memory that the process and its descendants use.",
	},

	listenerQueue: {
		name:   "supvisors_listener_queue_length",
		kind:   gauge,
		labels: ofPool,
		help:   "Events queued for the pool of event listeners.",
	},
	listenerCapacity: {
		name:   "supvisors_listener_queue_capacity",
		kind:   gauge,
		labels: ofPool,
		help:   "Capacity of the pool's event queue (buffer_size).",
	},
	listenerDropped: {
		name:   "supvisors_listener_dropped_events_total",
		kind:   counter,
		labels: ofPool,
		help:   "Events dropped because the pool's queue was full.",
	},

	nodeInfo: {
		name:   "supvisors_node_info",
		kind:   gauge,
		labels: ofNames,
		help:   "Always 1; the labels identify this node.",
	},
	fsmState: {
		name:   "supvisors_fsm_state",
		kind:   gauge,
		labels: nil,
		help: "State of Supvisors: 0 OFF, 1 SYNCHRONIZATION, 2 ELECTION, 3 DISTRIBUTION, " +
			"4 OPERATION, 5 CONCILIATION, 6 RESTARTING, 7 SHUTTING_DOWN, 8 FINAL.",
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
		help:   "Election term of the latest Master; each election increases it.",
	},
	jobs: {
		name:   "supvisors_jobs",
		kind:   gauge,
		labels: []string{"kind"},
		help:   "Processes anywhere in the cluster for which this node has a start or stop queued or in progress.",
	},
	orders: {
		name:   "supvisors_orders_pending",
		kind:   gauge,
		labels: nil,
		help:   "Commands to nodes that have not been delivered yet.",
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
		help: "Health score of the gossip protocol (memberlist): 0 is healthy; " +
			"the score grows when this node responds too slowly.",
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
		help:   "Always 1; one series for each known node, including this node.",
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
		help:   "Whether this node considers the labelled node the Master.",
	},
	instanceLoad: {
		name:   "supvisors_instance_load_ratio",
		kind:   gauge,
		labels: ofInstance,
		help:   "Sum of the expected_loading of the processes that run on the node; 1 is full capacity.",
	},
	instanceTick: {
		name:   "supvisors_instance_tick_time_seconds",
		kind:   gauge,
		labels: ofInstance,
		help:   "Unix time of the last tick received from the node; nodes send a tick every 5 seconds.",
	},
	instanceShutdown: {
		name:   "supvisors_instance_shutdown_time_seconds",
		kind:   gauge,
		labels: ofInstance,
		help: "Unix time at which a user shut down or restarted the node, by a command or a signal; " +
			"present only until the node returns or counts as lost.",
	},
	memberUp: {
		name:   "supvisors_gossip_member_up",
		kind:   gauge,
		labels: ofInstance,
		help:   "Whether the gossip protocol considers the other node alive.",
	},
	streamUp: {
		name:   "supvisors_stream_up",
		kind:   gauge,
		labels: ofInstance,
		help:   "Whether this node receives the stream of state changes from the other node.",
	},
	streamLag: {
		name:   "supvisors_stream_lag_entries",
		kind:   gauge,
		labels: ofInstance,
		help: "State changes that this node has not yet sent to the other node; " +
			"present only while that node is subscribed.",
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
		help: "Replicas of the program that should run in the cluster, excluding stopped replicas; " +
			"for a job, 1 while no node can run it, and otherwise 0.",
	},
	replicasRunning: {
		name:   "supvisors_replicas_running",
		kind:   gauge,
		labels: ofProgram,
		help:   "Desired replicas of the program that are RUNNING.",
	},
	replicasUnhealthy: {
		name:   "supvisors_replicas_unhealthy",
		kind:   gauge,
		labels: ofProgram,
		help:   "RUNNING replicas of the program that fail a health check.",
	},
	jobFailed: {
		name:   "supvisors_job_failed",
		kind:   gauge,
		labels: ofProgram,
		help:   "Whether the last run of the job in the cluster failed; 0 while the job runs or is stopped.",
	},
	jobLastSuccess: {
		name:   "supvisors_job_last_success_timestamp_seconds",
		kind:   gauge,
		labels: ofProgram,
		help:   "When the last successful run of the job ended, as a Unix time; absent until a run has succeeded.",
	},

	rolloutVersion: {
		name:   "supvisors_rollout_version",
		kind:   gauge,
		labels: ofRollout,
		help:   "Number of the version that this node uses, 0 for none.",
	},
	rolloutState: {
		name:   "supvisors_rollout_state",
		kind:   gauge,
		labels: []string{"kind", "name", "state"},
		help: "Whether the latest roll-out is in this state: running, done, degraded (active, " +
			"but some processes are down), back (rolled back) or failed (a node could not roll back).",
	},
	rolloutBehind: {
		name:   "supvisors_rollout_behind",
		kind:   gauge,
		labels: ofRollout,
		help:   "Whether this node lacks the version that the cluster uses.",
	},

	ingressRequests: {
		name:   "supvisors_ingress_requests_total",
		kind:   counter,
		labels: []string{"application", "program", "code"},
		help:   "Responses to the requests that have entered at this node, by class of status.",
	},
	ingressAbandoned: {
		name:   "supvisors_ingress_abandoned_requests_total",
		kind:   counter,
		labels: []string{"application", "program"},
		help:   "Requests whose visitors gave up after 3 s without a response. They also count as 5xx.",
	},
	ingressDuration: {
		name:   "supvisors_ingress_request_duration_seconds",
		kind:   histogram,
		labels: []string{"application", "program"},
		help:   "Time until the head of the response, for the requests that have entered at this node.",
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
		help:   "Calls that returned a fault, by fault code.",
	},

	hostCPU: {
		name:   "supvisors_host_cpu_ratio",
		kind:   gauge,
		labels: nil,
		help:   "CPU utilization of the host, averaged over all cores.",
	},
	hostCore: {
		name:   "supvisors_host_core_ratio",
		kind:   gauge,
		labels: []string{"core"},
		help:   "CPU utilization of one core.",
	},
	hostMemory: {
		name:   "supvisors_host_memory_ratio",
		kind:   gauge,
		labels: nil,
		help:   "Fraction of physical memory that is not available to new programs.",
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
		help:   "Used fraction of the space on a writable file system that is available to unprivileged users.",
	},
}
