package ctl

import (
	"context"
	"errors"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

const (
	upgradeMethod = "ops.upgrade"
	// upgradeTimeout is how long the daemon may take to respond again after it has replaced its binary.
	upgradeTimeout = 30 * time.Second
	// retryInterval is the pause between two requests to a daemon that is being upgraded.
	retryInterval = 100 * time.Millisecond
	// exitTryLater (EX_TEMPFAIL) tells the install scripts of the packages not to restart the daemon instead. A restart
	// would interrupt a migration, or start this release beside an older one.
	exitTryLater = 75
)

func upgrade(ctx context.Context, c *control, in *invocation) (err error) {
	path := strings.Join(in.names, "")
	if path != "" {
		path, err = filepath.Abs(path)
		if err != nil {
			return err
		}
	}
	if refusal := c.checkReleases(ctx, in.text("nodes") == ""); refusal != "" {
		c.fail(exitTryLater, "upgrade: ERROR (%s)", refusal)
		return nil
	}
	if nodes := in.text("nodes"); nodes != "" {
		return c.upgradeNodes(ctx, nodes, path)
	}
	versions, err := c.upgradeTo(ctx, path)
	if dialError(err) != nil || isFault(err, rpc.UnknownMethod) {
		return err
	}
	c.printUpgradeResult("", versions, err)
	return nil
}

// versionChange holds the versions of a daemon before and after its upgrade.
type versionChange struct{ from, to string }

// printUpgradeResult prints the result of the upgrade of one node. prefix is the node's name and a space, or
// empty.
func (c *control) printUpgradeResult(prefix string, versions versionChange, err error) {
	if err == nil {
		c.printf("%supgraded: %s -> %s", prefix, versions.from, versions.to)
		return
	}
	status := exitGeneric
	if fault, ok := errors.AsType[*rpc.Fault](err); ok && fault.Code == rpc.StillRunning {
		status = exitTryLater
	}
	c.fail(status, "%supgrade: ERROR (%s)", prefix, strings.ReplaceAll(errorReason(err), "\n", " "))
}

// upgradeTo makes the daemon replace its binary, and waits until the new binary responds. It returns a text
// with the old and the new version.
func (c *control) upgradeTo(ctx context.Context, path string) (versionChange, error) {
	var before, after ops.ImageInfo
	err := c.call(ctx, "ops.info", &before)
	if err == nil {
		err = c.call(ctx, upgradeMethod, nil, path)
		if isUpgrading(err) {
			err = nil // The loop below finds out what has become of the upgrade.
		}
		after.Upgrades = before.Upgrades
	}
	end := time.Now().Add(upgradeTimeout)
	for err == nil && after.Upgrades == before.Upgrades && after.LastError == "" {
		if time.Now().After(end) {
			err = errors.New("timed out waiting for the upgraded daemon to respond: check its log")
			break
		}
		pause(ctx)
		err = c.call(ctx, "ops.info", &after)
		if c.node != "" && ctx.Err() == nil {
			err = nil // The server cannot reach the node while the node changes its binary.
		}
	}
	if err == nil && after.LastError != "" {
		err = errors.New(after.LastError)
	}
	return versionChange{from: before.Version, to: after.Version}, err
}

func pause(ctx context.Context) { wakeup.Sleep(ctx, retryInterval) }

// isUpgrading reports whether the daemon interrupted a call because it is replacing its binary. The call can
// then be resumed.
func isUpgrading(err error) bool {
	status, ok := errors.AsType[*rpc.StatusError](err)
	return ok && status.Code == http.StatusServiceUnavailable
}

// errUpgraded replaces the error for a connection that an upgrade has closed.
const errUpgraded = ops.ReportedError("an upgrade of the daemon has interrupted the command: " +
	"check the result, and repeat the command if necessary")

// blameUpgrade returns errUpgraded if err is a lost connection, and the daemon has replaced its binary since a command
// began. Otherwise it returns err.
func (c *control) blameUpgrade(ctx context.Context, began time.Time, err error) error {
	isDisconnect := func(cause error) bool { return errors.Is(err, cause) }
	causes := []error{io.EOF, io.ErrUnexpectedEOF, syscall.ECONNRESET, syscall.EPIPE, winsockReset}
	if err == io.EOF || !slices.ContainsFunc(causes, isDisconnect) { // A bare EOF is the end of the user's input.
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, upgradeTimeout)
	defer cancel()
	var image ops.ImageInfo
	if c.callOnce(ctx, "ops.info", &image) != nil || image.Upgrades == 0 || image.Since < float64(began.Unix()) {
		return err
	}
	return errUpgraded
}

// transitions describes the RPC methods that start or stop processes and wait for the result. For each method,
// it gives the intermediate states, the final state, and the field of the process info that holds the time of
// the change.
var transitions = map[string]struct {
	during       []string
	done, moment string
}{
	"supervisor.startProcess":      {during: startingStates, done: "RUNNING", moment: "start"},
	"supervisor.startProcessGroup": {during: startingStates, done: "RUNNING", moment: "start"},
	"supervisor.startAllProcesses": {during: startingStates, done: "RUNNING", moment: "start"},
	"supervisor.stopProcess":       {during: stoppingStates, done: "STOPPED", moment: "stop"},
	"supervisor.stopProcessGroup":  {during: stoppingStates, done: "STOPPED", moment: "stop"},
	"supervisor.stopAllProcesses":  {during: stoppingStates, done: "STOPPED", moment: "stop"},
}

var startingStates, stoppingStates = []string{"STARTING"}, []string{"STOPPING"}

// resumeCall completes a call that an upgrade of the daemon has interrupted. If the call had already begun to
// start or stop processes, resumeCall waits for those processes. Otherwise it repeats the call.
func (c *control) resumeCall(ctx context.Context, calledAt time.Time, method string, out any, args ...any) error {
	_, isTransition := transitions[method]
	for end := time.Now().Add(upgradeTimeout); ; {
		pause(ctx)
		// Another upgrade may interrupt the repeated call, so each attempt looks at the processes again.
		if isTransition {
			affected, err := c.findAffectedProcesses(ctx, calledAt, method, args)
			if err != nil {
				return err
			}
			if len(affected) > 0 {
				return c.awaitAffected(ctx, method, affected, out)
			}
		}
		if err := c.callOnce(ctx, method, out, args...); !isUpgrading(err) || time.Now().After(end) {
			return err
		}
	}
}

// awaitAffected waits for the processes of an interrupted call, and stores the result of that call in out.
func (c *control) awaitAffected(ctx context.Context, method string, affected []record, out any) error {
	var results []any
	for _, info := range affected {
		fault, err := c.awaitTransition(ctx, method, info)
		if err != nil {
			return err
		}
		if strings.HasSuffix(method, "Process") {
			if fault.Code != rpc.Success {
				return fault
			}
			return nil
		}
		results = append(results, rpc.Map{
			{Name: "name", Value: info.text("name")},
			{Name: "group", Value: info.text("group")},
			{Name: "status", Value: fault.Code},
			{Name: "description", Value: fault.Text},
		})
	}
	return rpc.Assign(out, results)
}

// findAffectedProcesses returns the processes that an interrupted call, made at calledAt, had begun to start or
// stop.
func (c *control) findAffectedProcesses(
	ctx context.Context, calledAt time.Time, method string, args []any,
) ([]record, error) {
	infos, err := c.callRecords(ctx, "supervisor.getAllProcessInfo")
	if err != nil {
		return nil, err
	}
	isSelected := func(record) bool { return true }
	switch {
	case strings.HasSuffix(method, "Process"):
		isSelected = func(info record) bool {
			return info.namespec() == process.ParseNamespec(args[0].(string)).String()
		}
	case strings.HasSuffix(method, "Group"):
		isSelected = func(info record) bool { return info.text("group") == args[0] }
	}
	b := transitions[method]
	passed := time.Since(calledAt).Seconds()
	return slices.DeleteFunc(infos, func(info record) bool {
		// One second is subtracted, because the daemon reports times in whole seconds.
		recent := info.float(b.moment) >= info.float("now")-passed-1
		// A recent start is void if the stop of a restart has followed it.
		recent = recent && (b.done == "STOPPED" || info.text("statename") != "STOPPED")
		return !isSelected(info) || !slices.Contains(b.during, info.text("statename")) && !recent
	}), nil
}

// awaitTransition waits until a process has finished starting or stopping, and returns the result that the
// interrupted call would have had.
func (c *control) awaitTransition(ctx context.Context, method string, info record) (*rpc.Fault, error) {
	b := transitions[method]
	for slices.Contains(b.during, info.text("statename")) {
		pause(ctx)
		var err error
		info, err = c.callRecord(ctx, "supervisor.getProcessInfo", info.text("group")+":"+info.text("name"))
		if err != nil {
			return nil, err
		}
	}
	state := info.text("statename")
	text := info.text("spawnerr")
	switch {
	case state == b.done, state == "EXITED", b.done == "STOPPED": // The new binary may have completed a restart.
		return rpc.NewFault(rpc.Success), nil
	case text != "":
		return rpc.NewFault(rpc.SpawnError, info.namespec()), nil
	}
	return rpc.NewFault(rpc.AbnormalTermination, info.namespec()), nil
}
