package ctl

import (
	"context"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/lib/build"
	"github.com/supvisors/supvisors/rpc"
)

// reportOldDaemon reports whether a command has failed with err because the daemon is too old for this client, and then
// tells the user so. Only the faults for an unknown method and for unknown parameters make it ask for the release, so
// a command that succeeds pays nothing. Supervisor and the original Supvisors do not answer that question.
func (c *control) reportOldDaemon(ctx context.Context, err error) bool {
	if !isFault(err, rpc.UnknownMethod) && !isFault(err, rpc.IncorrectParameters) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, reachTimeout)
	defer cancel()
	var daemon ops.ImageInfo
	if c.callOnce(ctx, "ops.info", &daemon) != nil || !build.IsTooOld(daemon.Version) {
		return false
	}
	c.failOnStderr(exitGeneric, "ERROR: the daemon runs %[1]s, and this supervisorctl works only with %[2]s or later: "+
		"use the supervisorctl of %[1]s, or upgrade the daemon as CHANGELOG.md says",
		build.Release(daemon.Version), build.Previous)
	return true
}
