package rules

import "strings"

// Identifiers lists the nodes on which a process or application may run, as set by an identifiers element.
// Names holds node names, stereotypes and unknown names in file order, with aliases expanded and duplicates
// removed. The zero value allows no node.
type Identifiers struct {
	All   bool     // All allows every node. It is set by "*", or by "#" or "@" without names.
	Hash  bool     // Hash ("#") assigns the Nth process to the Nth node, wrapping around.
	At    bool     // At ("@") assigns the Nth process to the Nth node, and extra processes to none.
	Names []string // Names is empty if All is set.
}

// String returns the list in the syntax of a rules file, or "" if no node is allowed.
func (ids Identifiers) String() string {
	var all []string
	if ids.At {
		all = append(all, "@")
	}
	if ids.Hash {
		all = append(all, "#")
	}
	if ids.All && all == nil {
		all = append(all, "*")
	}
	return strings.Join(append(all, ids.Names...), ",")
}

// Application holds the effective rules of one application.
type Application struct {
	Managed bool // Managed reports whether an element matches. If not, the other fields hold defaults.

	Distribution Distribution
	// Identifiers lists the allowed nodes. If Identifiers.Hash is set, Number selects the node. Identifiers.At
	// is never set.
	Identifiers Identifiers
	// Number is the N in an application name such as x-N or x_N, starting at 1. It is set only with
	// Identifiers.Hash.
	Number int

	StartSequence    int // StartSequence orders the start of applications; 0 means no automatic start.
	StopSequence     int // StopSequence orders the stop of applications; the highest stops first.
	StartingStrategy StartingStrategy
	StartingFailure  StartingFailureStrategy // StartingFailure is the default for its processes.
	RunningFailure   RunningFailureStrategy  // RunningFailure is the default for its processes.
	Partition        PartitionPolicy         // Partition is the default for its processes.
	Formula          *Formula                // Formula is the operational_status rule, or nil.

	// Warning explains why "#" or "@" in the identifiers rule cannot apply to this application. It is normally
	// empty.
	Warning string
}

// Program holds the effective rules of one process, including the defaults from its application.
type Program struct {
	Identifiers     Identifiers
	StartSequence   int // StartSequence orders starts in the application; 0 means no automatic start.
	StopSequence    int // StopSequence orders stops in the application; the highest stops first.
	Required        bool
	WaitExit        bool // WaitExit pauses the start sequence until the process has exited.
	ExpectedLoad    int  // ExpectedLoad is a percentage from 0 to 100.
	StartingFailure StartingFailureStrategy
	RunningFailure  RunningFailureStrategy
	Partition       PartitionPolicy
	Scope           StepScope // Scope is AutoScope unless the program has WaitExit and a StartSequence.
}
