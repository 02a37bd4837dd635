package ops

import (
	"cmp"
	"fmt"
	"strings"
)

// UnsavedMethod returns an [Unsaved]. Releases up to 0.6 do not have it.
const UnsavedMethod = "ops.unsaved"

// Unsaved lists the starts and stops that a node applies, but could not write to disk.
type Unsaved struct {
	// Node is the nick of the node. It is "" for a standalone daemon.
	Node string `xmlrpc:"node"`
	// Names has the sorted namespecs. "group:*" stands for the start or stop of a whole application.
	Names []string `xmlrpc:"names"`
}

// Warning returns the sentence that a start or stop prints.
func (u Unsaved) Warning() string {
	const maxNames = 5
	names := strings.Join(u.Names[:min(len(u.Names), maxNames)], ", ")
	if len(u.Names) > maxNames {
		names += fmt.Sprintf(" and %d more", len(u.Names)-maxNames)
	}
	return describeUnsaved(cmp.Or(u.Node, "the daemon"), "the start or stop of "+names)
}

// DescribeUnsavedTokens returns the warning of the token commands for a node with [HostInfo.HasUnsavedTokens].
func DescribeUnsavedTokens(node string) string {
	return describeUnsaved(node, "the change to the tokens")
}

func describeUnsaved(node, change string) string {
	return fmt.Sprintf("%s cannot write %s to disk, so that change may not survive a restart; "+
		"supervisorctl doctor shows the cause", node, change)
}
