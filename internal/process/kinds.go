package process

import (
	"slices"
	"strings"
)

// The types in this file classify human-readable messages. Code must branch on these types, never on the
// message text. Their values are stored and sent to other nodes, so they must not change.

// SpawnErrKind classifies the text in SpawnErr. It is empty if there is no text.
type SpawnErrKind string

// The values of SpawnErrKind.
const (
	SpawnErrBadExit       SpawnErrKind = "bad_exit"       // The process exited with an unexpected code.
	SpawnErrTimeLimit     SpawnErrKind = "time_limit"     // The daemon stopped the run at its time_limit.
	SpawnErrRestartLimit  SpawnErrKind = "restart_limit"  // The process has used up its restart_limit.
	SpawnErrNodeLost      SpawnErrKind = "node_lost"      // The cluster lost the node on which the process ran.
	SpawnErrRefused       SpawnErrKind = "refused"        // The lease was refused, for example to a second owner.
	SpawnErrTakeoverCheck SpawnErrKind = "takeover_check" // The takeover_check has failed on this node.
	SpawnErrBadPage       SpawnErrKind = "bad_page"       // A deploy has rejected the page of the replica.
	SpawnErrNotReady      SpawnErrKind = "not_ready"      // The ready_check has not passed within ready_timeout.
	SpawnErrPortInUse     SpawnErrKind = "port_in_use"    // Another process listens on the port of the replica.
	SpawnErrOther         SpawnErrKind = "other"
)

// LogHint ends Supervisor's text about a process that exited too quickly.
const LogHint = " (process log may have details)"

// WaitKind classifies the text in Waiting. It is empty unless the start depends on other processes or hosts.
type WaitKind string

// The values of WaitKind.
const (
	WaitForDependencies  WaitKind = "dependencies"
	WaitForAddress       WaitKind = "address"        // Another host still uses the address.
	WaitForLease         WaitKind = "lease"          // The lease is requested, or another node holds it.
	WaitForMajority      WaitKind = "majority"       // The voters have not answered yet.
	WaitForEarlierLeases WaitKind = "earlier_leases" // The leases of an earlier majority must expire first.
	WaitForTakeoverCheck WaitKind = "takeover_check" // The lease is free, and the takeover_check is running.
)

// NameList holds names of processes, separated by spaces, which no name can contain. Unlike a slice, it keeps the
// structs that contain it comparable and immutable.
type NameList string

// NewNameList returns the list of the given names.
func NewNameList(names ...string) NameList { return NameList(strings.Join(names, " ")) }

// Names returns the names in the list.
func (l NameList) Names() []string { return strings.Fields(string(l)) }

// Has reports whether the list contains a name.
func (l NameList) Has(name string) bool { return slices.Contains(l.Names(), name) }

// With returns the list with a name appended, unless the list already contains that name.
func (l NameList) With(name string) NameList {
	if l.Has(name) {
		return l
	}
	return NewNameList(append(l.Names(), name)...)
}
