package deploy

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
)

// This file decides which prepare_once commands an apply runs, and on which node. A command is due if the new files
// change its program in more than counts and placement, and if that change has an effect on a node. Only the files
// show the first, because a program that moves is new on its next node. Only the nodes know the second.

// localMigration describes a program of a set that has prepare_once on one node.
type localMigration struct {
	Program process.Namespec `json:"program"`
	Timeout time.Duration    `json:"timeout"`
	// IsChanged is true if the set adds the program to the node, or changes it there.
	IsChanged bool `json:"changed,omitempty"`
	// NewDependencies lists the dependencies of the program that no node has yet.
	NewDependencies []string `json:"new_dependencies,omitempty"`
}

// listMigrations returns the programs with prepare_once that a set has on this node, by priority. cfg is the
// configuration with that set.
func (s *sets) listMigrations(set config.Set, cfg *config.Config) (migrations []localMigration) {
	active := s.local.Supervisor.Active()
	priorities := map[process.Namespec]int{}
	for _, g := range cfg.Groups {
		for _, spec := range g.FirstSpecs() {
			if spec.PrepareOnce == "" || filepath.Dir(cfg.ProgramSection(spec.Program).File) != set.Dir {
				continue
			}
			old := slices.IndexFunc(active, func(other config.Group) bool { return other.Name == g.Name })
			m := localMigration{
				Program:   programOf(spec),
				Timeout:   spec.PrepareTimeout,
				IsChanged: old < 0 || config.ChangesProgram(active[old], g, spec.Program),
			}
			for _, need := range spec.Dependencies {
				if !s.isDefined(need) {
					m.NewDependencies = append(m.NewDependencies, need.Name)
				}
			}
			migrations = append(migrations, m)
			priorities[m.Program] = spec.Priority
		}
	}
	slices.SortStableFunc(migrations, func(a, b localMigration) int {
		return cmp.Compare(priorities[a.Program], priorities[b.Program])
	})
	return migrations
}

// isDefined reports whether any node has a process that a dependency names.
func (s *sets) isDefined(need process.Dependency) bool {
	isLocal := slices.ContainsFunc(s.local.Supervisor.Active(), func(g config.Group) bool {
		return slices.ContainsFunc(g.Specs, func(p *process.Spec) bool {
			return need.Matches(p.QualifiedProgram(), p.Namespec())
		})
	})
	var missing dependency.Missing
	v := s.scheduler.View()
	return isLocal || v.AddMissingReplicas(&missing, need) || v.AddMissing(&missing, need)
}

// findEditedMigrations returns the programs with prepare_once that new files add or change, compared with the last
// complete version of a set. rollouts holds the latest roll-outs.
func (s *sets) findEditedMigrations(
	ctx context.Context, rollouts []rollout.Rollout, subject rollout.Subject, next files,
) []config.ChangedMigration {
	all := config.ChangedMigrations(nil, next)
	last := rolloutFor(rollouts, subject)
	if len(all) == 0 || last.Complete().Number == 0 {
		return all
	}
	old, err := s.fetchFiles(ctx, subject, last.Complete().Sum, "")
	if err != nil { // The nodes still compare each program with the one that they run.
		return all
	}
	return config.ChangedMigrations(old, next)
}

// planSetMigrations chooses the prepare_once commands that the roll-out of a set runs, and their node. edited is the
// result of findEditedMigrations. isForced is that of checkOpenMigrations.
func (t *draftOrder) planSetMigrations(
	c clusterStatus, v *cluster.View, edited []config.ChangedMigration, isForced bool,
) {
	if len(edited) == 0 || len(t.errors.texts) > 0 { // A node with errors has not reported its programs.
		return
	}
	if err := checkMigrationsBeside07(v, edited); err != nil {
		t.errors.add(migrationOption, err.Error())
		return
	}
	due := t.findDueMigrations(edited, len(c.unreachable)+len(t.Sick) > 0)
	if len(due) == 0 {
		return
	}
	t.Migrator = t.chooseSetMigrator(v, due)
	if t.Migrator == "" {
		t.errors.add(migrationOption, "one node must run the commands of "+strings.Join(due.sorted(), ", ")+
			", but no node has all these programs: apply their changes one at a time, or give them separate sets")
		return
	}
	for _, m := range t.preflights[t.Migrator].Migrations {
		if !due[m.Program.String()] {
			continue
		}
		if len(t.Migrations) > 0 { // The end of the previous command's process tree takes time too.
			t.MigrationTimeout += rollout.MigrationGrace
		}
		t.MigrationTimeout += m.Timeout
		t.Migrations = append(t.Migrations, m.Program)
		for _, name := range m.NewDependencies {
			t.warnings.add(t.Migrator, fmt.Sprintf("prepare_once of %s runs before %s starts: "+
				"if the command needs %[2]s, apply that program first, as a set of its own", m.Program, name))
		}
	}
	t.errors.add(t.Migrator, t.checkOpenMigrations(c, isForced)...)
}

// findDueMigrations returns the edited programs that change on a node. It adds an error if the edit may concern only
// nodes outside the roll-out, because they would later start the program without its migration.
func (t *draftOrder) findDueMigrations(edited []config.ChangedMigration, leavesOutNodes bool) nameSet {
	due := nameSet{}
	for _, edit := range edited {
		var hasNode, isDue bool
		for _, node := range t.Nodes {
			for _, m := range t.preflights[node].Migrations {
				if m.Program.Process != edit.Program {
					continue
				}
				hasNode = true
				if m.IsChanged {
					isDue = true
					due[m.Program.String()] = true
				}
			}
		}
		if !hasNode || !isDue && edit.HasVariants && leavesOutNodes {
			t.errors.add(migrationOption, "no node of the roll-out has the changed section of "+edit.Program+
				", so none can run its command: wait for one of its nodes, or correct its option nodes")
		}
	}
	return due
}

// chooseSetMigrator returns the best node among those that have all due programs, or "". It prefers a node on which
// they change, because another may have an unchanged variant of a section, and then a node that is not drained.
func (t *draftOrder) chooseSetMigrator(v *cluster.View, due nameSet) string {
	best, bestRank := "", -1
	for _, node := range t.Nodes {
		present, rank := 0, 0
		for _, m := range t.preflights[node].Migrations {
			if !due[m.Program.String()] {
				continue
			}
			present++
			if m.IsChanged {
				rank += 2
			}
		}
		if !isDrained(v, node) {
			rank++
		}
		if present == len(due) && rank > bestRank {
			best, bestRank = node, rank
		}
	}
	return best
}
