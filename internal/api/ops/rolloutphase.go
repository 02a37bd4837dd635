package ops

// RolloutPhase says what a running roll-out is doing. The values are sent to clients, so they must not change.
type RolloutPhase string

// These are the values of RolloutPhase.
const (
	PhasePreparing   RolloutPhase = "preparing" // The nodes fetch the version, and run prepare.
	PhaseMigrating   RolloutPhase = "migrating" // One node runs prepare_once.
	PhaseUpdating    RolloutPhase = "updating"  // The nodes switch to the version in turn.
	PhaseChecking    RolloutPhase = "checking"  // All nodes have switched. They start and check the remaining processes.
	PhaseFinishing   RolloutPhase = "finishing" // The nodes make the version permanent, and one runs the after command.
	PhaseRollingBack RolloutPhase = "rolling_back"
	PhaseRemoving    RolloutPhase = "removing" // This is the only phase of an undeploy.
)
