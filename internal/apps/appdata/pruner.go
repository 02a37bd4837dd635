package appdata

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/state"
)

// snapshotShare limits the snapshots of all apps to this fraction of the space that would be free without them.
const snapshotShare = 0.25

// If an app's snapshots take at most smallSnapshots bytes, the pruner keeps them until disk space has been low for
// smallGrace. Removing them would hardly help, and a build often fills a disk for only a moment.
const (
	smallSnapshots = 10e6
	smallGrace     = time.Hour
)

// A pruner removes the snapshots of all apps that have expired, or whose space is needed.
type pruner struct {
	*localNode
	worker worker

	// mu guards the fields below, and is held while snapshots are removed.
	mu sync.Mutex
	// sizes caches the space that the snapshots of each app take.
	sizes map[string]measuredSnapshots
	// readers counts the users of each snapshot by its path.
	readers map[string]int
	// writers counts the snapshots that are being taken, whose temporary files must not displace others.
	writers int
	// shortSince is when the present lack of space began, or zero.
	shortSince time.Time
}

type measuredSnapshots struct {
	numbers []int64
	size    int64
}

type ratedSnapshot struct {
	datadir.Snapshot
	app   string
	worth worth
}

func newPruner(local *localNode) *pruner {
	return &pruner{localNode: local, readers: map[string]int{}}
}

// hold keeps the snapshot at a path until release is called. isBase is true if the caller takes the next snapshot.
func (p *pruner) hold(path string, isBase bool) (release func()) {
	count := func(n int) {
		p.mu.Lock()
		defer p.mu.Unlock()
		if isBase {
			p.writers += n
		}
		p.readers[path] += n
		if p.readers[path] == 0 {
			delete(p.readers, path)
		}
	}
	count(1)
	return func() { count(-1) }
}

// list returns all snapshots in the order in which they go, and their space. p.mu must be held.
func (p *pruner) list() (all []ratedSnapshot, size int64) {
	sizes := map[string]measuredSnapshots{}
	for _, name := range p.Marks.store.Apps() {
		dir, keep := p.Marks.store.Dir(name), config.MaxSnapshots // An undeploy removes none.
		if app, isHere := p.Supervisor.Loaded().App(name); isHere {
			keep = app.Snapshots
		}
		snapshots, measured := dir.Snapshots(), measuredSnapshots{size: p.sizes[name].size}
		for i, w := range rateSnapshots(snapshots, keep, time.Now()) {
			if w == expired && p.rollouts.IsRollingOut(name) { // The version with that option may still fail.
				w = ofRetry
			}
			all = append(all, ratedSnapshot{Snapshot: snapshots[i], app: name, worth: w})
			measured.numbers = append(measured.numbers, snapshots[i].Number)
		}
		if !slices.Equal(measured.numbers, p.sizes[name].numbers) {
			measured.size = dir.MeasureSnapshots()
		}
		sizes[name] = measured
		size += measured.size
	}
	p.sizes = sizes
	slices.SortFunc(all, func(a, b ratedSnapshot) int { return cmp.Or(int(a.worth-b.worth), cmp.Compare(a.Number, b.Number)) })
	return all, size
}

// findBudget returns how much space the snapshots may take if they now take used, and whether the disk is low.
func (p *pruner) findBudget(used int64) (budget int64, isLow bool) {
	var stat unix.Statfs_t
	if unix.Statfs(p.State.Path(state.AppDataFolder), &stat) != nil || stat.Blocks == 0 { // Some file systems report no size.
		return math.MaxInt64, false
	}
	free, total := stat.Bavail*uint64(stat.Bsize), stat.Blocks*uint64(stat.Bsize)
	isLow = free < doctor.LowDiskLimit(total) || stat.Ffree < stat.Files/100
	return int64(snapshotShare * float64(int64(free)+used)), isLow
}

// budget returns how much space all snapshots may take.
func (p *pruner) budget() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	_, used := p.list()
	budget, _ := p.findBudget(used)
	return budget
}

// chooseNext returns the index of the snapshot that has to go now, or -1. p.mu must be held.
func (p *pruner) chooseNext(all []ratedSnapshot, needsSpace bool, now time.Time) int {
	if !needsSpace {
		p.shortSince = time.Time{}
	} else if p.shortSince.IsZero() {
		p.shortSince = now
	}
	return slices.IndexFunc(all, func(s ratedSnapshot) bool {
		isSpared := p.sizes[s.app].size <= smallSnapshots && now.Sub(p.shortSince) < smallGrace
		return s.worth == expired || needsSpace && !isSpared
	})
}

// step prunes, and returns the delay until the next look at the disk.
func (p *pruner) step(ctx context.Context, _ bool) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	for {
		all, used := p.list()
		if len(all) == 0 {
			p.shortSince = time.Time{}
			return never
		}
		budget, isLow := p.findBudget(used)
		next := p.chooseNext(all, isLow || used > budget && p.writers == 0, time.Now())
		if next < 0 {
			return checkInterval
		}
		s, dir := all[next], p.Marks.store.Dir(all[next].app)
		if p.readers[dir.SnapshotPath(s.Snapshot)] > 0 {
			return checkInterval
		}
		if err := dir.RemoveSnapshot(s.Snapshot); err != nil {
			p.Env.Log.Warn("cannot remove a snapshot of an app's data", "app", s.app, "error", err)
			return time.Minute
		}
		if s.worth != expired {
			p.recordFor(ctx, s.app, "the snapshot %s of %s was dropped for lack of disk space", p.nameState(s.Folder()), s.app)
		}
	}
}
