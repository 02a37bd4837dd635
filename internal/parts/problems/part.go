package problems

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/daemon/base"
)

// Part implements [doctor.Lister].
type Part struct {
	base.Idle
	deps           *Deps
	topology       topology
	probeReceivers func(context.Context) []doctor.Problem
	latest         atomic.Value
}

// NewPart returns a part that is ready to be opened.
func NewPart(deps Deps) *Part { return &Part{deps: &deps, topology: newTopology(deps)} }

// Connect supplies the function that probes the receivers of notifications. It must be called before Run.
func (m *Part) Connect(probe func(context.Context) []doctor.Problem) { m.probeReceivers = probe }

// Open implements base.Part.
func (m *Part) Open() error { return nil }

// Refresh implements [doctor.Lister].
func (m *Part) Refresh(ctx context.Context) doctor.List {
	list := doctor.List{Merger: m.deps.History.Node(), Time: time.Now(), Problems: m.findProblems(ctx, true)}
	for i := range list.Problems {
		list.Problems[i].Node = list.Merger
	}
	slices.SortStableFunc(list.Problems, doctor.Compare)
	m.latest.Store(list)
	return list
}

// Latest implements [doctor.Lister].
func (m *Part) Latest() doctor.List {
	list, _ := m.latest.Load().(doctor.List)
	return list
}

// Watch implements [doctor.Lister].
func (m *Part) Watch() (<-chan struct{}, func()) {
	changed := make(chan struct{}, 1)
	ctx, stop := context.WithCancel(context.Background())
	go func() {
		for ticks := time.Tick(time.Second); ctx.Err() == nil; <-ticks {
			m.Refresh(ctx)
			select {
			case changed <- struct{}{}:
			default:
			}
		}
	}()
	return changed, stop
}
