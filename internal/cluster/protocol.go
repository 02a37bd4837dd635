package cluster

// A node announces new abilities by one rising protocol number. Releases up to 0.3 send none, which counts as 0.
const (
	// SurveyProtocol adds the option written_files, and the snapshots before the commands of a deploy.
	SurveyProtocol = 1
	// TaskRunsProtocol treats the start of a manual task as one run, even if the replica gets a new process.
	TaskRunsProtocol = 2
	// WildcardProtocol adds wildcards to the option domain.
	WildcardProtocol = 3
	// RetryReportsProtocol clears ProcessInfo.WillRetry when a stop has cancelled the retry.
	RetryReportsProtocol = 3
	// DueStartsProtocol makes the Master start what should run when a node accepts processes again. From here on,
	// Modes.Protocol announces the number too.
	DueStartsProtocol = 4
	// RejoiningJobsProtocol considers ProcessInfo.IsRejoining when it chooses the node of a job.
	RejoiningJobsProtocol = 4
	// LongLeaseProtocol lets a lease grow while it is held, which the longer default of ownership_lease needs.
	LongLeaseProtocol = 4
	// LastingJobsProtocol lets the start and stop sequences of a follower continue through an election.
	LastingJobsProtocol = 4
	// OneWayLinksProtocol replaces a Master that does not hear all nodes, also in a cluster without apps.
	OneWayLinksProtocol = 4
	// TicketsProtocol publishes Modes.Tickets and Modes.PendingStops, lets the sequences of the Master continue through
	// an election, and therefore admits a node without waiting for a sequence.
	TicketsProtocol = 5
	// EarlyStepsProtocol runs the new required steps of a set before the set restarts the later programs.
	EarlyStepsProtocol = 5
	// WaivedDataProtocol obeys ReplicaPlan.WaivedGeneration.
	WaivedDataProtocol = 5
	// AssignmentsProtocol shares the assignments of @ and #.
	AssignmentsProtocol = 5
	// EarlyDependenciesProtocol starts a set's new dependencies before the programs that name them in depends_on.
	EarlyDependenciesProtocol = 6

	// CurrentProtocol is the protocol number of this release.
	CurrentProtocol = EarlyDependenciesProtocol
)
