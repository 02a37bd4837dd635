package ctl

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process/pattern"
)

// usageError is a mistake in a command line. The command does not run.
type usageError struct {
	status int
	text   string
	// isOriginal marks a refusal that Supervisor or Supvisors has too. Scripts know those, so they come after the check
	// of the server and on standard output.
	isOriginal bool
	showsHelp  bool // the help of the command follows the text
}

// originalError returns a refusal with the status and text of Supervisor or Supvisors.
func originalError(status int, format string, args ...any) *usageError {
	return &usageError{status: status, text: fmt.Sprintf(format, args...), isOriginal: true}
}

func (e *usageError) withHelp() *usageError {
	e.showsHelp = true
	return e
}

// usageErrorf returns a refusal that neither Supervisor nor Supvisors has.
func (cmd *command) usageErrorf(format string, args ...any) *usageError {
	return &usageError{status: exitInvalidArgs, text: cmd.name + ": " + fmt.Sprintf(format, args...)}
}

// findMistake checks an invocation against its row of the table, and returns nil if the command may run. The refusals
// of Supervisor and Supvisors come first, so that they keep their text and status.
func (in *invocation) findMistake() *usageError {
	limit := max(in.least, in.most)
	hasSurplus := in.most != many && len(in.names) > limit
	if len(in.names) < in.least || hasSurplus && in.wants != "" && (in.refusesSurplus || in.family == ours) {
		return in.countError()
	}
	if in.strategies != nil && !slices.Contains(in.strategies, in.names[0]) {
		return in.strategyError()
	}
	if in.validate != nil {
		if mistake := in.validate(in); mistake != nil {
			return mistake
		}
	}
	switch {
	case in.unknown != "":
		return in.usageErrorf("option %s not recognized; see %s --help", in.unknown, in.name)
	case hasSurplus:
		return in.usageErrorf("unexpected argument %q; see %s --help", in.names[limit], in.name)
	case in.isClusterWide && in.text("nodes") != "":
		return in.validateClusterWideNodes()
	}
	return nil
}

// validateClusterWideNodes refuses --nodes where the cluster would act on other nodes than those named.
func (in *invocation) validateClusterWideNodes() *usageError {
	nodes := in.text("nodes")
	isLocal := in.strategies != nil && in.names[0] == "LOCAL"
	switch {
	case isLocal && (nodes == "all" || strings.Contains(nodes, ",") || pattern.Is(nodes)):
		return in.usageErrorf("with LOCAL, --nodes must name one node, because a process starts only once")
	case isLocal, nodes == "all":
		return nil
	case in.strategies != nil:
		return in.usageErrorf("%s chooses the node itself; use LOCAL with --nodes, or leave out --nodes", in.names[0])
	}
	return in.usageErrorf("--nodes cannot limit a stop in the whole cluster; use stop --nodes %s", nodes)
}

// countWords returns the number of arguments as Supervisor counts them: with the modifier.
func (in *invocation) countWords() int {
	if in.modifier != "" {
		return len(in.names) + 1
	}
	return len(in.names)
}

// countError returns the refusal of too few or too many arguments. Each family has its own wording.
func (cmd *command) countError() *usageError {
	switch {
	case cmd.family == ours:
		return cmd.usageErrorf("%s", cmd.wants)
	case cmd.family == supvisors:
		return originalError(exitInvalidArgs, "ERROR: %s %s", cmd.name, cmd.wants).withHelp()
	case cmd.name == "start":
		return originalError(exitInvalidArgs, "Error: %s %s", cmd.name, cmd.wants).withHelp()
	}
	return originalError(exitGeneric, "Error: %s %s", cmd.name, cmd.wants).withHelp()
}

// strategyError returns Supvisors' refusal of an unknown strategy.
func (in *invocation) strategyError() *usageError {
	about := " for " + in.name + "."
	if in.name == "restart_process" { // Supvisors words this one differently
		about = "=" + in.names[0] + "."
	}
	choices := ini.ReprList(in.strategies)
	return originalError(exitInvalidArgs, "ERROR: unknown strategy%s use one of %s", about, choices).withHelp()
}

// reportMistake prints a refusal and sets the exit status.
func (c *control) reportMistake(ctx context.Context, cmd *command, mistake *usageError) error {
	if !mistake.isOriginal {
		c.refuse(mistake.status, "%s", mistake.text)
		return nil
	}
	if ok, err := c.checkFor(ctx, cmd); err != nil || !ok {
		return err
	}
	if mistake.showsHelp {
		return c.usage(mistake.status, cmd, "%s", mistake.text)
	}
	c.fail(mistake.status, "%s", mistake.text)
	return nil
}
