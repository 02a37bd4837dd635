package ops

import (
	"regexp"
	"strings"
	"sync"
)

// An XML-RPC fault has only a code and a text, and Python's client rejects any further member. So the words below are
// the kinds of the faults that have no code of their own. They are part of the protocol, and only this file reads them.
// Scripts read those faults, so the daemon adds no advice to them; the client prints the advice for each kind.

// A RefusalKind classifies a fault. Its value is the words that the daemon writes into the text.
type RefusalKind string

// The values of RefusalKind.
const (
	NoSuchApp   RefusalKind = "no app has that name"
	NotDeployed RefusalKind = "is not a deployed app"
	NoFleet     RefusalKind = "set fleet=true in [supervisord]"
	// NoMajority is also how, as the manual promises, a script recognizes a node without a majority.
	NoMajority RefusalKind = "no majority"
)

// IsIn reports whether the text of a fault has the kind. A fault that speaks of several nodes may have several kinds.
func (k RefusalKind) IsIn(fault string) bool { return strings.Contains(fault, string(k)) }

var drainedNode = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`; (\S+): it is DRAINING\b`) })

// DrainedNodes returns the nodes that a fault rejects for a replica because they are drained.
func DrainedNodes(fault string) (nodes []string) {
	for _, match := range drainedNode().FindAllStringSubmatch(fault, -1) {
		nodes = append(nodes, match[1])
	}
	return nodes
}
