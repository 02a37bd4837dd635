package cluster

import (
	"fmt"
	"slices"
)

// State is the cluster state as one node sees it. Supvisors' APIs call it fsm_statecode.
type State int

// The states, in the order of Supvisors' codes.
const (
	Off             State = 0
	Synchronization State = 1
	Election        State = 2
	Distribution    State = 3
	Operation       State = 4
	Conciliation    State = 5
	Restarting      State = 6
	ShuttingDown    State = 7
	Final           State = 8
)

var stateNames = []string{"OFF", "SYNCHRONIZATION", "ELECTION", "DISTRIBUTION", "OPERATION", "CONCILIATION",
	"RESTARTING", "SHUTTING_DOWN", "FINAL"}

// String returns Supvisors' name of the state.
func (s State) String() string { return enumName(stateNames, int(s)) }

// transitions lists the states that may directly follow each state, as in Supvisors 0.19.
var transitions = [...][]State{
	Off:             {Synchronization},
	Synchronization: {Off, Election},
	Election:        {Off, Synchronization, Distribution, ShuttingDown},
	Distribution:    {Off, Election, Operation, Restarting, ShuttingDown},
	Operation:       {Off, Synchronization, Election, Conciliation, Restarting, ShuttingDown},
	Conciliation:    {Off, Synchronization, Operation, Restarting, ShuttingDown},
	Restarting:      {Final},
	ShuttingDown:    {Final},
	Final:           nil,
}

// Allowed reports whether the state machine has a direct transition between two states.
func Allowed(from, to State) bool { return slices.Contains(transitions[from], to) }

// detours gives the intermediate state for pairs of states that have no direct transition.
var detours = map[[2]State]State{
	{Operation, Distribution}:       Election,
	{Distribution, Conciliation}:    Operation,
	{Distribution, Synchronization}: Election,
	{Conciliation, Election}:        Operation,
	{Conciliation, Distribution}:    Operation,
	{Election, Operation}:           Distribution,
	{Election, Conciliation}:        Distribution,
	{Election, Restarting}:          Distribution,
}

// nextTransition returns the next state on the path between two states, and false if there is no path.
func nextTransition(from, to State) (State, bool) {
	if from == to || Allowed(from, to) {
		return to, true
	}
	via, ok := detours[[2]State{from, to}]
	return via, ok
}

// isWorking reports whether s is one of Supvisors' WORKING_STATES, in which a Master is being elected or leads
// the cluster.
func (s State) isWorking() bool {
	return s == Election || s == Distribution || s == Operation || s == Conciliation
}

// isOperating reports whether DISTRIBUTION has finished and the cluster accepts requests.
func (s State) isOperating() bool { return s == Operation || s == Conciliation }

// effectiveState returns the state in which a node with a Master treats requests. Only the first distribution of a
// cluster refuses them. A later election and its distribution, as after the return of a node, count as OPERATION, so
// that a slow start there holds up no other application.
func effectiveState(own, master *Modes) State {
	isRedistributing := own.State == Election || own.State == Distribution
	if isRedistributing && master.HasOperated {
		return Operation
	}
	return own.State
}

// isClosing reports whether the cluster is restarting or shutting down.
func (s State) isClosing() bool { return s == Restarting || s == ShuttingDown || s == Final }

// Availability says whether a node is a cluster member and accepts processes. Each node publishes its own
// value.
type Availability int

// The values of Availability. The numbers are part of the protocol between nodes.
const (
	Serving   Availability = 0 // The node accepts new processes.
	Reserved  Availability = 1 // The node is a member, but is not chosen for any start.
	Draining  Availability = 2 // The node is reserved, and its managed processes move to other nodes.
	Withdrawn Availability = 3 // The node is not a member. It runs standalone, in the state OFF.
	Gone      Availability = 4 // The node has withdrawn permanently, so other nodes may forget it.
)

var availabilityNames = []string{"SERVING", "RESERVED", "DRAINING", "WITHDRAWN", "GONE"}

// String returns the upper-case name of the availability.
func (s Availability) String() string { return enumName(availabilityNames, int(s)) }

// IsMember reports whether a node with this availability belongs to the cluster.
func (s Availability) IsMember() bool { return s < Withdrawn }

// InstanceState is the state of a node as another node sees it.
type InstanceState int

// The instance states, in the order of Supvisors' codes.
const (
	InstanceStopped InstanceState = iota
	InstanceChecking
	InstanceChecked
	InstanceRunning
	InstanceFailed
	InstanceIsolated
)

var instanceStateNames = []string{"STOPPED", "CHECKING", "CHECKED", "RUNNING", "FAILED", "ISOLATED"}

// String returns Supvisors' name of the state.
func (s InstanceState) String() string { return enumName(instanceStateNames, int(s)) }

// ParseInstanceState returns the instance state of that name.
func ParseInstanceState(name string) (InstanceState, error) {
	return parseEnum[InstanceState]("instance state", instanceStateNames, name)
}

// MarshalText writes the name, so that maps and messages between nodes stay readable.
func (s InstanceState) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText reads the name.
func (s *InstanceState) UnmarshalText(text []byte) (err error) {
	*s, err = ParseInstanceState(string(text))
	return err
}

// isStable reports whether s is a lasting state, as opposed to a step of joining or failing.
func (s InstanceState) isStable() bool {
	return s == InstanceStopped || s == InstanceRunning || s == InstanceIsolated
}

// isActive reports whether the node is connecting, is connected, or has only just failed.
func (s InstanceState) isActive() bool {
	return s == InstanceChecking || s == InstanceChecked || s == InstanceRunning || s == InstanceFailed
}

// ApplicationState is the state of an application, derived from the states of its processes.
type ApplicationState int

// The application states, in the order of Supvisors' codes.
const (
	ApplicationStopped ApplicationState = iota
	ApplicationStarting
	ApplicationRunning
	ApplicationStopping
	ApplicationDeleted
)

var applicationStateNames = []string{"STOPPED", "STARTING", "RUNNING", "STOPPING", "DELETED"}

// String returns Supvisors' name of the state.
func (s ApplicationState) String() string { return enumName(applicationStateNames, int(s)) }

func enumName(names []string, i int) string {
	if i >= 0 && i < len(names) {
		return names[i]
	}
	return fmt.Sprintf("unknown(%d)", i)
}

func parseEnum[T ~int](what string, names []string, name string) (T, error) {
	if i := slices.Index(names, name); i >= 0 {
		return T(i), nil
	}
	return 0, fmt.Errorf("unknown %s %q", what, name)
}
