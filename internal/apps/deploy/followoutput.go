package deploy

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/deploy/peercall"
	"github.com/supvisors/supvisors/internal/apps/methods"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster/node/peerconn"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// outputPause is a delay that batches output lines, so that a verbose command causes few requests between
	// nodes.
	outputPause = 200 * time.Millisecond
	// outputTimeout is how long a node may take to send the output that it has.
	outputTimeout = 3 * time.Second
)

// outputCursor records how much of each node's command output a client has received. The client gets it as an
// opaque string.
type outputCursor struct {
	Nodes map[string]outputPosition `json:"nodes,omitempty"`
	Ended bool                      `json:"ended,omitempty"` // Ended is true if no more output will follow.
}

// FollowOutput implements methods.Rollouts.
func (p *Part) FollowOutput(
	ctx context.Context, subject rollout.Subject, serial, seen int, cursorText string,
) (ops.RolloutOutput, error) {
	var cursor outputCursor
	if cursorText != "" && json.Unmarshal([]byte(cursorText), &cursor) != nil {
		return ops.RolloutOutput{}, rpc.NewFault(rpc.IncorrectParameters, "cursor must come from an earlier response")
	}
	if subject.Kind() != rollout.Set {
		subject = p.snapshot().subjectToFollow(subject.Name())
	}
	if serial == 0 {
		serial = rolloutFor(p.snapshot().Rollouts, subject).ID.Serial
		seen = 0
	}
	if p.authorize(caller.From(ctx), subject) != nil {
		cursor = outputCursor{Ended: true}
	}
	p.awaitProgress(ctx, subject, serial, seen, cursor)
	if err := ctx.Err(); err != nil {
		return ops.RolloutOutput{}, err
	}

	// The state is read before the output, so that the response includes all output that was written before
	// that state.
	var result ops.RolloutOutput
	now := p.snapshot()
	r, wasOvertaken := rolloutFor(now.Rollouts, subject), now.wasOvertaken(subject, serial)
	switch {
	case p.ctx.Err() != nil && !r.Phase.Ended():
		return result, supervisor.ErrShuttingDown
	case r.ID.Serial < serial && !wasOvertaken: // This node has not learned of the roll-out yet.
		result.Rollout = ops.Rollout{Serial: serial, State: rollout.Preparing.State()}
	case r.ID.Serial > serial, wasOvertaken:
		var err error
		result.Rollout, err = p.Follow(ctx, subject, serial, seen)
		if err != nil {
			return result, err
		}
	default:
		result.Rollout = p.describeForFollower(ctx, r)
		result.Times = methods.TimesOf(r)
		result.Output, cursor = p.collectOutput(ctx, r, cursor)
	}
	text, err := json.Marshal(cursor)
	result.Cursor = string(text)
	return result, err
}

// awaitProgress waits until a roll-out enters another phase or has more than seen lines, until a node has output
// beyond the cursor, or for outputWait.
func (p *Part) awaitProgress(ctx context.Context, subject rollout.Subject, serial, seen int, cursor outputCursor) {
	var watchers sync.WaitGroup
	defer watchers.Wait()
	ctx, cancel := context.WithTimeout(ctx, outputWait)
	defer cancel()
	now, err := p.await(ctx, func(now *snapshot) bool {
		return rolloutFor(now.Rollouts, subject).ID.Serial >= serial || now.wasOvertaken(subject, serial)
	})
	if err != nil {
		return
	}
	phase := methods.PhaseOf(rolloutFor(now.Rollouts, subject))
	hasProgressed := func(now *snapshot) bool {
		r := rolloutFor(now.Rollouts, subject)
		return serial == 0 || r.ID.Serial != serial || r.Phase.Ended() || len(r.ProgressLines()) > seen ||
			methods.PhaseOf(r) != phase
	}
	if hasProgressed(now) {
		return
	}
	r := rolloutFor(now.Rollouts, subject)
	for _, node := range p.outputNodes(r, cursor) {
		watchers.Go(func() {
			q := cursor.request(r, node)
			q.Wait = true
			response, err := peercall.Call(ctx, p.peerClient, node, outputPath, p.serveOutput, q)
			if err != nil || response.Next == q.After {
				return
			}
			select {
			case <-time.After(outputPause):
				cancel()
			case <-ctx.Done():
			}
		})
	}
	_, _ = p.await(ctx, hasProgressed) // The caller reads the state itself, even after a timeout.
}

// collectOutput fetches the output beyond a cursor from all nodes of a roll-out, and returns it with the next cursor.
func (p *Part) collectOutput(
	ctx context.Context, r rollout.Rollout, cursor outputCursor,
) ([]ops.OutputLine, outputCursor) {
	ctx, cancel := transit.WithTimeout(ctx, outputTimeout)
	defer cancel()
	nodes := p.outputNodes(r, cursor)
	responses := make([]outputResponse, len(nodes))
	errs := make([]error, len(nodes))
	var requests sync.WaitGroup
	for i, node := range nodes {
		requests.Go(func() {
			q := cursor.request(r, node)
			responses[i], errs[i] = peercall.Call(ctx, p.peerClient, node, outputPath, p.serveOutput, q)
		})
	}
	requests.Wait()

	var output []ops.OutputLine
	isPastLastCommand := !r.ReusesVersion && r.Phase > rollout.Migrating && len(r.AfterNodes) == 0
	hasEnded := r.Phase.Ended() || isPastLastCommand
	next := outputCursor{Nodes: map[string]outputPosition{}, Ended: cursor.Ended || hasEnded}
	for _, node := range r.Nodes {
		next.Nodes[node] = cursor.Nodes[node]
	}
	for i, node := range nodes {
		lines := responses[i].Lines
		switch {
		case errs[i] == nil:
			next.Nodes[node] = responses[i].Next
		case next.Ended:
			reason := base.OneLine(peerconn.Cause(errs[i]).Error())
			lines = []string{"[its output cannot be fetched: " + reason + "]"}
		default:
			lines = nil // The next request tries again.
		}
		for _, line := range lines {
			output = append(output, ops.OutputLine{Node: node, Text: line})
		}
	}
	return output, next
}

// outputNodes returns the nodes of a roll-out that may have output beyond a cursor, and can be asked for it.
func (p *Part) outputNodes(r rollout.Rollout, cursor outputCursor) []string {
	if cursor.Ended {
		return nil
	}
	up := append(p.members(p.view()).up, p.deps.NodeName)
	return slices.DeleteFunc(slices.Clone(nodesWithOutput(r)), func(node string) bool { return !slices.Contains(up, node) })
}

// nodesWithOutput returns the nodes whose output belongs to a roll-out. In a rollback, a node that lacks the version
// prepares it at its turn. Before that, a node may still have the output of the version's deploy.
func nodesWithOutput(r rollout.Rollout) []string {
	switch {
	case !r.ReusesVersion:
		return r.Nodes
	case r.Phase.Ended() && r.To.Number > 0:
		return r.Nodes[:r.StartedNodes]
	}
	return nil
}

func (c outputCursor) request(r rollout.Rollout, node string) outputRequest {
	return outputRequest{Subject: r.Subject, Number: r.To.Number, Sum: r.To.Sum, After: c.Nodes[node]}
}
