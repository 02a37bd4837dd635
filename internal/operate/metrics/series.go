package metrics

// series is a metric family of the daemon.
type series int

// The families, in the order of docs/reference/api/metrics.md.
const (
	buildInfo series = iota
	daemonState
	healthCheck
	dataCopyAge
	certificateExpiry
	credentialExpiry
	credentialExpiring
	openProblems
	plannedOutage
	problemsComplete

	processes
	processInfo
	processState
	processSuperseded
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
	instanceShutdown
	memberUp
	streamUp
	streamLag

	applicationState
	applicationFailure

	replicasDesired
	replicasRunning
	replicasUnhealthy
	jobFailed
	jobLastSuccess

	rolloutVersion
	rolloutState
	rolloutBehind

	ingressRequests
	ingressAbandoned
	ingressDuration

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
