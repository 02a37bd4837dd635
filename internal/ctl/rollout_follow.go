package ctl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/ctl/client"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// reconnectTimeout is how long a client that follows a roll-out waits for its node to respond again. A reload stops all
// programs of the node first.
const reconnectTimeout = 2 * time.Minute

// follower polls the daemon for the progress of one roll-out.
type follower struct {
	*control
	// subject names the configuration set, the app or the release.
	subject rpc.Member
	display rolloutDisplay
	// wantsOutput is true if the follower prints the output of the roll-out's commands, such as prepare.
	wantsOutput bool
	// shown holds the progress lines that the user has seen.
	shown  map[string]bool
	common commonOutput

	// serial identifies the roll-out. seen counts the progress lines, and cursor marks the output, received so far.
	serial, seen int
	cursor       string
	// times is nil until the daemon has sent the times of the roll-out's steps.
	times *ops.RolloutTimes
	// isWithdrawn is true once the daemon has reported a rollback.
	isWithdrawn bool
	// failure says why the roll-out has failed, or is nil.
	failure *progress.Failure
}

// commonOutput holds the lines with which the output of all nodes begins, so that a terminal shows them once.
type commonOutput struct {
	lines []string
	// matched counts the lines that each node has written. It is -1 once the node has written a different line.
	matched map[string]int
}

// dropRepeated omits the lines that another node has already printed. Once a node's output differs, all its later lines
// are kept.
func (c *commonOutput) dropRepeated(output []ops.OutputLine) (news []ops.OutputLine) {
	if c.matched == nil {
		c.matched = map[string]int{}
	}
	for _, line := range output {
		switch n := c.matched[line.Node]; {
		case n == len(c.lines):
			c.lines = append(c.lines, line.Text)
			c.matched[line.Node]++
		case n >= 0 && c.lines[n] == line.Text:
			c.matched[line.Node]++
			continue
		default:
			c.matched[line.Node] = -1
		}
		news = append(news, line)
	}
	return news
}

// awaitRollout waits for the end of a roll-out that another command has started.
func (c *control) awaitRollout(ctx context.Context, subject rpc.Member, r ops.Rollout) error {
	f := follower{control: c, subject: subject, display: blockerDisplay{control: c, began: time.Now()}}
	_, err := f.follow(ctx, r, nil)
	return err
}

// follow displays a roll-out until it ends, and returns its final state. It omits the progress lines in shown.
func (f *follower) follow(ctx context.Context, r ops.Rollout, shown []string) (state string, err error) {
	f.serial = r.Serial
	f.shown = map[string]bool{}
	for _, line := range shown {
		f.shown[line] = true
	}
	lines := r.Lines
	state, f.isWithdrawn, f.failure = r.State, r.Withdrawn, r.Failure
	// Command output must follow the first progress line, so the loop below polls even if the roll-out has
	// ended.
	if f.wantsOutput {
		lines = lines[:min(1, len(lines))]
		state = "running"
	}
	f.display.update(r, f.takeNewLines(lines), state != "running")
	for state == "running" {
		r, output, err := f.next(ctx)
		if err != nil {
			return "", err
		}
		if _, isTerminal := f.terminalPage(); isTerminal {
			output = f.common.dropRepeated(output)
		}
		for _, line := range output {
			f.printf("%s | %s", console.Sanitize(line.Node), console.Sanitize(line.Text))
		}
		state, f.isWithdrawn, f.failure = r.State, r.Withdrawn, r.Failure
		f.display.update(r, f.takeNewLines(r.Lines), state != "running")
	}
	return state, nil
}

// takeNewLines returns the lines that the user has not seen, and marks them as shown.
func (f *follower) takeNewLines(lines []string) (news []string) {
	for _, line := range lines {
		if !f.shown[line] {
			f.shown[line] = true
			news = append(news, line)
		}
	}
	f.seen = len(lines)
	return news
}

// next waits for the next state of the roll-out. It retries while the node is being upgraded or reloaded.
func (f *follower) next(ctx context.Context) (r ops.Rollout, output []ops.OutputLine, err error) {
	hide := f.display.showStatus()
	r, output, err = f.poll(ctx)
	hide()
	if !isRestarting(err) || ctx.Err() != nil {
		return r, output, err
	}
	fmt.Fprintf(f.errOut, "the node does not respond; waiting up to %v for it\n", reconnectTimeout)
	hide = f.display.showStatus()
	defer hide()
	deadline := time.Now().Add(reconnectTimeout)
	for isRestarting(err) && ctx.Err() == nil {
		if time.Now().After(deadline) {
			return ops.Rollout{}, nil, errNodeGone
		}
		pause(ctx)
		r, output, err = f.poll(ctx)
	}
	return r, output, err
}

var errNodeGone = fmt.Errorf("the node has not responded for %v, so the result of the roll-out is not known",
	reconnectTimeout)

func (f *follower) poll(ctx context.Context) (r ops.Rollout, output []ops.OutputLine, err error) {
	// A healthy node responds to this long poll within 20 seconds.
	ctx, cancel := context.WithTimeout(ctx, reconnectTimeout)
	defer cancel()
	options := rpc.Map{f.subject, {Name: "serial", Value: f.serial}, {Name: "seen", Value: f.seen}}
	if f.wantsOutput {
		withCursor := append(options, rpc.Member{Name: "cursor", Value: f.cursor})
		result, err := fetch[ops.RolloutOutput](ctx, f.control, "ops.rollout_output", withCursor)
		if err != nil {
			return ops.Rollout{}, nil, err
		}
		f.cursor = result.Cursor
		f.times = result.Times
		return result.Rollout, result.Output, nil
	}
	r, err = fetch[ops.Rollout](ctx, f.control, "ops.rollout", options)
	return r, nil, err
}

// isRestarting reports whether err can come from a daemon that is upgraded or reloaded, or from its proxy.
func isRestarting(err error) bool {
	if status, ok := errors.AsType[*rpc.StatusError](err); ok {
		unavailable := []int{http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout}
		return slices.Contains(unavailable, status.Code)
	}
	if unavailable, ok := errors.AsType[*client.UnavailableError](err); ok {
		return !unavailable.IsLoginRefused
	}
	_, isNetwork := errors.AsType[net.Error](err)
	return isNetwork || isFault(err, rpc.ShutdownState) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}
