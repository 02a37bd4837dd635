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

	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// maxSoakSeconds is the longest soak that the daemon accepts.
const maxSoakSeconds = 24 * 60 * 60

// rolloutFlags are those that apply and deploy share.
var rolloutFlags = []flag{
	{long: "first", kind: rpc.String, value: "NODE", about: "begin with this node"},
	{long: "parallel", kind: rpc.Int, value: "N", about: "change N nodes at a time after the first"},
	{long: "soak", kind: rpc.Int, value: "SECONDS", about: "watch the changed programs this long before going on"},
	{long: "without-missing", kind: rpc.Boolean, about: "proceed although nodes are missing"},
	{long: "back", kind: rpc.Boolean, mine: true, about: "roll back to the previous version, or to the given number"},
	{long: "follow", kind: rpc.Boolean, mine: true, about: "show the running roll-out, or the last one"},
}

// refuseWithFollow refuses flags that have no effect on a roll-out that is only watched.
func (in *invocation) refuseWithFollow(flags ...string) *usageError {
	for _, long := range append(flags, "first", "parallel", "soak", "without-missing") {
		if in.given[long] != nil {
			return in.usageErrorf("--follow only shows a roll-out, so it cannot be combined with --%s", long)
		}
	}
	return nil
}

// validateRolloutFlags checks the values of rolloutFlags before anything is uploaded.
func (in *invocation) validateRolloutFlags() *usageError {
	soak, _ := in.given["soak"].(int)
	switch {
	case in.given["parallel"] == 0:
		return in.usageErrorf("--parallel must be at least 1")
	case soak > maxSoakSeconds:
		return in.usageErrorf("--soak must be between 0 and %d seconds", maxSoakSeconds)
	}
	return nil
}

// rolloutOptions returns the flags as members of a call. With --back, words has the number of the version or nothing.
func rolloutOptions(in *invocation, words []string) (rpc.Map, error) {
	options := slices.Clone(in.members)
	for i := range options {
		options[i].Name = strings.ReplaceAll(options[i].Name, "-", "_")
	}
	if !in.is("back") {
		return options, nil
	}
	number := 0
	if len(words) > 0 {
		number, _ = strconv.Atoi(words[0])
		if number < 1 {
			return nil, fmt.Errorf("--back: %q is no number", words[0])
		}
	}
	return append(options, rpc.Member{Name: "back", Value: number}), nil
}

// showRollout follows a roll-out, and fails unless it ends in the wanted state.
func (c *control) showRollout(ctx context.Context, in *invocation, subject rpc.Member, r record, wanted string) error {
	state, err := c.followRollout(ctx, subject, r, c.printLines, func(node, text string) {
		c.printf("%s | %s", console.Sanitize(node), console.Sanitize(text))
	})
	switch {
	case errors.Is(err, errNodeGone):
		c.refuse(exitGeneric, "error: %s; %s --follow shows it, also on another node", err, in.name)
		return nil
	case err != nil:
		fmt.Fprintf(c.errOut, "the roll-out goes on; %s --follow shows it again\n", in.name)
	case state == "":
		c.printf("there was no roll-out yet")
	case state != wanted:
		c.exit = exitGeneric
	}
	return err
}

// printLines prints a text that may quote the output of a program. Its further lines are indented, so that they cannot pass for the shell's own.
func (c *control) printLines(text string) {
	for i, line := range strings.Split(text, "\n") {
		c.printf("%s%s", strings.Repeat("    ", min(i, 1)), console.Sanitize(line))
	}
}

// refusedOps tells why the daemon refuses a call, in its own words.
func (c *control) refusedOps(in *invocation, err error) error {
	switch _, fault := asFault(err); {
	case !fault || isFault(err, rpc.Forbidden):
		return err
	case isFault(err, rpc.UnknownMethod):
		c.refuse(exitGeneric, "%s: this server does not know it", in.name)
	case isFault(err, rpc.IncorrectParameters):
		c.refuse(exitInvalidArgs, "%s: %s", in.name, reason(err))
	default:
		for line := range strings.SplitSeq(reason(err), "\n") {
			c.refuse(exitGeneric, "error: %s", line)
		}
	}
	return nil
}

// tellRollout adds a line about a roll-out that runs or that went wrong.
func (c *control) tellRollout(r record) {
	if state := r.text("state"); state != "" && state != "done" {
		c.printLines("roll-out " + r.text("number") + " of " + r.text("name") + ": " + state + ": " + r.text("text"))
	}
}

// origin returns the columns with the sum, the time and the user of a set or a release.
func origin(r record) []string {
	return []string{fmt.Sprintf("%.8s", r.text("sum")), time.Unix(int64(r.seconds("since")), 0).Format(time.DateTime),
		cmp.Or(r.text("user"), "-")}
}
