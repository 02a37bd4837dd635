package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// An errorWording has the messages for the errors of a native command, by fault code. Commands differ only
// because scripts depend on their released texts, streams and exit statuses. A new command uses plainWording.
type errorWording map[int]message

// These keys of a wording cover the errors that have no message of their own.
const (
	otherFault = -1 - iota
	noFault    // The error is not a fault of the daemon.
)

// A message says how an error is reported.
type message struct {
	// format may contain {command}, {reason}, {text} and {error}; see errorReason and plainError.
	format string
	// status is the exit status. Zero stands for exitGeneric.
	status int
	// advice is a further line for a terminal.
	advice     string
	isOnStdout bool
	// isPerLine repeats the message for each line of the reason.
	isPerLine bool
}

const (
	plainFormat = "{command}: {reason}"
	errorFormat = "{command}: ERROR ({reason})"
	lacksFormat = "{command}: this server lacks the command: it is Supervisor, too old, or not configured for it"
)

var (
	forbiddenMessage    = message{format: "ERROR: {reason}", isOnStdout: true}
	rejectedMessage     = message{format: errorFormat, isOnStdout: true}
	badValueMessage     = message{format: plainFormat, status: exitInvalidArgs}
	badParameterMessage = message{format: "{text}", status: exitInvalidArgs}
)

var (
	plainWording = errorWording{
		rpc.UnknownMethod:       {format: lacksFormat, status: exitUnimplemented},
		rpc.IncorrectParameters: badValueMessage,
		otherFault:              {format: plainFormat},
		noFault:                 {format: plainFormat},
	}
	// rolloutWording never uses exitUnimplemented, because exitChanges has the same value.
	rolloutWording = errorWording{
		rpc.Forbidden:           forbiddenMessage,
		rpc.IncorrectParameters: badValueMessage,
		otherFault:              {format: "error: {reason}", isPerLine: true},
	}
	memberWording = errorWording{
		rpc.BadName:             {format: "{reason}: ERROR (no such node)", isOnStdout: true},
		rpc.IncorrectParameters: badParameterMessage,
		otherFault:              rejectedMessage,
	}
	// drainWording keeps the daemon's text for an unknown node, which lists the valid names.
	drainWording   = errorWording{rpc.IncorrectParameters: badParameterMessage, otherFault: rejectedMessage}
	undrainWording = errorWording{
		rpc.BadName: {
			format:     errorFormat,
			isOnStdout: true,
			advice:     "to add a removed node to the cluster again, run this command on that node",
		},
		rpc.IncorrectParameters: badParameterMessage,
		otherFault:              rejectedMessage,
	}
	tokenWording = errorWording{
		rpc.BadName:             {format: "ERROR: there is no token {reason}"},
		rpc.AlreadyAdded:        {format: "ERROR: there is a token {reason} already"},
		rpc.IncorrectParameters: badValueMessage,
	}
	servicesWording = errorWording{
		rpc.BadName:             {format: "{reason}: ERROR (no such service)", isOnStdout: true},
		rpc.IncorrectParameters: badParameterMessage,
	}
	backupWording = errorWording{noFault: {format: errorFormat}}
	auditWording  = errorWording{otherFault: {format: "{command}: {error}"}, noFault: {format: plainFormat}}
)

// find returns the message for an error. Its format is empty if the wording has none.
func (w errorWording) find(err error) message {
	fault, ok := asFault(err)
	switch {
	case !ok:
		return w[noFault]
	case fault.Code == rpc.UnknownMethod:
		return cmp.Or(w[fault.Code], message{format: lacksFormat})
	}
	return cmp.Or(w[fault.Code], w[otherFault])
}

// reportNative prints the error of a native command, and sets the exit status. A daemon that is down or too old, and a
// server that lacks the command, read the same in every wording, including nil. It returns the errors that all families
// of commands treat alike: Ctrl-C, a missing login, and those for which w has no message.
func (c *control) reportNative(ctx context.Context, name string, w errorWording, err error) error {
	if err == nil || isUnauthorized(err) || errors.Is(err, context.Canceled) {
		return err
	}
	if c.reportOldDaemon(ctx, err) {
		return nil
	}
	m, reason := w.find(err), errorReason(err)
	failoverStatus, failoverText := explainFailover(err)
	explained, dialErr := c.endpoint().ExplainError(err), dialError(err)
	switch {
	case failoverText != "":
		m.status, reason = failoverStatus, cmp.Or(explained, failoverText)
	case explained != "":
		reason = explained
	case dialErr != nil:
		c.isUnreachable = true
		m = message{format: plainFormat, status: exitStatusUnknown, advice: c.accessHint(err)}
		reason = fmt.Sprintf("cannot reach the daemon at %s: %s", c.redactedServer(), dialErr)
	}
	if m.format == "" {
		return err
	}
	c.advice.recordError(err)
	fail, reasons := c.failOnStderr, []string{reason}
	if m.isOnStdout {
		fail = c.fail
	}
	if m.isPerLine {
		reasons = strings.Split(reason, "\n")
	}
	for _, line := range reasons {
		r := strings.NewReplacer("{command}", name, "{reason}", line, "{text}", plainError(err), "{error}", err.Error())
		fail(cmp.Or(m.status, exitGeneric), "%s", console.Sanitize(r.Replace(m.format)))
	}
	if m.advice != "" {
		c.advisef("%s", m.advice)
	}
	c.adviseOnRefusal(reason)
	c.sawUnknownName = c.sawUnknownName || isFault(err, rpc.BadName)
	return nil
}
