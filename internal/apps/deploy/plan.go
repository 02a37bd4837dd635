package deploy

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster/discovery/render"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/config/lint"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// preflight validates a set like the "supvisors check" command, and plans the update. It writes the set's files
// to a temporary folder.
func (s *sets) preflight(ctx context.Context, q preflightRequest) (found preflightResult) {
	set := config.Set{Name: q.Subject.Name(), IsNew: q.Version.Restores == 0}
	f, err := s.fetchFiles(ctx, q.Subject, q.Version.Sum, q.Source)
	if err == nil {
		err = statedir.Claim(s.local.Config, s.local.State)
	}
	if err == nil {
		set.Dir, err = s.makePlanFolder(set.Name)
		defer s.removeEmptyFolders()
		defer os.RemoveAll(set.Dir)
	}
	for name, data := range f {
		if err == nil {
			err = os.WriteFile(filepath.Join(set.Dir, name), data, 0o600)
		}
	}
	if err == nil {
		err = s.refuseMigrationsFrom07(ctx, q, f)
	}
	if err == nil {
		err = s.plan(ctx, set, &found)
	}
	if err != nil {
		found.Errors = append(found.Errors, strings.Split(err.Error(), "\n")...)
	}
	for _, texts := range [][]string{found.Errors, found.Warnings} {
		for i := range texts {
			texts[i] = strings.ReplaceAll(texts[i], cmp.Or(set.Dir, "\x00")+"/", "")
		}
	}
	// Take the next version number from the folders on disk, which survive the loss of the state file.
	entries, _ := os.ReadDir(s.path(set.Name))
	for _, e := range entries {
		number, _ := strconv.Atoi(e.Name())
		found.MinNumber = max(found.MinNumber, number+1)
	}
	return found
}

// makePlanFolder makes a temporary folder beside the versions of a set.
func (s *sets) makePlanFolder(name string) (string, error) {
	s.folders.RLock()
	defer s.folders.RUnlock()
	if err := os.MkdirAll(s.path(name), 0o700); err != nil {
		return "", err
	}
	return os.MkdirTemp(s.path(name), "plan-*.tmp")
}

// draftSite is a config.Site in which a planned set replaces the installed set of the same name.
type draftSite struct {
	config.Site
	set config.Set
}

// Sets implements config.Site.
func (d draftSite) Sets(head *config.Config) []config.Set {
	return configfiles.WithSet(d.Site.Sets(head), d.set)
}

// readWithSet returns the configuration that the node would have with a set. It does not put the set in use.
func (s *sets) readWithSet(set config.Set) (*config.Config, error) {
	return s.local.Loader.ReadAt(draftSite{Site: s.local.Loader.Flags().Site, set: set}, s.local.Path, config.Load)
}

func (s *sets) plan(ctx context.Context, set config.Set, found *preflightResult) error {
	node, machine := s.local, lint.ThisMachine()
	inSet := func(p config.Problem) bool { return filepath.Dir(p.Pos.File) == set.Dir }
	cfg, err := s.readWithSet(set)
	problems := draftProblems{here: node.Config.Here, machine: machine, format: config.Problem.String}
	if faults.MaySeeSecrets(ctx) { // Only the caller gets the plan of a set, so its lines can be whole.
		problems.format = func(p config.Problem) string { return p.Reveal().String() }
	}
	if bad, ok := errors.AsType[*config.Error](err); ok {
		problems.doc = bad.Document
		return problems.describeErrors(bad.Problems)
	}
	if err != nil {
		return err
	}
	if !cfg.Supervisord.Fleet {
		return errors.New("fleet=true was removed from " + node.Path)
	}
	for _, app := range cfg.Apps { // A set must not take the name or a port of an app.
		if err := cfg.AppError(app.Name); err != nil && node.Supervisor.Loaded().AppError(app.Name) == nil {
			return err
		}
	}
	doc := cfg.Document()
	problems.doc = doc
	onlyInSet := func(all []config.Problem) []config.Problem {
		return slices.DeleteFunc(slices.Clone(all), func(p config.Problem) bool { return !inSet(p) })
	}
	var others []config.Problem
	if len(cfg.Limits) == 0 { // Otherwise a name may be that of a new program on other nodes.
		others = cfg.UnmatchedInNotify(doc, "", doctor.KnownNames(cfg, s.scheduler.View()))
	}
	others = append(others, lint.Passwords(doc, set)...)
	found.Typos = findTypos(set, node.Supervisor.Loaded(), cfg)
	warnings := slices.DeleteFunc(onlyInSet(cfg.Warnings), func(p config.Problem) bool {
		return slices.ContainsFunc(found.Typos, func(t typo) bool { return t.describes(p) })
	})
	found.Warnings = slices.Concat(found.Warnings, problems.describeWarnings(warnings),
		problems.formatAll(onlyInSet(others)))
	found.HasUndefinedDependency = slices.ContainsFunc(onlyInSet(cfg.Warnings), isUndefinedDependency)
	for _, f := range lint.Check(ctx, doc, cfg.Here, machine) {
		if inSet(f.Problem) && f.Level >= slog.LevelError {
			found.Errors = append(found.Errors, f.String())
		} else if inSet(f.Problem) && f.Level >= slog.LevelWarn {
			found.Warnings = append(found.Warnings, f.String())
		}
	}
	for _, limit := range cfg.Limits {
		if filepath.Dir(limit.Pos.File) == set.Dir {
			limit.Pos.File = filepath.Base(limit.Pos.File)
			found.Limits = append(found.Limits, limit)
		}
	}
	before := s.local.configuration()
	isAffected := s.groupsOf(set.Name, before, cfg)
	found.Replicas = s.local.preflightReplicas(cfg.Groups, func(spec *process.Spec) bool {
		return isAffected(spec.Group)
	})
	found.Replicas.Limits = limitsOfReplicas(set, found.Limits)
	found.Migrations = s.listMigrations(set, cfg)
	planned, err := node.Supervisor.PlanGroups(cfg, isAffected)
	found.Steps = stepsWithValues(node.NodeName, planned)
	isOwn := func(t *render.Template) bool { return filepath.Dir(t.Pos.File) == set.Dir }
	err = errors.Join(err, s.peers.planRules(s, set, cfg, found), s.planSections(ctx, before, cfg, isOwn, found))
	managed := newNameSet(found.Scope.Managed)
	found.WillSoak = slices.ContainsFunc(planned, func(step supervisor.Planned) bool {
		// The Master starts a managed process that is down, and does so after the turns.
		return step.Starts && (step.Running || !managed.has(step.Namespec))
	})
	s.markStopped(planned, found)
	return err
}

// stepsWithValues returns the steps of an update with their old and new values.
func stepsWithValues(node string, planned []supervisor.Planned) []ops.PlanStep {
	steps := api.PlanSteps(node, planned)
	for i, step := range planned {
		steps[i].Values = step.Values
	}
	return steps
}

// limitsOfReplicas returns the selectors whose sections ask for replicas. It reads their files again, because the
// node's configuration lacks the sections of other nodes.
func limitsOfReplicas(set config.Set, limits []config.NodeSelector) []config.NodeSelector {
	var paths []string
	for _, limit := range limits {
		paths = append(paths, filepath.Join(set.Dir, limit.Pos.File))
	}
	slices.Sort(paths)
	variants := map[string]int{}
	isFirstVariant := func(section string, _ ini.Value) bool {
		variants[section]++
		return variants[section] == 1
	}
	// A node that has a faulty section reports the error.
	doc, _ := ini.Loader{Admits: isFirstVariant, IsStored: true}.LoadFiles(slices.Compact(paths))
	return slices.DeleteFunc(slices.Clone(limits), func(limit config.NodeSelector) bool {
		replicas, _ := doc.Lookup(limit.Section, "replicas")
		return replicas.Text == "" || replicas.Text == "0"
	})
}

// planRules warns that the rules files of the set have no effect.
func (standalone) planRules(s *sets, set config.Set, cfg *config.Config, found *preflightResult) error {
	paths, err := set.Files(config.RulesEnding)
	for _, path := range paths {
		found.Warnings = append(found.Warnings,
			path+": rules have no effect on a node without [rpcinterface:supvisors]")
	}
	found.Scope = s.local.scopeOf(s.peers, s.plannedSpecs(set.Name, cfg), cfg, nil)
	found.KindChanges = s.listKindChanges(set.Name, cfg, nil)
	found.Stops = s.listStops(set.Name, cfg, nil)
	return err
}

// planRules loads the rules as they would be with the set, and compares them with the rules in force.
func (c clustered) planRules(s *sets, set config.Set, cfg *config.Config, found *preflightResult) error {
	deps := s.local
	paths := configfiles.RulesPaths(deps.Config.FindRulesFiles(),
		configfiles.WithSet(configfiles.InstalledSets(deps.Config, configfiles.SettledFile), set))
	next, problems := configfiles.LoadRules(deps.Config.Supvisors, paths, nil, slog.New(slog.DiscardHandler))
	for _, p := range problems {
		if !p.Warning {
			found.Errors = append(found.Errors, p.String())
			continue
		}
		p.Warning = false
		if filepath.Dir(p.File) == set.Dir {
			found.Warnings = append(found.Warnings, p.String())
		}
	}
	if found.Errors == nil {
		found.Rules = changedRules(c.node, next, cfg)
		found.Sequence = listSequenceChanges(c.node.Rules.Set(), next, cfg, found.Steps)
		found.Processes = listPlannedProcesses(next, cfg, s.groupsOf(set.Name, deps.configuration(), cfg), found.Steps)
		found.Predecessors = deps.listPredecessors(found.Steps)
		found.Replicas.Quorum = c.listQuorumChanges(s, next, cfg, found.Steps)
		found.Autostarted = findAutostarted(set, cfg, next)
		found.UnplacedJobs = findUnplacedJobs(set, cfg, next)
		found.Scope = s.local.scopeOf(s.peers, s.plannedSpecs(set.Name, cfg), cfg, next)
		found.KindChanges = s.listKindChanges(set.Name, cfg, next)
		found.Stops = s.listStops(set.Name, cfg, next)
	}
	return nil
}
