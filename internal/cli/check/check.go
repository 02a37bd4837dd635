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
	"github.com/supvisors/supvisors/internal/cluster/discovery/render"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/config/lint"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/lib/cmdline"
	"github.com/supvisors/supvisors/internal/lib/cmdline/subcommand"
	"github.com/supvisors/supvisors/internal/process"
)

// Main runs "supvisors check", which reports every problem in a configuration and its rules files. Its help
// describes the output and the exit status.
func Main(args []string, stdout, stderr io.Writer) int {
	line, rule, err := parse(args)
	if err == nil && len(line.Words) > 0 {
		variants, err := config.LoadFolder(line.Words[0])
		if err != nil {
			fmt.Fprintln(stderr, "Error:", err)
			return 2
		}
		p := &checker{out: stdout}
		p.checkFolder(line.Words[0], variants)
		return p.status
	}
	if errors.Is(err, cmdline.ErrHelp) {
		fmt.Fprint(stdout, subcommand.Check.Help())
		return 0
	}
	var path string
	if err == nil {
		path, err = config.Find(line.Daemon)
	}
	if err != nil {
		fmt.Fprintln(stderr, "Error:", err)
		return 2
	}
	p := &checker{out: stdout}
	cfg := p.load(path, line.Daemon)
	if cfg == nil {
		return p.status
	}
	p.checkLinks(cfg)
	if _, err := render.Load(cfg); err != nil {
		p.reportErrors(err.(*config.Error).Problems)
	}
	var options cluster.Config
	if cfg.Supvisors != nil {
		options = p.checkCluster(cfg)
		if cfg.Supvisors.Identity {
			p.checkCertificates(cfg)
		}
	} else {
		p.reportWarnings(config.UnmatchedSelectors(cfg.Limits, []string{cfg.Supervisord.Identifier}))
	}
	for _, f := range lint.CheckLeases(cfg, options.Rules) {
		p.report(f.Level, f.String())
	}
	p.checkNames(cfg, options)
	p.checkExposures(cfg, options)
	if rule != "" && p.status < 2 {
		explain(stdout, cfg, options.Rules, process.ParseNamespec(rule))
	}
	return p.status
}

// parse returns the command line, which has either one folder or flags, and the value of --rule.
func parse(args []string) (line config.CommandLine, rule string, err error) {
	errRule := errors.New("--rule requires a process, as group:process")
	line, err = config.ParseCommandLine(args, subcommand.Check.Flags)
	hasFlags := len(line.Own) > 0 || line.Daemon.Configuration != "" || len(line.Daemon.Values) > 0
	switch {
	case errors.Is(err, cmdline.ErrMissingArgument) && args[len(args)-1] == "--rule":
		return line, "", errRule
	case err != nil:
		return line, "", err
	case len(line.Words) > 1, len(line.Words) == 1 && (hasFlags || !isFolder(line.Words[0])):
		return line, "", fmt.Errorf("positional arguments are not supported: %s", ini.ReprList(line.Words))
	case len(line.Own) > 1:
		return line, "", errors.New("--rule may be given only once")
	case len(line.Own) == 0:
		return line, "", nil
	}
	rule = line.Own[0].Arg
	if n := process.ParseNamespec(rule); n.Group == "" || n.Process == "" {
		return line, "", errRule
	}
	return line, rule, nil
}

// checker prints the problems that it finds, and tracks the exit status. It also implements slog.Handler, so
// that warnings logged by shared code are printed as problems.
type checker struct {
	out    io.Writer
	status int
}

func (p *checker) report(level slog.Level, problem string) {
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

// load reads the configuration and prints its problems. It returns nil if the daemon could not start with it.
func (p *checker) load(path string, flags config.Flags) *config.Config {
	cfg, err := configfiles.Load(config.Load, path, flags)
	bad := &config.Error{}
	switch {
	case err == nil:
		bad.Warnings, bad.Document = cfg.Warnings, cfg.Document()
	case !errors.As(err, &bad):
		p.report(slog.LevelError, err.Error())
		return nil
	}
	found, warnings := bad.Problems, bad.Warnings
	here, err := filepath.Abs(filepath.Dir(path))
	if bad.Document == nil || err != nil {
		p.reportErrors(found)
		return nil
	}
	machine := lint.ThisMachine()
	found, warnings = lint.Explain(bad.Document, here, machine, found, warnings)
	p.reportWarnings(warnings)
	p.reportErrors(found)
	for _, f := range lint.Check(context.Background(), bad.Document, here, machine) {
		if !slices.ContainsFunc(found, func(q config.Problem) bool { return q.Pos == f.Pos && q.Key == f.Key }) {
			p.report(f.Level, f.String())
		}
	}
	if cfg != nil {
		for _, app := range cfg.Broken { // The daemon would start without these apps.
			p.reportWarnings(app.Problems)
		}
		for _, set := range cfg.Sets {
			p.reportWarnings(lint.Passwords(bad.Document, set))
		}
	}
	return cfg
}

// checkNames reports the entries in lists of names that match nothing. They are only notes if another node, a set or
// an app can supply the name.
func (p *checker) checkNames(cfg *config.Config, options cluster.Config) {
	level := slog.LevelWarn
	if len(options.Instances) > 1 || options.Discovery || cfg.Supervisord.Fleet {
		level = slog.LevelInfo
	}
	var nicks []string
	for _, id := range options.Instances {
		nicks = append(nicks, id.Nick)
	}
	if cfg.Supvisors == nil {
		nicks = []string{cfg.Supervisord.Identifier}
	}
	p.reportUnmatched(cfg, level, slices.Concat(cfg.UnmatchedNames(cfg.KnownNames()), cfg.UnknownUserNodes(nicks)))
	p.reportUnmatched(cfg, slog.LevelInfo, cfg.UnmatchedFiles()) // A pattern may be meant for later files.
}

// reportUnmatched reports entries of lists, unless the loader has already warned of the whole list.
func (p *checker) reportUnmatched(cfg *config.Config, level slog.Level, entries []config.Problem) {
	for _, problem := range entries {
		if !slices.ContainsFunc(cfg.Warnings, func(w config.Problem) bool { return w.Pos == problem.Pos }) {
			p.report(level, problem.String())
		}
	}
}

// checkExposures reports insecure settings, such as a port without authentication.
func (p *checker) checkExposures(cfg *config.Config, options cluster.Config) {
	node := cfg.Supervisord.Identifier
	lacksSecret := false
	if cfg.Supvisors != nil {
		node = configfiles.LocalNick(options)
		lacksSecret = !cfg.Supvisors.Identity && clusternode.Secret(cfg) == ""
	}
	for _, e := range doctor.Exposures(cfg, cfg, node, lacksSecret) {
		level := slog.LevelWarn
		if e.Severity == doctor.Error {
			level = slog.LevelError
		}
		p.report(level, config.Problem{
			Pos:     cfg.Document().Header(e.Section),
			Section: e.Section,
			Text:    e.String(),
		}.String())
	}
}

func (p *checker) reportWarnings(warnings []config.Problem) {
	for _, w := range warnings {
		p.report(slog.LevelWarn, w.Reveal().String())
	}
}

func (p *checker) reportErrors(errors []config.Problem) {
	for _, e := range errors {
		p.report(slog.LevelError, e.Reveal().String())
	}
}

// checkCluster checks the rules files and the cluster options, and returns the resulting cluster configuration.
func (p *checker) checkCluster(cfg *config.Config) cluster.Config {
	read, err := configfiles.RulesReader(cfg)
	if err != nil {
		p.report(slog.LevelError, err.Error())
	}
	paths := configfiles.RulesPaths(cfg.Supvisors.RulesFiles, cfg.Sets)
	set, _ := configfiles.LoadRules(cfg.Supvisors, paths, read, slog.New(p))
	if set == nil && len(paths) > 0 {
		p.report(slog.LevelError, configfiles.RulesNotApplied+": the daemon keeps its last valid rules, if it has any")
	}
	options, err := configfiles.ClusterOptions(context.Background(), cfg, set, slog.New(p))
	if err != nil {
		for line := range strings.Lines(err.Error()) {
			p.report(slog.LevelError, cfg.SupvisorsProblem("supvisors_list", strings.TrimSpace(line)).String())
		}
		return options
	}
	if set.HasQuorum() || hasExclusiveReplicas(cfg) {
		p.checkVoters(cfg, options)
		p.checkLeaseCoverage(cfg, set)
	}
	if len(options.Instances) > 1 || options.Discovery {
		p.checkAutostarts(cfg, set)
	}
	names := slices.Clone(cfg.Supvisors.Stereotypes)
	for _, id := range options.Instances {
		names = append(names, id.Identifier, id.Nick)
	}
	known := func(name string) bool { return slices.Contains(names, name) }
	level := slog.LevelWarn
	// In a cluster, a name that is unknown here may exist on another node, so it yields only a note.
	if len(options.Instances) > 1 || options.Discovery {
		level = slog.LevelInfo
	}
	for _, problem := range slices.Concat(cfg.UnknownCoreIdentifiers(known),
		config.UnmatchedSelectors(cfg.Limits, names)) {
		p.report(level, problem.String())
	}
	processes := doctor.ProcessNames(cfg)
	unmatched := options.Rules.UnmatchedPatterns(processes)
	for _, problem := range slices.Concat(options.Rules.UnknownNames(known), options.Rules.Unused(processes)) {
		isUnmatched := slices.Contains(unmatched, problem)
		// The flag is cleared because report adds its own "warning:" prefix.
		problem.Warning = false
		// A pattern without matches is only a note, because it may be meant for programs that are added later.
		if isUnmatched {
			p.report(slog.LevelInfo, problem.String())
		} else {
			p.report(level, problem.String())
		}
	}
	p.checkRuleEffects(cfg.Groups, options)
	return options
}

// checkRuleEffects reports the valid rules that do not start or place what they name.
func (p *checker) checkRuleEffects(groups []config.Group, options cluster.Config) {
	for _, f := range doctor.ReviewRules(groups, options) {
		level := slog.LevelWarn
		if f.IsDoubtful {
			level = slog.LevelInfo
		}
		p.report(level, f.String())
	}
}

// Enabled implements slog.Handler. Only warnings and errors count as problems.
func (p *checker) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelWarn }

func (p *checker) Handle(_ context.Context, r slog.Record) error {
	p.report(r.Level, r.Message)
	return nil
}

func (p *checker) WithAttrs([]slog.Attr) slog.Handler { return p }
func (p *checker) WithGroup(string) slog.Handler      { return p }
