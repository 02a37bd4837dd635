package ops

import (
	"cmp"
	"fmt"
)

// UnsavedMethod returns an [Unsaved].
const UnsavedMethod = "ops.unsaved"

// Unsaved lists the lasting changes that a node applies, but that no node could write to disk.
type Unsaved struct {
	// Node is the nick of the node. It is "" for a standalone daemon.
	Node string `xmlrpc:"node"`
	// Names has the sorted names of the changes of the kind ChangeOfProcess.
	Names   []string `xmlrpc:"names"`
	Changes []Change `xmlrpc:"changes,omitempty"`
	// Stored answers the option stored. It has the versions of the shared changes that the node has on disk.
	Stored []string `xmlrpc:"stored,omitempty"`
}

// A Change is the result of a user's command that is meant to survive a reboot.
type Change struct {
	Kind ChangeKind `xmlrpc:"kind"`
	Name string     `xmlrpc:"name"`
	// Version identifies a change that every node of the cluster stores. It is "" if only one node stores the change.
	Version string `xmlrpc:"-"`
}

// ChangeKind says what the name of a [Change] stands for.
type ChangeKind string

// The kinds of changes.
const (
	ChangeOfProcess ChangeKind = "process" // A start or stop of a namespec. "group:*" stands for a whole application.
	ChangeOfProgram ChangeKind = "program" // A program was disabled or enabled, or its numprocs was changed.
	ChangeOfDrain   ChangeKind = "drain"   // The node was drained or undrained. The name is empty.
)

// DescribeUnsaved returns why a command has failed whose change a node has only in memory. node may be "".
func DescribeUnsaved(node string) string {
	return fmt.Sprintf("the change applies, but may not survive a restart, because %s cannot write it to disk; "+
		"supervisorctl doctor shows the cause", cmp.Or(node, "the daemon"))
}
