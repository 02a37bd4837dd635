package appdata

import (
	"errors"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/state"
)

// Marks holds the marks of this node, and publishes them. It exists before the process manager, which asks it before
// each start.
type Marks struct {
	store *datadir.Store

	// mu guards the fields below, and keeps the published marks in order.
	mu        sync.Mutex
	scheduler clusternode.Scheduler
	held      map[string]bool
	copyAges  map[string]sticky.Age
	published map[string]sticky.Mark
}

// LoadMarks reads the marks of the node with a nick. Data that cannot be checked is not live until a later check.
func LoadMarks(env *base.Env, folder *state.Folder, node string) *Marks {
	store, err := datadir.Load(folder, node)
	m := &Marks{
		store:     store,
		held:      map[string]bool{},
		copyAges:  map[string]sticky.Age{},
		published: map[string]sticky.Mark{},
	}
	for _, app := range store.Apps() {
		err = errors.Join(err, statedir.AwaitDisk(folder, func() {
			_ = store.Dir(app).Check()
			m.setCopyAge(app, datadir.NewestAge(store.Dir(app).Copies()))
		}))
	}
	if err != nil {
		env.Log.Error("cannot read the marks of the apps' data", "error", err)
	}
	return m
}

// connect publishes the stored marks.
func (m *Marks) connect(scheduler clusternode.Scheduler) {
	m.mu.Lock()
	m.scheduler = scheduler
	m.mu.Unlock()
	for _, app := range m.store.Apps() {
		m.publish(app)
	}
}

// AdmitApp returns an error if no process of an app may start on this node. It waits at most lookTimeout.
func (m *Marks) AdmitApp(app string) error {
	if hasVanished(m.store.Dir(app)) {
		return errors.New("the app's data or its mark is gone from this node: see supervisorctl doctor")
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	mark := m.store.Dir(app).Mark()
	switch {
	case m.held[app]:
		return errors.New("the app's data is being moved or restored")
	case m.scheduler != nil && m.scheduler.View().IsDataWaived(app):
		return nil
	case m.scheduler != nil && m.hasOlderData(app):
		return errors.New("the app's data on this node is older than its copy: see supervisorctl doctor")
	case m.scheduler != nil && m.scheduler.View().DataPlacement(app).Beats(mark.Known):
		return m.scheduler.View().CheckDataNode(app)
	case mark.Known.Node != "" && !mark.Live.Is(mark.Known):
		return errors.New("this node does not have the app's live data: see supervisorctl data " + app)
	}
	return nil
}

// hasOlderData reports whether a reachable node has a copy that is newer than the live data on this node. m must be
// connected.
func (m *Marks) hasOlderData(app string) bool {
	return sticky.FindNewerCopy(m.store.Dir(app).LiveAge(), m.scheduler.View().DataMarks(app)) != ""
}

// lookTimeout is how long a start waits for a look at the data. After that, the last periodic check counts.
const lookTimeout = 250 * time.Millisecond

// hasVanished reports whether live data has gone since its last check. An app often crashes for that very reason.
func hasVanished(dir *datadir.Dir) bool {
	live := dir.Mark().Live
	if live.IsZero() || !live.Is(dir.Mark().Known) {
		return false
	}
	isGone := make(chan bool, 1)
	go func() {
		found, err := dir.Record().Folders.ReadClaim()
		if err == nil && !found.Is(live) || dir.Record().FindLostFolder() != "" {
			isGone <- true
			return
		}
		_ = dir.Check() // It notes a missing database before the app creates another. The follower reports errors.
		isGone <- false
	}()
	select {
	case answer := <-isGone:
		return answer && live.Is(dir.Mark().Known)
	case <-time.After(lookTimeout):
		return false
	}
}

func (m *Marks) publish(app string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	mark := m.store.Dir(app).Mark()
	mark.IsHeld = m.held[app] || m.holdsFor07(app)
	mark.HasOutdatedData = m.store.Dir(app).HasOutdatedData()
	mark.LiveAge, mark.CopyAge = m.store.Dir(app).LiveAge(), m.copyAges[app]
	if mark != m.published[app] {
		m.published[app] = mark
		m.scheduler.SetDataMark(app, mark)
	}
}

// setCopyAge sets sticky.Mark.CopyAge for the next call of publish.
func (m *Marks) setCopyAge(app string, age sticky.Age) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if age == (sticky.Age{}) {
		delete(m.copyAges, app)
	} else {
		m.copyAges[app] = age
	}
}

// setHeld keeps an app stopped on its data node, or lets it start again.
func (m *Marks) setHeld(app string, isHeld bool) {
	m.mu.Lock()
	if isHeld {
		m.held[app] = true
	} else {
		delete(m.held, app)
	}
	m.mu.Unlock()
	m.publish(app)
}
