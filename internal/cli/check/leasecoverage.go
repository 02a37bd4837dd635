package check

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/lint"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/cgroup"
	"github.com/supvisors/supvisors/rules"
)

// checkLeaseCoverage warns if this host has no cgroups for the programs that run under a lease.
func (p *checker) checkLeaseCoverage(cfg *config.Config, set *rules.Set) {
	needsLease := func(spec *process.Spec) bool { return lint.NeedsLease(cfg, set, spec) }
	hasLeases := slices.ContainsFunc(cfg.Groups, func(g config.Group) bool {
		return slices.ContainsFunc(g.SpecsToCheck(), needsLease)
	})
	if err := cgroup.Check(daemonOrSelf(cfg)); err != nil && hasLeases {
		p.report(slog.LevelWarn, "exclusive programs get no cgroup here, "+
			"so a child process that the daemon cannot track can outlive the lease: "+err.Error())
	}
}

// daemonOrSelf returns the pid of the running daemon. If none runs, it returns the pid of this process, as a
// stand-in for a daemon started from the same environment.
func daemonOrSelf(cfg *config.Config) int {
	// A missing pid file means that no daemon runs.
	text, _ := os.ReadFile(cfg.Supervisord.Pidfile)
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if _, statErr := os.Stat(filepath.Join("/proc", strconv.Itoa(pid))); err != nil || statErr != nil {
		return os.Getpid()
	}
	return pid
}
