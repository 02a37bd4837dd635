package ops

import (
	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/lib/git"
)

// Rollout describes a roll-out to RPC clients. All fields are empty if there has been no roll-out.
type Rollout struct {
	// Name is the name of the configuration set or the release.
	Name string `xmlrpc:"name"`
	// Number is the number of the version that is rolled out.
	Number int `xmlrpc:"number"`
	// Commit is the Git commit of the version, or nil if it is unknown.
	Commit *git.Commit `xmlrpc:"commit,omitempty"`
	// Set equals Number for a configuration set, and is 0 for a release.
	Set int `xmlrpc:"set"`
	// Migrator is the node that runs the prepare_once commands of a set. It is empty if the roll-out has none.
	Migrator string `xmlrpc:"migrator,omitempty"`
	// Serial is the sequence number of this roll-out among those with the same name.
	Serial int    `xmlrpc:"serial"`
	User   string `xmlrpc:"user"`
	// Node is the node that is being updated, or the node on which the roll-out failed.
	Node string `xmlrpc:"node"`
	// Text is the reason for a rollback, or otherwise the last progress line.
	Text  string `xmlrpc:"text"`
	State string `xmlrpc:"state"`
	// Withdrawn is true if the nodes are rolling back or have rolled back.
	Withdrawn bool     `xmlrpc:"withdrawn"`
	Lines     []string `xmlrpc:"lines"`
	// Failing lists the processes that should be running but are not, each with the reason.
	Failing []string `xmlrpc:"failing"`
	// Cause says why the roll-out has failed. It is empty if nothing has failed.
	Cause string `xmlrpc:"cause"`
	// Progress lists the nodes in the order in which they change.
	Progress []NodeProgress `xmlrpc:"progress"`
	// RollbackTo is the number of the version that a rollback without a number would restore, or 0 if there is none.
	RollbackTo int `xmlrpc:"rollback_to"`
	// Phase is empty once the roll-out has ended.
	Phase RolloutPhase `xmlrpc:"phase"`
	// Notes has the typed form of each element of Lines.
	Notes []progress.Note `xmlrpc:"notes,omitempty"`
	// Failure has the parts of Cause. It is nil if nothing has failed.
	Failure *progress.Failure `xmlrpc:"failure,omitempty"`
	// Summary is the failure in one line. Unless it is empty, lists show it instead of Text.
	Summary string `xmlrpc:"summary,omitempty"`
}

// SetNotes sets Notes, and derives Lines from them.
func (r *Rollout) SetNotes(notes []progress.Note) { r.Notes, r.Lines = notes, progress.Lines(notes) }

// NodeProgress is the state of one node in a roll-out.
type NodeProgress struct {
	Node  string `xmlrpc:"node"`
	State string `xmlrpc:"state"` // State is a value of rollout.NodeState.
}

// RolloutOutput is the result of ops.rollout_output.
type RolloutOutput struct {
	Rollout Rollout `xmlrpc:"rollout"`
	// Output has the lines that were written after the cursor in the request.
	Output []OutputLine `xmlrpc:"output"`
	// Cursor is the value that the client passes in its next request to get only newer output.
	Cursor string `xmlrpc:"cursor"`
	// Times is nil unless the roll-out is done.
	Times *RolloutTimes `xmlrpc:"times,omitempty"`
}

// RolloutTimes has the seconds that the steps of a roll-out have taken; see rollout.Times.
type RolloutTimes struct {
	Prepare     float64 `xmlrpc:"prepare"`
	PrepareOnce float64 `xmlrpc:"prepare_once"`
	Starts      float64 `xmlrpc:"starts"`
	Soak        float64 `xmlrpc:"soak"`
	After       float64 `xmlrpc:"after"`
}

// OutputLine is a line of output from a version's prepare or prepare_once command on one node.
type OutputLine struct {
	Node string `xmlrpc:"node"`
	Text string `xmlrpc:"text"`
}
