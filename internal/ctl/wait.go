package ctl

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"net/http"
	"strings"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/client"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/rpc"
)

const (
	defaultWaitTimeout = 5 * time.Minute
	// quietWait is how long the command waits before it shows on a terminal what it is waiting for.
	quietWait = 3 * time.Second
	// waitResponseTime is how long the daemon may take to respond, in addition to the time that it is asked to wait.
	waitResponseTime = 5 * time.Second
	// waitRetryPause is the pause between two calls of ops.wait.
	waitRetryPause = 200 * time.Millisecond
)

var waitTimeoutFlag = flag{
	long:        "timeout",
	kind:        rpc.Int,
	isSeconds:   true,
	isLocal:     true,
	placeholder: "DURATION",
	description: "give up after this time, by default 5m; 0 checks once",
}

// waitUntilReady implements the command wait. It also outlasts a daemon that is down, as during a boot.
func waitUntilReady(ctx context.Context, c *control, in *invocation) error {
	timeout := defaultWaitTimeout
	if seconds, isGiven := in.flagValues[waitTimeoutFlag.long].(int); isGiven {
		timeout = time.Duration(seconds) * time.Second
	}
	deadline := time.Now().Add(timeout)
	err := c.callWait(ctx, in.names, min(timeout, quietWait))
	if mayBecomeReady(err) && timeout > quietWait {
		first, _, _ := strings.Cut(c.explainNotReady(err), "\n")
		c.advisef("waiting up to %s: %s", timeout, first)
	}
	for mayBecomeReady(err) && time.Now().Before(deadline) && wakeup.Sleep(ctx, waitRetryPause) {
		err = c.callWait(ctx, in.names, time.Until(deadline))
	}
	switch {
	case err == nil:
		c.printf("ready")
	case ctx.Err() != nil:
		return ctx.Err()
	case !mayBecomeReady(err):
		return err
	default:
		for line := range strings.SplitSeq(c.explainNotReady(err), "\n") {
			c.failOnStderr(exitGeneric, "not ready: %s", console.Sanitize(line))
		}
	}
	return nil
}

// callWait makes one call of ops.wait, which lasts at most about as long as remaining.
func (c *control) callWait(ctx context.Context, names []string, remaining time.Duration) error {
	if err := c.prepareCall(ops.WaitMethod); err != nil {
		return err
	}
	wait := min(max(remaining, 0), ops.MaxWaitSeconds*time.Second).Round(time.Second)
	ctx, cancel := context.WithTimeout(ctx, wait+waitResponseTime)
	defer cancel()
	options := append(listOption("names", names), rpc.Member{Name: "timeout", Value: int(wait.Seconds())})
	return c.callOnce(ctx, ops.WaitMethod, nil, options)
}

// mayBecomeReady reports whether an error of ops.wait may end by itself. That excludes a refused login or certificate,
// and a daemon that lacks the method.
func mayBecomeReady(err error) bool {
	if fault, isFault := asFault(err); isFault {
		return fault.Code == rpc.Busy || fault.Code == rpc.ShutdownState
	}
	if status, isStatus := errors.AsType[*rpc.StatusError](err); isStatus {
		return status.Code >= http.StatusBadGateway // A proxy has lost the daemon, or an upgrade is replacing it.
	}
	if unavailable, isUnavailable := errors.AsType[*client.UnavailableError](err); isUnavailable {
		return unavailable.IsUnreachable && !unavailable.IsLoginRefused
	}
	if cause := dialError(err); cause != nil {
		return !errors.Is(cause, fs.ErrPermission)
	}
	_, isReset := errors.AsType[syscall.Errno](err)
	isClosed := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
	network, isNetwork := errors.AsType[net.Error](err) // context.DeadlineExceeded is such an error too.
	return isReset || isClosed || isNetwork && network.Timeout()
}

// explainNotReady returns one line for each thing that is missing, according to an error that passes mayBecomeReady.
func (c *control) explainNotReady(err error) string {
	_, failover := explainFailover(err)
	switch cause := dialError(err); {
	case isFault(err, rpc.Busy):
		return errorReason(err)
	case isFault(err, rpc.ShutdownState):
		return "the daemon is shutting down or reloading"
	case failover != "":
		return failover
	case cause != nil:
		return "cannot reach the daemon at " + c.redactedServer() + ": " + cause.Error()
	}
	return "the daemon at " + c.redactedServer() + " does not respond"
}
