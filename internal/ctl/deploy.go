package ctl

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/ctl/upload"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/rpc"
)

var deployFlags = append([]flag{
	{
		long:         "file",
		short:        "f",
		kind:         rpc.String,
		isLocal:      true,
		placeholder:  "FILE",
		description:  "use this app file instead of " + config.AppFile + "; a further -f overrides its options",
		isRepeatable: true,
	},
	{
		long:        "force",
		kind:        rpc.Boolean,
		isLocal:     true,
		description: "take no snapshot; continue despite a failed spare or another prepare_once",
	},
	planFlag,
	outputFlag,
	waitFlag,
}, rolloutFlags...)

func validateDeploy(in *invocation) *usageError {
	_, waitErr := in.waitTime()
	isUpload := !in.isSet("back") && !in.isSet("follow")
	hasName := len(in.names) == 2 || !isUpload && len(in.names) == 1 && !isPath(in.names[0])
	switch {
	case waitErr != nil:
		return in.usageErrorf("--wait: %v", waitErr)
	case slices.Contains(in.texts("file"), ""), len(in.names) > 0 && in.names[len(in.names)-1] == "":
		// An unset variable of a script must not select the current folder or its app file.
		return in.usageErrorf("a name is empty: check the last argument and -f for an unset shell variable")
	case in.text("output") != "" && !in.isSet("plan"):
		return in.usageErrorf("-o json needs --plan")
	case hasName && in.texts("file") != nil:
		return in.usageErrorf("-f cannot be combined with a name, because the app file has the name")
	case in.isSet("back") && (in.isSet("plan") || in.text("wait") != ""):
		return in.usageErrorf("--back cannot be combined with --plan or --wait")
	case in.isSet("back") && in.isSet("force"):
		return in.usageErrorf("--back cannot be combined with --force: use rollback --force")
	case in.isSet("back"): // A rollback is always followed, so --follow is harmless.
	case in.isSet("follow") && len(in.names) == 2:
		return in.usageErrorf("takes an archive or a folder, or --back, or --follow")
	case in.isSet("follow"):
		return in.rejectWithFollow("plan", "wait", "force")
	case hasName && in.isSet("plan"):
		return in.usageErrorf("--plan is for apps: write deploy FOLDER --plan, without a name")
	}
	return in.validateRolloutFlags()
}

// isPath reports whether an argument cannot be the name of an app or a release.
func isPath(word string) bool { return word == "." || word == ".." || strings.ContainsAny(word, `/\`) }

// waitTime returns the value of --wait, or 0.
func (in *invocation) waitTime() (time.Duration, error) {
	if in.text("wait") == "" {
		return 0, nil
	}
	seconds, err := timespec.ParseSeconds(in.text("wait"))
	if err == nil && seconds > 0 && seconds < math.MaxInt32 {
		return time.Duration(seconds * float64(time.Second)), nil
	}
	// ParseDuration also accepts units in upper case, and explains a mistake.
	return timespec.ParseDuration(in.text("wait"))
}

// releaseSubject selects an app or a release in the methods that follow a roll-out.
func releaseSubject(name string) rpc.Member { return rpc.Member{Name: "release", Value: name} }

func deploy(ctx context.Context, c *control, in *invocation) error {
	name, words := in.names[0], in.names[1:]
	options, err := rolloutOptions(in, words)
	if err != nil {
		return c.failDeploy(exitInvalidArgs, err)
	}
	if !in.isSet("back") && !in.isSet("follow") {
		return c.deployVersion(ctx, in, options)
	}
	if in.input.app != nil {
		name = in.input.app.Name
	}
	if in.isSet("back") {
		return c.runRollback(ctx, in, name, func() (ops.Rollout, error) {
			return fetch[ops.Rollout](ctx, c, "ops.deploy", name, options)
		})
	}
	r, err := c.latestRollout(ctx, name)
	if err != nil {
		return err
	}
	if r.State == "" {
		c.sawUnknownName = true
		return c.failDeploy(exitGeneric, fmt.Errorf("there was no roll-out of %s yet", name))
	}
	isTerminal := console.ScreenOf(c.out) != nil
	return c.showRollout(ctx, r, showOptions{subject: releaseSubject(name), printsAddresses: isTerminal})
}

// failDeploy prints a problem with the arguments or the local files. It returns only an interruption.
func (c *control) failDeploy(status int, err error) error {
	if errors.Is(err, context.Canceled) {
		return err
	}
	for line := range strings.SplitSeq(err.Error(), "\n") {
		c.failOnStderr(status, "deploy: %s", line)
	}
	return nil
}

// deployVersion uploads a new version of an app or a release, and shows its roll-out or its plan.
func (c *control) deployVersion(ctx context.Context, in *invocation, options rpc.Map) error {
	began := time.Now()
	u, isApp := &transfer{Upload: in.input.upload}, in.input.app != nil
	c.sentApp = in.input.app
	defer func() { c.sentApp = nil }()
	wait, _ := in.waitTime() // validateDeploy has checked the value.
	var size archive.Size
	var err error
	if isApp {
		for _, note := range in.input.app.Notes {
			c.notef("note: %s", note)
		}
		size, err = u.PrepareApp(ctx, in.input.app)
	} else {
		err = u.PrepareRelease(ctx, in.names[0], wait > 0)
	}
	for _, warning := range u.Warnings {
		c.notef("warning: %s", warning)
	}
	if err != nil {
		return c.failDeploy(exitGeneric, err)
	}
	if isApp && !c.printsJSON {
		c.printDeployHeading(ctx, u, size)
	}
	for _, name := range []string{"plan", "force"} { // Only an upload has these options.
		if in.isSet(name) {
			options = append(options, rpc.Member{Name: name, Value: true})
		}
	}

	u.commit = c.findCommit(ctx, u.Upload)
	raw, err := c.sendWhenFree(ctx, u, options, wait)
	local, isLocal := errors.AsType[*upload.PackError](err)
	switch {
	case isLocal:
		return c.failDeploy(exitGeneric, local)
	case err != nil:
		return err
	case in.isSet("plan"):
		return c.showAppPlan(raw)
	}
	r, err := decodeStartedDeploy(c.sentApp, raw)
	if err != nil {
		return err
	}
	c.printSentSize(u)
	return c.showRollout(ctx, r, showOptions{
		subject:         releaseSubject(u.Subject),
		began:           began,
		uploadTime:      time.Since(began) - u.waited,
		printsAddresses: isApp,
	})
}

// sendWhenFree sends an upload. While another roll-out or upload is in the way, it waits for up to the given time.
func (c *control) sendWhenFree(ctx context.Context, u *transfer, options rpc.Map, wait time.Duration) (any, error) {
	const firstDelay, maxDelay = 250 * time.Millisecond, 10 * time.Second
	waitCtx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	shown := ""
	began := time.Now()
	for delay := firstDelay; ; delay = min(2*delay, maxDelay) {
		u.waited = time.Since(began)
		r, err := c.sentApp.RelocateResponse(c.sendUpload(ctx, u, options))
		if !isFault(err, rpc.StillRunning) || waitCtx.Err() != nil {
			return r, err
		}
		if reason := errorReason(err); reason != shown {
			shown = reason
			fmt.Fprintf(c.errOut, "waiting: %s\n", console.Sanitize(reason))
		}
		if c.awaitBlockingRollout(waitCtx, u.Subject) {
			continue
		}
		wakeup.Sleep(waitCtx, delay)
	}
}

// awaitBlockingRollout waits for the running roll-out of an app or a release, or else for that of a configuration set.
// It returns false if it could not follow one: the obstacle may be another client's upload, or hidden from this user.
// The next upload reports any lasting error.
func (c *control) awaitBlockingRollout(ctx context.Context, name string) bool {
	subject := releaseSubject(name)
	r, _ := c.latestRollout(ctx, name)
	if r.State != "running" {
		fleet, _ := fetch[ops.FleetStatus](ctx, c, "ops.fleet")
		r = fleet.Rollout
		subject = rpc.Member{Name: "set", Value: r.Name}
	}
	if r.State != "running" {
		return false
	}
	return c.awaitRollout(ctx, subject, r) == nil
}
