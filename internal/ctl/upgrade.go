package ctl

import (
	"context"
	"errors"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// upgradeTimeout is how long the next image of the daemon may take to answer.
	upgradeTimeout = 30 * time.Second
	// resumePause is between two questions to a daemon that changes.
	resumePause = 100 * time.Millisecond
	// exitTryLater (EX_TEMPFAIL) tells the scripts of the packages that a restart would cut short a migration.
	exitTryLater = 75
)

// image is the answer of ops.info.
type image struct {
	Version   string `xmlrpc:"version"`
	Upgrades  int    `xmlrpc:"upgrades"`
	LastError string `xmlrpc:"last_error"`
}

func upgrade(ctx context.Context, c *control, in *invocation) (err error) {
	path := strings.Join(in.names, "")
	if path != "" {
		path, err = filepath.Abs(path)
		if err != nil {
			return err
		}
	}
	if nodes := in.text("nodes"); nodes != "" {
		return c.upgradeNodes(ctx, nodes, path)
	}
	versions, err := c.upgradeTo(ctx, path)
	c.tellUpgrade("", versions, err)
	return nil
}

// tellUpgrade prints how the upgrade of a node went, behind its name.
func (c *control) tellUpgrade(who, versions string, err error) {
	if err == nil {
		c.printf("%supgraded: %s", who, versions)
		return
	}
	status := exitGeneric
	if fault, ok := errors.AsType[*rpc.Fault](err); ok && fault.Code == rpc.StillRunning {
		status = exitTryLater
	}
	c.fail(status, "%supgrade: ERROR (%s)", who, strings.ReplaceAll(reason(err), "\n", " "))
}

// upgradeTo has the daemon become another image, and returns both versions.
func (c *control) upgradeTo(ctx context.Context, path string) (string, error) {
	var before, after image
	err := c.call(ctx, "ops.info", &before)
	if err == nil {
		err = c.call(ctx, "ops.upgrade", nil, path)
		after.Upgrades = before.Upgrades
	}
	for end := time.Now().Add(upgradeTimeout); err == nil && after.Upgrades == before.Upgrades &&
		after.LastError == ""; {
		if time.Now().After(end) {
			err = errors.New("the new image does not answer")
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
	return before.Version + " -> " + after.Version, err
}

func pause(ctx context.Context) {
	select {
	case <-time.After(resumePause):
	case <-ctx.Done():
	}
}

// isChanging reports whether a call was cut short because the daemon becomes another image, which can be asked again.
func isChanging(err error) bool {
	status, ok := errors.AsType[*rpc.StatusError](err)
	return ok && status.Code == http.StatusServiceUnavailable
}

// begins tells of calls that change processes and wait for them: which states those are in meanwhile, which one they come to, and since when.
var begins = map[string]struct {
	during       []string
	done, moment string
}{
	"supervisor.startProcess":      {during: starting, done: "RUNNING", moment: "start"},
	"supervisor.startProcessGroup": {during: starting, done: "RUNNING", moment: "start"},
	"supervisor.startAllProcesses": {during: starting, done: "RUNNING", moment: "start"},
	"supervisor.stopProcess":       {during: stopping, done: "STOPPED", moment: "stop"},
	"supervisor.stopProcessGroup":  {during: stopping, done: "STOPPED", moment: "stop"},
	"supervisor.stopAllProcesses":  {during: stopping, done: "STOPPED", moment: "stop"},
}

var starting, stopping = []string{"STARTING"}, []string{"STOPPING"}

// resume finishes a call that the daemon did not answer since it became another image. What it had begun is waited for; else the next image is asked.
func (c *control) resume(ctx context.Context, asked time.Time, method string, out any, args ...any) error {
	if _, known := begins[method]; known {
		begun, err := c.begun(ctx, asked, method, args)
		if err != nil {
			return err
		}
		var results []any
		for _, info := range begun {
			fault, err := c.outcome(ctx, method, info)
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
		if results != nil {
			return rpc.Assign(out, results)
		}
	}
	for end := time.Now().Add(upgradeTimeout); ; {
		pause(ctx)
		if err := c.ask(ctx, method, out, args...); !isChanging(err) || time.Now().After(end) {
			return err
		}
	}
}

// begun returns the processes that a call had begun to change, which was made at that time and cut short.
func (c *control) begun(ctx context.Context, asked time.Time, method string, args []any) ([]record, error) {
	infos, err := c.records(ctx, "supervisor.getAllProcessInfo")
	if err != nil {
		return nil, err
	}
	which := func(record) bool { return true }
	switch {
	case strings.HasSuffix(method, "Process"):
		which = func(info record) bool { return info.namespec() == process.ParseNamespec(args[0].(string)).String() }
	case strings.HasSuffix(method, "Group"):
		which = func(info record) bool { return info.text("group") == args[0] }
	}
	b := begins[method]
	passed := time.Since(asked).Seconds()
	return slices.DeleteFunc(infos, func(info record) bool {
		recent := info.seconds(b.moment) >= info.seconds("now")-passed-1 // they are whole seconds
		return !which(info) || !slices.Contains(b.during, info.text("statename")) && !recent
	}), nil
}

// outcome waits for what comes of a process that a call had begun to change.
func (c *control) outcome(ctx context.Context, method string, info record) (*rpc.Fault, error) {
	b := begins[method]
	for slices.Contains(b.during, info.text("statename")) {
		pause(ctx)
		var err error
		info, err = c.record(ctx, "supervisor.getProcessInfo", info.text("group")+":"+info.text("name"))
		if err != nil {
			return nil, err
		}
	}
	state := info.text("statename")
	text := info.text("spawnerr")
	switch {
	case state == b.done, state == "EXITED", b.done == "STOPPED" && state == "FATAL":
		return rpc.NewFault(rpc.Success), nil
	case text != "":
		return rpc.NewFault(rpc.SpawnError, info.namespec()), nil
	}
	return rpc.NewFault(rpc.AbnormalTermination, info.namespec()), nil
}
