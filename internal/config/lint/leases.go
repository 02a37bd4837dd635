package lint

import (
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// delegatingCommand matches a command line that asks another daemon to run the real program.
var delegatingCommand = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(
		`(?:^|[\s/"';&|(])((?:docker|podman|nerdctl)(?:[ -]compose| container)? (?:run|start|up|exec)|systemd-run)\s`)
})

// NeedsLease reports whether a process runs under a lease: by the partition_policy QUORUM, or as an exclusive replica
// in a cluster. set may be nil.
func NeedsLease(cfg *config.Config, set *rules.Set, spec *process.Spec) bool {
	return cfg.Supvisors != nil && (spec.Replica != nil && spec.Replica.IsExclusive ||
		set.Program(spec.Group, spec.Name).Partition == rules.Quorum)
}

// CheckLeases returns warnings about options that do not work under the lease of their program, or that need a lease
// which the program lacks. set may be nil.
func CheckLeases(cfg *config.Config, set *rules.Set) []Finding {
	c := leaseChecker{cfg: cfg, rules: set, doc: cfg.Document()}
	for _, group := range cfg.Groups {
		c.checkGroup(group)
	}
	return c.found
}

// CheckAppLeases is CheckLeases for one of the apps in cfg.
func CheckAppLeases(cfg *config.Config, app App) []Finding {
	c := leaseChecker{cfg: cfg, doc: app.Document, app: app.Name}
	if group, ok := cfg.Group(app.Name); ok {
		c.checkGroup(group)
	}
	return c.found
}

// leaseChecker needs a loaded configuration, unlike the other checks, because leases depend on the cluster's options.
type leaseChecker struct {
	cfg   *config.Config
	rules *rules.Set
	// doc is the file of the named app, or the node's own configuration if app is empty.
	doc   *ini.Document
	app   string
	found []Finding
}

func (c *leaseChecker) checkGroup(group config.Group) {
	for _, spec := range group.SpecsToCheck() {
		switch {
		case NeedsLease(c.cfg, c.rules, spec):
			c.checkStop(spec)
			c.checkOverlap(spec)
		case spec.TakeoverCheck == "":
		case spec.Replica != nil:
			c.warn(spec, process.TakeoverCheckOption,
				"it is ignored, because replicas have a lease only with exclusive=true in a cluster")
		default:
			c.warn(spec, process.TakeoverCheckOption,
				"it is ignored, because the rules do not give %s the partition_policy QUORUM", spec.Namespec())
		}
	}
}

// checkStop warns if the end of the lease would cut the stop of a process short, or would leave its work running.
func (c *leaseChecker) checkStop(spec *process.Spec) {
	limit := config.StopTimeWithoutLease(spec, c.cfg.Supvisors.LeaseDuration())
	if _, isSet := c.locate(spec, "stopwaitsecs"); isSet && process.Seconds(spec.StopWaitSecs) > limit {
		c.warn(spec, "stopwaitsecs", "%d s is longer than the lease allows. If the node cannot renew it, the "+
			"program has %.3g s to stop. Lower stopwaitsecs, or raise ownership_lease.",
			spec.StopWaitSecs, limit.Seconds())
	}
	if share := spec.PreStopTimeWithin(limit); spec.Hooks[process.PreStop] != "" && spec.HookTimeout > share {
		c.warn(spec, "pre_stop", "its hook_timeout of %g s is longer than the lease allows. If the node cannot "+
			"renew it, the command is killed after %g s. Lower hook_timeout, or raise ownership_lease.",
			spec.HookTimeout.Seconds(), share.Seconds())
	}
	if match := delegatingCommand().FindStringSubmatch(spec.Command); match != nil {
		c.warn(spec, "command", "the process that %s starts is not a descendant of the program, so it can outlive "+
			"the lease and run twice. Run the program directly, or have it check its lease.", match[1])
	}
}

func (c *leaseChecker) checkOverlap(spec *process.Spec) {
	if spec.Overlap == process.OverlapAllow {
		c.warn(spec, "overlap", "overlap=allow does not work under the lease of %s, so runs that overlap "+
			"are skipped: use overlap=wait or skip", spec.Namespec())
	}
}

// locate returns a Problem that has a position but no text. The position is that of the program's option, or that of
// the program's section if doc does not set the option there.
func (c *leaseChecker) locate(spec *process.Spec, key string) (at config.Problem, isSet bool) {
	at = config.Problem{Pos: c.cfg.ProgramSection(spec.QualifiedProgram()), Section: "program:" + spec.Program, Key: key}
	if spec.App.Name != c.app {
		return at, false
	}
	for _, section := range c.doc.Sections() {
		if value, ok := c.doc.Lookup(section, key); ok && config.ProgramOf(section) == spec.Program {
			return config.Problem{Pos: value.Pos, Section: section, Key: key}, true
		}
	}
	return at, false
}

// warn adds a warning about an option, once for all processes of a program.
func (c *leaseChecker) warn(spec *process.Spec, key, format string, args ...any) {
	problem, _ := c.locate(spec, key)
	problem.Text = fmt.Sprintf(format, args...)
	isSameOption := func(f Finding) bool { return f.Pos == problem.Pos && f.Section == problem.Section && f.Key == key }
	if !slices.ContainsFunc(c.found, isSameOption) {
		c.found = append(c.found, Finding{Problem: problem, Level: slog.LevelWarn})
	}
}
