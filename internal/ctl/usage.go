package ctl

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/pattern"
)

// usageError is a mistake in a command line. The command does not run.
type usageError struct {
	status int
	text   string
	// isOriginal marks an error that Supervisor or Supvisors also reports. For compatibility with scripts, such
	// an error is printed on standard output, and only after the server check.
	isOriginal bool
	// showsHelp is set if the command's help text is printed after the error.
	showsHelp bool
}

// originalError returns a usage error with the exit status and text of Supervisor or Supvisors.
func originalError(status int, format string, args ...any) *usageError {
	return &usageError{status: status, text: fmt.Sprintf(format, args...), isOriginal: true}
}

func (e *usageError) withHelp() *usageError {
	e.showsHelp = true
	return e
}

// usageErrorf returns a usage error that neither Supervisor nor Supvisors has.
func (cmd *command) usageErrorf(format string, args ...any) *usageError {
	return &usageError{status: exitInvalidArgs, text: cmd.name + ": " + fmt.Sprintf(format, args...)}
}

// findUsageError validates the arguments against the command table, and returns nil if the command may run. The
// checks of Supervisor and Supvisors come first, so that their errors keep their text and exit status.
func (in *invocation) findUsageError() *usageError {
	limit := max(in.minArgs, in.maxArgs)
	hasSurplus := in.maxArgs != unlimited && len(in.names) > limit
	hasSurplusMessage := in.argCountMessage != "" && (in.originalRejectsExtraArgs || in.family == familyNative)
	if len(in.names) < in.minArgs || hasSurplus && hasSurplusMessage {
		return in.countError()
	}
	if in.strategies != nil && !slices.Contains(in.strategies, in.names[0]) {
		return in.strategyError()
	}
	if in.validate != nil {
		if usageErr := in.validate(in); usageErr != nil {
			return usageErr
		}
	}
	switch {
	case in.unknownFlag != "":
		return in.usageErrorf("option %s not recognized; see %s --help", in.unknownFlag, in.name)
	case hasSurplus:
		return in.usageErrorf("unexpected argument %q; see %s --help", in.names[limit], in.name)
	case in.isClusterWide && in.text("nodes") != "":
		return in.validateClusterWideNodes()
	}
	return nil
}

// validateClusterWideNodes rejects --nodes if the cluster would act on other nodes than the named ones.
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

// countWords returns the number of arguments including the modifier, which is how Supervisor counts them.
func (in *invocation) countWords() int {
	if in.modifier != "" {
		return len(in.names) + 1
	}
	return len(in.names)
}

// countError returns the error for too few or too many arguments. Each command family has its own wording.
func (cmd *command) countError() *usageError {
	switch {
	case cmd.family == familyNative:
		return cmd.usageErrorf("%s", cmd.argCountMessage)
	case cmd.family == familySupvisors:
		return originalError(exitInvalidArgs, "ERROR: %s %s", cmd.name, cmd.argCountMessage).withHelp()
	case cmd.name == "start":
		return originalError(exitInvalidArgs, "Error: %s %s", cmd.name, cmd.argCountMessage).withHelp()
	}
	return originalError(exitGeneric, "Error: %s %s", cmd.name, cmd.argCountMessage).withHelp()
}

// strategyError returns the error that Supvisors prints for an unknown strategy.
func (in *invocation) strategyError() *usageError {
	about := " for " + in.name + "."
	if in.name == "restart_process" { // Supvisors has a different wording for this command.
		about = "=" + in.names[0] + "."
	}
	choices := ini.ReprList(in.strategies)
	return originalError(exitInvalidArgs, "ERROR: unknown strategy%s use one of %s", about, choices).withHelp()
}

// reportUsageError prints a usage error and sets the exit status.
func (c *control) reportUsageError(ctx context.Context, cmd *command, usageErr *usageError) error {
	if !usageErr.isOriginal {
		c.failOnStderr(usageErr.status, "%s", usageErr.text)
		return nil
	}
	if ok, err := c.checkServerFor(ctx, cmd); err != nil || !ok {
		return err
	}
	if usageErr.showsHelp {
		return c.failWithHelp(usageErr.status, cmd, "%s", usageErr.text)
	}
	c.fail(usageErr.status, "%s", usageErr.text)
	return nil
}
