package deploy

import (
	"maps"
	"path/filepath"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// A job that says nothing about its nodes runs on each of them. That is right for a clean-up and wrong for invoices,
// so no default is safe. This file refuses such a job while it is new to the cluster.

// unplacedJob is a job of a set that has neither replicas nor nodes, and needs no lease.
type unplacedJob struct {
	Program process.Namespec `json:"program"`
	// Pos is the position of the section, with the name that the file has in the set.
	Pos ini.Position `json:"pos"`
	// HasRule is true if a program rule matches the job, which therefore cannot have replicas.
	HasRule bool `json:"has_rule,omitempty"`
}

// findUnplacedJobs returns the unplaced jobs of a set. cfg and next are the configuration and the rules with that set.
func findUnplacedJobs(set config.Set, cfg *config.Config, next *rules.Set) (jobs []unplacedJob) {
	doc := cfg.Document()
	for _, group := range cfg.Groups {
		for _, spec := range group.Specs {
			if !spec.RunsOnSchedule() || spec.Replica != nil {
				continue
			}
			section := "program:" + spec.Program
			pos := doc.Header(section)
			_, hasNodes := doc.Lookup(section, ini.NodesKey)
			isExclusive := next.Program(group.Name, spec.Name).Partition == rules.Quorum
			isListed := slices.ContainsFunc(jobs, func(job unplacedJob) bool { return job.Program == programOf(spec) })
			if filepath.Dir(pos.File) != set.Dir || hasNodes || isExclusive || isListed {
				continue
			}
			pos.File = filepath.Base(pos.File)
			_, hasRule := next.FindProgram(group.Name, spec.Name)
			jobs = append(jobs, unplacedJob{Program: programOf(spec), Pos: pos, HasRule: hasRule})
		}
	}
	return jobs
}

// describe returns the error for the job, with the lines that the user can add.
func (j unplacedJob) describe() string {
	remedy := "add replicas=1 to run it on one node, replicas=all to run it on every node, " +
		"or nodes=NODE to choose the nodes"
	if j.HasRule {
		remedy = "add <partition_policy>QUORUM</partition_policy> to its rule to run it on one node, " +
			"or add nodes=* to run it on every node, or nodes=NODE to choose the nodes"
	}
	text := "the new job would run once on every node: " + remedy
	return config.Problem{Pos: j.Pos, Section: "program:" + j.Program.Process, Text: text}.String()
}

// isInUse reports whether any node has the job already. The job may be in another group or have replicas there.
func (j unplacedJob) isInUse(v *cluster.View) bool {
	if program, _ := v.FindReplicas(j.Program); program != nil && program.Options.IsJob {
		return true
	}
	isSameJob := func(at cluster.ProcessAt) bool {
		return at.Info.Job && !at.Info.IsReplica && at.Info.Program == j.Program.Process
	}
	return slices.ContainsFunc(v.Applications, func(app *cluster.ApplicationView) bool {
		return slices.ContainsFunc(app.Processes, func(p *cluster.ProcessView) bool {
			return slices.ContainsFunc(p.Infos, isSameJob)
		})
	})
}

// refuseNewUnplacedJobs adds an error for each unplaced job that is new to a cluster of several nodes. It refuses
// nothing in a rollback, whether the user has asked for one or applies the files of an earlier set again.
func (t *draftOrder) refuseNewUnplacedJobs(c clusterStatus, v *cluster.View) {
	if c.countNodesForSets() < 2 || c.retains(t.Subject, t.To.Sum) {
		return
	}
	for _, node := range slices.Sorted(maps.Keys(t.preflights)) {
		for _, job := range t.preflights[node].UnplacedJobs {
			if !job.isInUse(v) {
				t.errors.add(node, job.describe())
			}
		}
	}
}

// countNodesForSets returns how many nodes get a set, including the absent nodes, which catch up when they return.
func (c clusterStatus) countNodesForSets() int {
	count := len(c.unreachable)
	for _, status := range c.nodes {
		if status.NoSets == "" {
			count++
		}
	}
	return count
}

// retains reports whether any node keeps a complete version of a subject with the given checksum.
func (c clusterStatus) retains(subject rollout.Subject, sum string) bool {
	hasSum := func(v rollout.Version) bool { return v.Sum == sum }
	for _, status := range c.nodes {
		if slices.ContainsFunc(status.Inventories[subject].Retained, hasSum) {
			return true
		}
	}
	return false
}
