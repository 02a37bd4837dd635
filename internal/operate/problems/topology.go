package problems

import (
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/rules"
)

// topology has the checks that differ between a cluster and a standalone daemon. Its implementations are clustered
// and standalone.
type topology interface {
	// kernelProblems reports the features that the daemon needs and the kernel lacks.
	kernelProblems(ctx context.Context, children *child.System) []doctor.Problem
	// processProblems checks the processes of the whole cluster, or the local ones on a standalone daemon.
	processProblems(local []supervisor.Counted, now time.Time) []doctor.Problem
	// timeWaits notes when the starts of the cluster begin to wait. It returns at the latest when ctx ends.
	timeWaits(ctx context.Context)
	// rulesProblems reports the rules files that have changed since they were read, and the mistakes in the rules.
	rulesProblems() []doctor.Problem
	// ineffectiveRules reports the valid rules that cannot start or place what they name.
	ineffectiveRules(cfg *config.Config) []doctor.Problem
	// loadedRules returns the rules in force, or nil. Each reread replaces the set.
	loadedRules() *rules.Set
}

func newTopology(deps Deps) topology {
	if deps.Cluster == nil {
		return standalone{}
	}
	return clustered{node: deps.Cluster, sets: deps.setsFolder(), waits: &waitTimer{}}
}

// clustered is the topology of a node in a cluster.
type clustered struct {
	node  *clusternode.Cluster
	sets  doctor.SetsFolder
	waits *waitTimer
}

func (clustered) kernelProblems(ctx context.Context, children *child.System) []doctor.Problem {
	return doctor.KernelFeatures(ctx, children, true)
}

func (c clustered) processProblems(_ []supervisor.Counted, now time.Time) []doctor.Problem {
	v := doctor.WithNeededVerdicts(c.node.View())
	return slices.Concat(doctor.Programs(v, now), doctor.MisplacedProcesses(v), c.waits.listPending(v, now))
}

func (c clustered) timeWaits(ctx context.Context) {
	watch := c.node.Watch(1)
	defer watch.Close()
	c.waits.follow(ctx, watch.C)
}

func (standalone) timeWaits(context.Context) {}

func (c clustered) rulesProblems() []doctor.Problem {
	files := c.node.Rules
	found := append(doctor.ChangedRules(files.Changed(), c.sets), doctor.InvalidRules(*files.Problems(), c.sets)...)
	if files.UsesLastValid() {
		found = append(found, doctor.LastValidRulesInUse())
	}
	return found
}

func (c clustered) ineffectiveRules(cfg *config.Config) []doctor.Problem {
	return doctor.IneffectiveRules(cfg, c.node.Rules.Set(), c.node.View(), c.sets)
}

func (c clustered) loadedRules() *rules.Set { return c.node.Rules.Set() }

// standalone is the topology of a daemon without a cluster. It has no peers and no rules.
type standalone struct{}

func (standalone) kernelProblems(ctx context.Context, children *child.System) []doctor.Problem {
	return doctor.KernelFeatures(ctx, children, false)
}

func (standalone) processProblems(local []supervisor.Counted, now time.Time) (found []doctor.Problem) {
	for i := range local {
		found = append(found, doctor.StandaloneProcess(&local[i].Info, now)...)
	}
	return found
}

func (standalone) rulesProblems() []doctor.Problem { return nil }

func (standalone) ineffectiveRules(*config.Config) []doctor.Problem { return nil }

func (standalone) loadedRules() *rules.Set { return nil }
