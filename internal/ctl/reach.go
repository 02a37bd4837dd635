package ctl

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/lib/transit"
)

// A node that is cut off still takes commands, so the success of a command does not mean that all members know of it.
// After each command that has changed the cluster, the client therefore names the members that lack the change.

// reachTimeout limits the query for those members. The daemon waits ops.SurveyTimeout for a silent member, and
// longer for a distant one.
const reachTimeout = 3*ops.SurveyTimeout + transit.MaxExtension

// absentStates lists the states in the result of ops.nodes with which a member takes no commands.
var absentStates = []string{"STOPPED", "FAILED", "ISOLATED", "UNKNOWN"}

// changeLog records what the running command has asked the daemon to change. Copies of the control share it.
type changeLog struct {
	hasActed          atomic.Bool
	hasStoredSettings atomic.Bool
	hasStoredTokens   atomic.Bool
	// requests has the lasting changes of Supvisors' commands. It is nil for other commands.
	requests *operation.RequestLog
}

// recordChange notes a request that changes something. A nil log records nothing.
func (l *changeLog) recordChange(traits ops.Traits) {
	if l == nil {
		return
	}
	l.hasActed.Store(true)
	if traits.StoresSettings {
		l.hasStoredSettings.Store(true)
	}
	if traits.StoresTokens {
		l.hasStoredTokens.Store(true)
	}
}

// newChangeLog returns the log for one command. Start, stop and restart need no log of their requests, because their
// runner has its own.
func newChangeLog(in *invocation) *changeLog {
	if in.family == familySupvisors {
		return &changeLog{requests: &operation.RequestLog{}}
	}
	return &changeLog{}
}

// recordCall notes a call that has ended with err, in case it makes a lasting change. A nil log records nothing.
func (l *changeLog) recordCall(node, method string, args []any, err error) {
	if l != nil && l.requests != nil {
		l.requests.Record(node, method, args, err)
	}
}

// reportUnsaved makes one of Supvisors' commands fail if no node could write its change to disk.
func (c *control) reportUnsaved(ctx context.Context, changes *changeLog) {
	if changes.requests == nil {
		return
	}
	for _, failure := range changes.requests.FindUnsaved(ctx, c.callNode) {
		c.printFailure(failure)
	}
}

// printFailure prints a failed event on standard error, and sets the exit status.
func (c *control) printFailure(failure ops.Event) {
	c.failOnStderr(exitGeneric, "%s: ERROR (%s)", console.Sanitize(failure.Name), console.Sanitize(failure.Text))
}

// hasChangedCluster reports whether a command has asked for a change that concerns all members. The commands of
// Supervisor and Supvisors keep their output, unless they have acted on replicas. The standard error of run belongs to
// the remote command, and a join token needs no other member.
func (l *changeLog) hasChangedCluster(in *invocation) bool {
	isExempt := in.name == "run" || in.name == "join-token" || in.isSet("plan")
	isForCluster := in.family == familyNative && in.scope() == scopeCluster && !isExempt
	return l.hasStoredSettings.Load() || l.hasActed.Load() && isForCluster
}

// warnOfMissedMembers names the members that a command has not reached, and those that could not store its change. The
// command fails only if no member could store a change to the tokens.
func (c *control) warnOfMissedMembers(ctx context.Context, in *invocation, changes *changeLog) {
	if !changes.hasChangedCluster(in) || c.exitStatus == exitInvalidArgs || c.exitStatus == exitStatusUnknown {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, reachTimeout)
	defer cancel()
	// The query fails in other ways if the server is Supervisor, or if the command has revoked the caller's own login.
	nodes, err := fetch[[]ops.Node](ctx, c.forNode(""), "ops.nodes")
	if errors.Is(err, context.DeadlineExceeded) {
		c.notef("warning: the daemon does not say which members %s has reached; check with supervisorctl nodes", in.name)
	}
	var absent, withoutTokens []string
	for _, n := range nodes {
		switch {
		case n.IsReachedByMaster:
		case slices.Contains(absentStates, n.State):
			absent = append(absent, n.Name)
		case n.StoreError != "" && changes.hasStoredSettings.Load() && c.exitStatus == exitSuccess:
			c.notef("warning: %s applies the change, but cannot store it yet: %s", n.Name, n.StoreError)
		case n.HasUnsavedTokens && changes.hasStoredTokens.Load() && c.exitStatus == exitSuccess:
			withoutTokens = append(withoutTokens, n.Name)
		}
	}
	if len(withoutTokens) > 0 && len(withoutTokens)+len(absent) == len(nodes) {
		c.failOnStderr(exitGeneric, "%s: %s", in.name, ops.DescribeUnsaved(strings.Join(withoutTokens, ", ")))
	}
	// A node that has left its cluster does not list itself, and has no members to reach.
	if 0 < len(absent) && len(absent) < len(nodes) {
		c.notef("warning: %s did not reach %s; supervisorctl nodes says why", in.name, strings.Join(absent, ", "))
	}
}
