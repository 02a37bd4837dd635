// Package check is the command "supvisors check".
package check

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/lint"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/discovery/render"
	"github.com/supvisors/supvisors/internal/process"
)

const checkUsage = `supvisors check -- say what is wrong with a configuration and its rules files; nothing is started.

Usage: supvisors check [-c FILENAME] [--rule NAMESPEC] [options of the daemon]

-c/--configuration FILENAME -- the configuration file (looked for in well-known places if not given)
--rule NAMESPEC -- print the rules that hold for a process, group:process, and what has decided each of them
-h/--help -- print this text and exit

Each problem is a line on the standard output, with file:line and the cure: an error, a warning, or a note. Commands, paths and names are
looked for on this machine, with the environment of the check: run it where the daemon runs, as it runs.

Elements of the rules files that apply to no group and no process of this configuration, and names that are no node of supvisors_list, no
alias and no stereotype of this node, are warned of when the node is alone; when there are others, which may have them, they are notes. So
is a pattern that matches nothing.

Exit status:
0 -- nothing is wrong; there may be notes
1 -- there are warnings only
2 -- the daemon would not start, would not apply the rules files, or would refuse requests of other nodes
`

// Main reports every problem of a configuration and its rules files. checkUsage says what it prints and returns.
func Main(args []string, stdout, stderr io.Writer) int {
	rule, args, err := ruleFlag(args)
	var flags config.Flags
	if err == nil {
		flags, err = config.ParseCommandFlags(args)
	}
	if err == nil && flags.Help {
		fmt.Fprint(stdout, checkUsage)
		return 0
	}
	var path string
	if err == nil {
		path, err = config.Find(flags)
	}
	if err != nil {
		fmt.Fprintln(stderr, "Error:", err)
		return 2
	}
	p := &problems{out: stdout}
	cfg := p.load(path, flags)
	if cfg == nil {
		return p.status
	}
	p.links(cfg)
	if _, err := render.Load(cfg); err != nil {
		p.fail(err.(*config.Error).Problems)
	}
	var options cluster.Config
	if cfg.Supvisors != nil {
		options = p.cluster(cfg)
		if cfg.Supvisors.Identity {
			p.identity(cfg)
		}
	} else {
		p.warn(config.Unfit(cfg.Limits, []string{cfg.Supervisord.Identifier}))
	}
	p.quorumOptions(cfg, options.Rules)
	p.exposures(cfg, options)
	if rule != "" && p.status < 2 {
		explain(stdout, cfg, options.Rules, process.ParseNamespec(rule))
	}
	return p.status
}

// ruleFlag takes --rule out of the arguments.
func ruleFlag(args []string) (rule string, rest []string, err error) {
	for i, arg := range args {
		name, value, ok := strings.Cut(arg, "=")
		if name != "--rule" {
			continue
		}
		rest = slices.Clone(args[:i])
		args = args[i+1:]
		if !ok && len(args) > 0 {
			value = args[0]
			args = args[1:]
		}
		if n := process.ParseNamespec(value); n.Group == "" || n.Process == "" {
			return "", nil, fmt.Errorf("--rule wants a process, as group:process")
		}
		return value, append(rest, args...), nil
	}
	return "", args, nil
}

// problems prints problems and keeps the exit status. As a log handler it prints log records.
type problems struct {
	out    io.Writer
	status int
}

func (p *problems) tell(level slog.Level, problem string) {
	word, status := "note:", 0
	switch {
	case level >= slog.LevelError:
		word = "error:"
		status = 2
	case level >= slog.LevelWarn:
		word = "warning:"
		status = 1
	}
	p.status = max(p.status, status)
	fmt.Fprintln(p.out, word, strings.ReplaceAll(strings.TrimSpace(problem), "\n", " "))
}

// load prints the problems of a configuration and returns it, nil if the daemon could not use it.
func (p *problems) load(path string, flags config.Flags) *config.Config {
	cfg, err := base.LoadConfig(config.LoadWith, path, flags)
	bad := &config.Error{}
	switch {
	case err == nil:
		bad.Warnings, bad.Document = cfg.Warnings, cfg.Document()
	case !errors.As(err, &bad):
		p.tell(slog.LevelError, err.Error())
		return nil
	}
	found, warnings := bad.Problems, bad.Warnings
	here, err := filepath.Abs(filepath.Dir(path))
	if bad.Document == nil || err != nil {
		p.fail(found)
		return nil
	}
	machine := lint.ThisMachine()
	found, warnings = lint.Explain(bad.Document, here, machine, found, warnings)
	p.warn(warnings)
	p.fail(found)
	for _, f := range lint.Check(context.Background(), bad.Document, here, machine) {
		if !slices.ContainsFunc(found, func(q config.Problem) bool { return q.Pos == f.Pos && q.Key == f.Key }) {
			p.tell(f.Level, f.String())
		}
	}
	if cfg != nil {
		for _, set := range cfg.Sets {
			p.warn(lint.Passwords(bad.Document, set))
		}
	}
	return cfg
}

// exposures prints how the configuration leaves the node open.
func (p *problems) exposures(cfg *config.Config, options cluster.Config) {
	node := cfg.Supervisord.Identifier
	lacksSecret := false
	if cfg.Supvisors != nil {
		node = (&base.Cluster{Options: options}).Nick()
		lacksSecret = !cfg.Supvisors.Identity && base.ClusterSecret(cfg) == ""
	}
	for _, e := range doctor.Exposures(cfg, cfg, node, lacksSecret) {
		level := slog.LevelWarn
		if e.Severity == doctor.Error {
			level = slog.LevelError
		}
		p.tell(level, config.Problem{
			Pos:     cfg.Document().Header(e.Section),
			Section: e.Section,
			Text:    e.String(),
		}.String())
	}
}

func (p *problems) warn(warnings []config.Problem) {
	for _, w := range warnings {
		p.tell(slog.LevelWarn, w.Reveal().String())
	}
}

func (p *problems) fail(errors []config.Problem) {
	for _, e := range errors {
		p.tell(slog.LevelError, e.Reveal().String())
	}
}

// cluster checks the rules and the other options of the cluster.
func (p *problems) cluster(cfg *config.Config) cluster.Config {
	read, err := base.RulesReader(cfg)
	if err != nil {
		p.tell(slog.LevelError, err.Error())
	}
	set, _ := base.LoadRules(cfg.Supvisors, base.RulesPaths(cfg.Supvisors.RulesFiles, cfg.Sets), read, slog.New(p),
		base.NoneManaged)
	options, err := base.ClusterOptions(context.Background(), cfg, set, slog.New(p))
	if err != nil {
		for line := range strings.Lines(err.Error()) {
			p.tell(slog.LevelError, cfg.SupvisorsProblem("supvisors_list", strings.TrimSpace(line)).String())
		}
		return options
	}
	if set.HasQuorum() {
		p.voters(cfg, options)
		p.stopTimes(cfg, set)
		p.leaseCoverage(cfg, set)
	}
	if len(options.Instances) > 1 || options.Discovery {
		p.autostarts(cfg, set)
	}
	names := slices.Clone(cfg.Supvisors.Stereotypes)
	for _, id := range options.Instances {
		names = append(names, id.Identifier, id.Nick)
	}
	known := func(name string) bool { return slices.Contains(names, name) }
	level := slog.LevelWarn
	if len(options.Instances) > 1 || options.Discovery { // other nodes may have what is missing here
		level = slog.LevelInfo
	}
	for _, problem := range slices.Concat(cfg.UnknownCoreIdentifiers(known), config.Unfit(cfg.Limits, names)) {
		p.tell(level, problem.String())
	}
	unmatched := options.Rules.UnmatchedPatterns(processes(cfg))
	for _, problem := range slices.Concat(options.Rules.UnknownNames(known), options.Rules.Unused(processes(cfg))) {
		isUnmatched := slices.Contains(unmatched, problem)
		problem.Warning = false // tell says it
		if isUnmatched {        // it is written for what may come
			p.tell(slog.LevelInfo, problem.String())
		} else {
			p.tell(level, problem.String())
		}
	}
	return options
}

// processes returns the names of the processes of each group.
func processes(cfg *config.Config) map[string][]string {
	all := map[string][]string{}
	for _, group := range cfg.Groups {
		all[group.Name] = nil
		for _, spec := range group.Specs {
			all[group.Name] = append(all[group.Name], spec.Name)
		}
	}
	return all
}

// Enabled, Handle, WithAttrs and WithGroup make the log of base.ClusterOptions a list of problems.
func (p *problems) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelWarn }

func (p *problems) Handle(_ context.Context, r slog.Record) error {
	p.tell(r.Level, r.Message)
	return nil
}

func (p *problems) WithAttrs([]slog.Attr) slog.Handler { return p }
func (p *problems) WithGroup(string) slog.Handler      { return p }
