package rules

import (
	"fmt"
	"slices"
	"strings"
)

// StartingStrategy selects the node on which a process starts. The numeric values match Supvisors' XML-RPC API.
type StartingStrategy int

// The starting strategies. A host can run several daemons, each of which is a node of the cluster. The last two
// strategies first compare whole hosts, and then the daemons on the chosen host.
const (
	Config         StartingStrategy = 0 // Config picks the first eligible node in the identifiers rule.
	LessLoaded     StartingStrategy = 1 // LessLoaded picks the node with the lowest load.
	MostLoaded     StartingStrategy = 2 // MostLoaded picks the busiest node that has room for the process.
	Local          StartingStrategy = 3 // Local picks the node that received the request.
	LessLoadedNode StartingStrategy = 4 // LessLoadedNode picks the least busy daemon on the least busy host.
	MostLoadedNode StartingStrategy = 5 // MostLoadedNode picks the busiest host, then its busiest daemon.
)

var startingStrategies = []string{"CONFIG", "LESS_LOADED", "MOST_LOADED", "LOCAL", "LESS_LOADED_NODE",
	"MOST_LOADED_NODE"}

// String returns the strategy's name as used in rules files and APIs.
func (s StartingStrategy) String() string { return nameOf(startingStrategies, s) }

// ParseStartingStrategy returns the strategy with the given case-sensitive name.
func ParseStartingStrategy(s string) (StartingStrategy, error) {
	return parseEnum[StartingStrategy]("starting strategy", startingStrategies, s)
}

// ConciliationStrategy selects how to resolve a conflict in which a process runs on several nodes. The numeric
// values match Supvisors' XML-RPC API.
type ConciliationStrategy int

// The conciliation strategies.
const (
	Senicide                   ConciliationStrategy = iota // Keep only the copy that started last.
	Infanticide                                            // Keep only the copy that started first.
	ConciliationUser                                       // Let the user resolve the conflict.
	ConciliationStop                                       // Stop all copies.
	ConciliationRestart                                    // Stop all copies, then start one.
	ConciliationRunningFailure                             // Stop all copies and apply the RunningFailureStrategy.
)

var conciliationStrategies = []string{"SENICIDE", "INFANTICIDE", "USER", "STOP", "RESTART", "RUNNING_FAILURE"}

// String returns the strategy's name as used in configuration files and APIs.
func (s ConciliationStrategy) String() string { return nameOf(conciliationStrategies, s) }

// ParseConciliationStrategy returns the strategy with the given case-sensitive name.
func ParseConciliationStrategy(s string) (ConciliationStrategy, error) {
	return parseEnum[ConciliationStrategy]("conciliation strategy", conciliationStrategies, s)
}

// StartingFailureStrategy selects how the start of an application continues when a required process fails to
// start.
type StartingFailureStrategy int

// The starting failure strategies.
const (
	StartingFailureAbort    StartingFailureStrategy = iota // Start no further processes of the application.
	StartingFailureStop                                    // Abort, and stop the processes already started.
	StartingFailureContinue                                // Ignore the failure and continue.
)

var startingFailureStrategies = []string{"ABORT", "STOP", "CONTINUE"}

// String returns the strategy's name as used in rules files and APIs.
func (s StartingFailureStrategy) String() string { return nameOf(startingFailureStrategies, s) }

// ParseStartingFailureStrategy returns the strategy with the given case-sensitive name.
func ParseStartingFailureStrategy(s string) (StartingFailureStrategy, error) {
	return parseEnum[StartingFailureStrategy]("starting failure strategy", startingFailureStrategies, s)
}

// RunningFailureStrategy selects how the cluster reacts when a running process fails or its node is lost.
type RunningFailureStrategy int

// The running failure strategies.
const (
	RunningFailureContinue           RunningFailureStrategy = iota // Take no action.
	RunningFailureRestartProcess                                   // Start the process on another node.
	RunningFailureStopApplication                                  // Stop the process's application.
	RunningFailureRestartApplication                               // Restart the process's application.
	RunningFailureShutdown                                         // Shut down the cluster.
	RunningFailureRestart                                          // Restart the cluster.
)

var runningFailureStrategies = []string{"CONTINUE", "RESTART_PROCESS", "STOP_APPLICATION", "RESTART_APPLICATION",
	"SHUTDOWN", "RESTART"}

// String returns the strategy's name as used in rules files and APIs.
func (s RunningFailureStrategy) String() string { return nameOf(runningFailureStrategies, s) }

// ParseRunningFailureStrategy returns the strategy with the given case-sensitive name.
func ParseRunningFailureStrategy(s string) (RunningFailureStrategy, error) {
	return parseEnum[RunningFailureStrategy]("running failure strategy", runningFailureStrategies, s)
}

// WholeApplication reports whether the strategy stops or restarts the process's whole application. Supvisors
// then disables autorestart for the process, so that the node does not restart a process that the cluster is
// stopping.
func (s RunningFailureStrategy) WholeApplication() bool {
	return s == RunningFailureStopApplication || s == RunningFailureRestartApplication
}

// PartitionPolicy selects what happens to a process during a network partition.
type PartitionPolicy int

// The partition policies.
const (
	Keep   PartitionPolicy = iota // Each partition starts the processes that it is missing.
	Quorum                        // The process runs only with a lease from a majority of the voters.
	Freeze                        // The process is not started while a lost node may still run it.
)

var partitionPolicies = []string{"KEEP", "QUORUM", "FREEZE"}

// String returns the policy's name as used in rules files.
func (p PartitionPolicy) String() string { return nameOf(partitionPolicies, p) }

// ParsePartitionPolicy returns the policy with the given case-sensitive name.
func ParsePartitionPolicy(s string) (PartitionPolicy, error) {
	return parseEnum[PartitionPolicy]("partition policy", partitionPolicies, s)
}

// StepScope says where the success of a step counts. A step is a wait_exit program in a start sequence.
type StepScope int

// The step scopes. Rules files have no name for AutoScope, which applies if the element step_scope is absent.
const (
	AutoScope    StepScope = iota // The cluster infers the scope from the other rules.
	ClusterScope                  // One success counts for all nodes, as for a migration.
	HostScope                     // A success counts on its host until that node restarts, as for a mount.
)

// stepScopes lists the names of the scopes from ClusterScope on.
var stepScopes = []string{"CLUSTER", "HOST"}

// String returns the scope's name as used in rules files, or "" for AutoScope.
func (s StepScope) String() string {
	if s == AutoScope {
		return ""
	}
	return nameOf(stepScopes, s-ClusterScope)
}

// ParseStepScope returns the scope with the given case-sensitive name.
func ParseStepScope(s string) (StepScope, error) {
	offset, err := parseEnum[StepScope]("step scope", stepScopes, s)
	if err != nil {
		return AutoScope, err
	}
	return ClusterScope + offset, nil
}

// Distribution selects whether the processes of an application may be spread over several nodes.
type Distribution int

// The distributions.
const (
	AllInstances   Distribution = 0 // Each process runs wherever its own rules allow.
	SingleInstance Distribution = 1 // All processes run on one Supvisors instance.
	SingleNode     Distribution = 2 // All processes run on one host, which may have several instances (daemons).
)

var distributions = []string{"ALL_INSTANCES", "SINGLE_INSTANCE", "SINGLE_NODE"}

// String returns the distribution's name as used in rules files and APIs.
func (d Distribution) String() string { return nameOf(distributions, d) }

// ParseDistribution returns the distribution with the given case-sensitive name.
func ParseDistribution(s string) (Distribution, error) {
	return parseEnum[Distribution]("distribution", distributions, s)
}

// SyncOption is a condition that ends the cluster's synchronization phase (option synchro_options). The numeric
// values match Supvisors.
type SyncOption int

// The synchronization options.
const (
	SyncStrict  SyncOption = iota // All nodes in supvisors_list are running.
	SyncList                      // All known nodes are running.
	SyncTimeout                   // The synchro_timeout has expired.
	SyncCore                      // All nodes in core_identifiers are running.
	SyncUser                      // A user has ended the synchronization phase.
)

var syncOptions = []string{"STRICT", "LIST", "TIMEOUT", "CORE", "USER"}

// String returns the option's name as used in configuration files.
func (o SyncOption) String() string { return nameOf(syncOptions, o) }

// ParseSyncOption returns the option with the given case-sensitive name.
func ParseSyncOption(s string) (SyncOption, error) {
	return parseEnum[SyncOption]("synchronization option", syncOptions, s)
}

// FailureStrategy selects how the cluster reacts to losing a node that was required to end the synchronization
// phase (option supvisors_failure_strategy). The numeric values match Supvisors.
type FailureStrategy int

// The failure strategies.
const (
	FailureContinue FailureStrategy = iota // Continue without the lost nodes.
	FailureResync                          // Return to the synchronization phase.
	FailureShutdown                        // Shut down the cluster.
)

var failureStrategies = []string{"CONTINUE", "RESYNC", "SHUTDOWN"}

// String returns the strategy's name as used in configuration files and APIs.
func (s FailureStrategy) String() string { return nameOf(failureStrategies, s) }

// ParseFailureStrategy returns the strategy with the given case-sensitive name.
func ParseFailureStrategy(s string) (FailureStrategy, error) {
	return parseEnum[FailureStrategy]("failure strategy", failureStrategies, s)
}

func nameOf[E ~int](names []string, e E) string {
	if e < 0 || int(e) >= len(names) {
		return fmt.Sprintf("%T(%d)", e, int(e))
	}
	return names[e]
}

func parseEnum[E ~int](what string, names []string, s string) (E, error) {
	i := slices.Index(names, s)
	if i < 0 {
		return 0, fmt.Errorf("unknown %s %q, expected one of %s", what, s, strings.Join(names, ", "))
	}
	return E(i), nil
}
