package check

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/cgroup"
	"github.com/supvisors/supvisors/rules"
)

// delegatingCommand matches a command line that asks another daemon to run the real program.
var delegatingCommand = regexp.MustCompile(
	`(?:^|[\s/"';])((?:docker|podman|nerdctl)(?:[ -]compose| container)? (?:run|start|up|exec)|systemd-run)\s`)

// checkLeaseCoverage warns about QUORUM programs whose descendants could outlive the lease, or whose pre_stop
// hook could be killed before it finishes.
func (p *checker) checkLeaseCoverage(cfg *config.Config, set *rules.Set) {
	limit := cfg.Supvisors.LeaseStopTime()
	seen := map[string]bool{}
	for _, group := range cfg.Groups {
		for _, spec := range group.SpecsToCheck() {
			if seen[spec.QualifiedProgram()] || !needsLease(cfg, set, spec) {
				continue
			}
			seen[spec.QualifiedProgram()] = true
			share := spec.PreStopTimeWithin(limit)
			if spec.Hooks[process.PreStop] != "" && spec.HookTimeout > share {
				p.warnOfOption(cfg, spec, "pre_stop", fmt.Sprintf("its hook_timeout of %g s does not fit into the "+
					"lease. If the node cannot renew it, the command is killed after %g s. Lower hook_timeout, or "+
					"raise ownership_lease.", spec.HookTimeout.Seconds(), share.Seconds()))
			}
			if match := delegatingCommand.FindStringSubmatch(spec.Command); match != nil {
				p.warnOfOption(cfg, spec, "command", "what "+match[1]+" starts is no descendant of the program, so "+
					"it can outlive the lease and run twice. Run the program directly, or have it check its lease.")
			}
		}
	}
	if err := cgroup.Check(daemonOrSelf(cfg)); err != nil && len(seen) > 0 {
		p.report(slog.LevelWarn, "programs under QUORUM get no cgroup here, so a descendant that hides from the "+
			"daemon can outlive the lease: "+err.Error())
	}
}

// warnOfOption prints a warning about a program's option, with its file position if the program's section sets
// it.
func (p *checker) warnOfOption(cfg *config.Config, spec *process.Spec, key, text string) {
	doc := cfg.Document()
	problem := config.Problem{Section: "program:" + spec.Program, Key: key, Text: text}
	for _, section := range doc.Sections() {
		value, given := doc.Lookup(section, key)
		if given && doc.Header(section) == cfg.ProgramSection(spec.QualifiedProgram()) {
			problem.Pos = value.Pos
			problem.Section = section
		}
	}
	p.report(slog.LevelWarn, problem.String())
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
