package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

var planFlag = flag{
	long:        "plan",
	kind:        rpc.Boolean,
	isLocal:     true,
	description: "show what would change, and change nothing",
}

var waitFlag = flag{
	long:        "wait",
	kind:        rpc.String,
	isLocal:     true,
	placeholder: "DURATION",
	description: "wait this long for a running roll-out to end",
}

// rolloutOptionFlags control how a new roll-out proceeds.
var rolloutOptionFlags = []flag{
	{long: "first", kind: rpc.String, placeholder: "NODE", description: "update this node first"},
	{long: "parallel", kind: rpc.Int, placeholder: "N", description: "after the first node, update N at a time"},
	{
		long:        "soak",
		kind:        rpc.Int,
		isSeconds:   true,
		placeholder: "DURATION",
		description: "how long changed programs must stay RUNNING on each node",
	},
	{long: "without-missing", kind: rpc.Boolean, description: "skip unreachable nodes"},
}

// rolloutFlags are the flags that the commands apply and deploy share.
var rolloutFlags = slices.Concat(rolloutOptionFlags, []flag{
	{
		long:        "back",
		kind:        rpc.Boolean,
		isLocal:     true,
		description: "roll back to the previous version, or to the given number",
	},
	{long: "follow", kind: rpc.Boolean, isLocal: true, description: "show the running roll-out, or the last one"},
})

// rejectWithFollow returns an error if --follow is combined with one of flags, or with a flag that controls a
// new roll-out.
func (in *invocation) rejectWithFollow(flags ...string) *usageError {
	for _, long := range append(flags, "first", "parallel", "soak", "without-missing") {
		if in.flagValues[long] != nil {
			return in.usageErrorf("--follow only shows a roll-out, so it cannot be combined with --%s", long)
		}
	}
	return nil
}

// validateRolloutFlags checks the values of rolloutFlags before anything is uploaded.
func (in *invocation) validateRolloutFlags() *usageError {
	soak, _ := in.flagValues["soak"].(int)
	switch {
	case in.flagValues["parallel"] == 0:
		return in.usageErrorf("--parallel must be at least 1")
	case soak > ops.MaxSoakSeconds:
		return in.usageErrorf("--soak must be between 0 and %d seconds", ops.MaxSoakSeconds)
	}
	return nil
}

// rolloutOptions converts the flags to the options of an RPC call. With --back, words may hold the version
// number for the rollback.
func rolloutOptions(in *invocation, words []string) (rpc.Map, error) {
	options := slices.Clone(in.rpcOptions)
	for i := range options {
		options[i].Name = strings.ReplaceAll(options[i].Name, "-", "_")
	}
	if !in.isSet("back") {
		return options, nil
	}
	number := 0
	if len(words) > 0 {
		number, _ = strconv.Atoi(words[0])
		if number < 1 {
			return nil, fmt.Errorf("--back: %q is not a version number", words[0])
		}
	}
	return append(options, rpc.Member{Name: "back", Value: number}), nil
}

// showOptions says how showRollout presents a roll-out.
type showOptions struct {
	subject rpc.Member
	// began is the time at which the command began its work. It is zero if another command started the roll-out.
	began time.Time
	// uploadTime is how long the command took to pack and send a version. It is 0 if the command has sent none.
	uploadTime time.Duration
	// isCancellation is true if the command has canceled the roll-out, so that a rollback is a success.
	isCancellation bool
	// printsAddresses is true if a success ends with the URLs of the app.
	printsAddresses bool
	// shown holds the progress lines that the user has already seen in a plan.
	shown []string
	// onInUse, if not nil, is called last if the new version stays in use, even if some of its processes do not run.
	onInUse func()
}

// showRollout follows a roll-out to its end, and sets the exit status.
func (c *control) showRollout(ctx context.Context, r ops.Rollout, o showOptions) error {
	name, isRelease := fmt.Sprint(o.subject.Value), o.subject.Name == "release"
	command, wanted := "apply", "done"
	if isRelease {
		command = "deploy " + name
	}
	if o.isCancellation {
		wanted = "back"
	}
	timerStart := cmp.Or(o.began, time.Now())
	f := follower{
		control:     c,
		subject:     o.subject,
		display:     c.newRolloutDisplay(timerStart),
		wantsOutput: isRelease && r.Serial > 0 || r.Migrator != "",
	}
	var addresses []string
	state, err := f.follow(ctx, r, o.shown)
	switch {
	case errors.Is(err, errNodeGone):
		c.failOnStderr(exitGeneric, "error: %s; %s --follow shows the roll-out from any node", err, command)
		return nil
	case err != nil:
		fmt.Fprintf(c.errOut, "the roll-out goes on; %s --follow shows it again\n", command)
		return err
	case state == "":
		c.printf("there was no roll-out yet")
		return nil
	case state != wanted:
		c.exitStatus = exitGeneric
	case o.printsAddresses:
		addresses = c.awaitAddresses(ctx, name, timerStart)
	}
	c.printDuration(o, f.times)
	c.adviseOnFailedRollout(f.failure)
	for _, line := range addresses {
		c.printLines(line)
	}
	if o.onInUse != nil && !f.isWithdrawn {
		o.onInUse()
	}
	return nil
}

// printLines prints a text that may quote the output of a program. It indents all lines after the first, so
// that they cannot be mistaken for messages of supervisorctl.
func (c *control) printLines(text string) {
	for i, line := range strings.Split(text, "\n") {
		c.printf("%s%s", strings.Repeat("    ", min(i, 1)), console.Sanitize(line))
	}
}

// printRolloutState prints a line about a roll-out that is still running or has not succeeded.
func (c *control) printRolloutState(r ops.Rollout) {
	state := r.State
	if state == "" || state == "done" {
		return
	}
	heading := "roll-out " + strconv.Itoa(r.Number) + " of " + r.Name + ": " + state + ": "
	if page, isTerminal := c.terminalPage(); isTerminal {
		page.Paragraphs(heading + cmp.Or(r.Summary, r.Text))
	} else {
		c.printLines(heading + r.Text)
	}
}

// originCells returns the table cells with the checksum, the time and the user of a configuration set or a
// release.
func originCells(sum string, since float64, user string) []string {
	return []string{fmt.Sprintf("%.8s", sum), time.Unix(int64(since), 0).Format(time.DateTime), cmp.Or(user, "-")}
}
