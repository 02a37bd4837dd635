package ctl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/ctl/client"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// reconnectTimeout is how long a client that follows a roll-out waits for its node to respond again. A reload stops all
// programs of the node first.
const reconnectTimeout = 2 * time.Minute

// followRollout prints the progress lines of a roll-out until it ends, and returns its final state. subject
// names the configuration set or the release. Unless printOutput is nil, it receives the output of the
// release's commands.
func (c *control) followRollout(ctx context.Context, subject rpc.Member, r record,
	print func(line string), printOutput func(node, text string)) (state string, err error) {
	f := follower{control: c, subject: subject, serial: r.number("serial"), began: time.Now(), latest: r}
	f.wantsOutput = printOutput != nil && subject.Name == "release" && f.serial > 0
	printed := map[string]bool{}
	printNew := func(lines []string) {
		for _, line := range lines {
			if !printed[line] {
				printed[line] = true
				print(line)
			}
		}
		f.seen = len(lines)
	}

	lines := r.strings("lines")
	state = r.text("state")
	// Command output must follow the first progress line, so the loop below polls even if the roll-out has
	// ended.
	if f.wantsOutput {
		lines = lines[:min(1, len(lines))]
		state = "running"
	}
	printNew(lines)
	for state == "running" {
		r, output, err := f.next(ctx)
		if err != nil {
			return "", err
		}
		f.latest = r
		for _, line := range output {
			printOutput(line.text("node"), line.text("text"))
		}
		printNew(r.strings("lines"))
		state = r.text("state")
	}
	return state, nil
}

// follower polls the daemon for the progress of one roll-out.
type follower struct {
	*control
	subject      rpc.Member
	serial, seen int
	wantsOutput  bool
	cursor       string
	// began is the time at which the client began to follow, and latest is the last known state of the roll-out.
	began  time.Time
	latest record
}

// next waits for the next state of the roll-out. It retries while the node is being upgraded or reloaded.
func (f *follower) next(ctx context.Context) (r record, output []record, err error) {
	r, output, err = f.poll(ctx)
	if !isRestarting(err) || ctx.Err() != nil {
		return r, output, err
	}
	fmt.Fprintf(f.errOut, "the node does not respond; waiting up to %v for it\n", reconnectTimeout)
	deadline := time.Now().Add(reconnectTimeout)
	for isRestarting(err) && ctx.Err() == nil {
		if time.Now().After(deadline) {
			return nil, nil, errNodeGone
		}
		pause(ctx)
		r, output, err = f.poll(ctx)
	}
	return r, output, err
}

var errNodeGone = fmt.Errorf("the node has not responded for %v, so the result of the roll-out is not known",
	reconnectTimeout)

func (f *follower) poll(ctx context.Context) (r record, output []record, err error) {
	// A healthy node responds to this long poll within 20 seconds.
	ctx, cancel := context.WithTimeout(ctx, reconnectTimeout)
	defer cancel()
	if f.console.IsFullTerminal() {
		hide := console.ShowStatus(f.out, summarizeRollout(f.latest), f.began)
		defer hide()
	}
	options := rpc.Map{f.subject, {Name: "serial", Value: f.serial}, {Name: "seen", Value: f.seen}}
	if f.wantsOutput {
		r, err = f.callRecord(ctx, "ops.rollout_output", append(options, rpc.Member{Name: "cursor", Value: f.cursor}))
		if err == nil {
			f.cursor = r.text("cursor")
			return r.nested("rollout"), r.structs("output"), nil
		}
		// An earlier release lacks ops.rollout_output. It responds with Forbidden if the user may access only
		// some programs.
		if !isFault(err, rpc.UnknownMethod) && !isFault(err, rpc.Forbidden) {
			return nil, nil, err
		}
		f.wantsOutput = false
	}
	r, err = f.callRecord(ctx, "ops.rollout", options)
	return r, nil, err
}

// summarizeRollout describes a running roll-out in one line. Earlier releases do not report the progress of each node.
func summarizeRollout(r record) string {
	nodes := r.structs("progress")
	byState := map[string][]string{}
	for _, node := range nodes {
		byState[node.text("state")] = append(byState[node.text("state")], node.text("node"))
	}
	switch {
	case r.boolean("withdrawn"):
		return "rolling back"
	case len(nodes) <= 1:
		return "rolling out"
	}
	text := fmt.Sprintf("rolling out: %d of %d nodes done", len(byState["healthy"])+len(byState["changed"]), len(nodes))
	if changing := byState["changing"]; len(changing) > 0 {
		text += "; changing " + strings.Join(changing, ", ")
	}
	if leftOut := byState["left_out"]; len(leftOut) > 0 {
		text += "; left out " + strings.Join(leftOut, ", ")
	}
	return text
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
