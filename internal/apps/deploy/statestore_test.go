package deploy

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/state"
)

// storeLab is a stateStore in a folder of its own. It has version 1 of two apps in a checkpoint without an ID.
type storeLab struct {
	stateStore
	t *testing.T
}

func newStoreLab(t *testing.T) *storeLab {
	folder := state.NewFolder(state.FolderConfig{Dir: filepath.Join(t.TempDir(), "state"), Logger: slog.New(slog.DiscardHandler)})
	folder.Started()
	t.Cleanup(folder.Close)
	l := &storeLab{stateStore: stateStore{folder: folder}, t: t}
	l.must(folder.Save(stateFile, shopState(1, rollout.Done)))
	return l
}

// shopState returns a state in which a version of the app shop has reached a phase, beside an app that never changes.
func shopState(number int, phase rollout.Phase) rollout.Saved {
	s := rollout.Saved{Inventories: map[rollout.Subject]rollout.Inventory{}}
	add := func(name string, number int, phase rollout.Phase) {
		r := rollout.Rollout{ID: rollout.ID{Serial: number}, FromID: rollout.ID{Serial: number - 1}, Phase: phase}
		r.Subject = rollout.NewSubject(rollout.App, name)
		r.From.Number = number - 1
		r.To = rollout.Version{Number: number, Replaces: number - 1}
		s.Rollouts = append(s.Rollouts, r)
		s.Inventories[r.Subject] = rollout.Inventory{Committed: r.Complete()}
	}
	add("bystander", 1, rollout.Done)
	add("shop", number, phase)
	return s
}

func (l *storeLab) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *storeLab) read(name string) []byte {
	l.t.Helper()
	data, err := os.ReadFile(l.folder.Path(name))
	l.must(err)
	return data
}

// block makes all writes of a file fail, as on a full disk, until the returned function is called.
func (l *storeLab) block(name string) (unblock func()) {
	temp := l.folder.Path(name + ".tmp")
	l.must(os.MkdirAll(filepath.Join(temp, "obstacle"), 0o700))
	return func() { l.must(os.RemoveAll(temp)) }
}

// wantAfterCrash checks the whole state on the disk, and the part of it that is in the checkpoint.
func (l *storeLab) wantAfterCrash(want, wantCheckpoint rollout.Saved) {
	l.t.Helper()
	folder, err := state.OpenFolder(l.folder.Path(""))
	l.must(err)
	got, err := (&stateStore{folder: folder}).load()
	if err != nil || !reflect.DeepEqual(got, want) {
		l.t.Errorf("load() = %+v, %v, want %+v", got, err, want)
	}
	var checkpoint rollout.Saved
	err = folder.Load(stateFile, &checkpoint)
	if !reflect.DeepEqual(checkpoint, wantCheckpoint) {
		l.t.Errorf("the checkpoint has %+v, %v, want %+v", checkpoint, err, wantCheckpoint)
	}
}

func TestStoreSurvivesCrashAtEachStep(t *testing.T) {
	l, before := newStoreLab(t), shopState(1, rollout.Done)
	l.wantAfterCrash(before, before)
	l.save(before)
	checkpoint := l.read(stateFile)
	for _, phase := range []rollout.Phase{rollout.Preparing, rollout.Changing, rollout.Committing, rollout.Launching} {
		l.save(shopState(2, phase))
		l.wantAfterCrash(shopState(2, phase), before)
		if !bytes.Equal(l.read(stateFile), checkpoint) || bytes.Contains(l.read(changesFile), []byte("bystander")) {
			t.Errorf("phase %d has written the other app", phase)
		}
	}
	after := shopState(2, rollout.Done)
	l.save(after)
	// The crash comes before the second copy is replaced.
	l.must(os.WriteFile(state.Locations(l.folder.Path(""), stateFile)[1], checkpoint, 0o600))
	l.wantAfterCrash(after, after)
}

func TestStoreWithChanges(t *testing.T) {
	first, trial, third := shopState(1, rollout.Done), shopState(2, rollout.Changing), shopState(3, rollout.Done)
	for name, run := range map[string]func(*storeLab){
		"the daemon stops": func(l *storeLab) {
			l.flush(trial)
			l.wantAfterCrash(trial, trial)
		},
		"a later checkpoint is copied in": func(l *storeLab) {
			l.must(l.folder.Save(stateFile, third))
			l.wantAfterCrash(third, third)
		},
		"an earlier checkpoint is copied in": func(l *storeLab) {
			l.must(l.folder.Save(stateFile, first))
			l.wantAfterCrash(first, first)
		},
		"a user removes the checkpoint": func(l *storeLab) {
			l.must(os.Remove(l.folder.Path(stateFile)))
			l.wantAfterCrash(rollout.Saved{}, rollout.Saved{})
		},
		"both files are damaged": func(l *storeLab) {
			l.must(os.Truncate(l.folder.Path(stateFile), 9))
			l.must(os.Truncate(l.folder.Path(changesFile), 9))
			l.wantAfterCrash(trial, first)
		},
		"the checkpoint does not fit": func(l *storeLab) {
			unblock := l.block(stateFile)
			l.save(third)
			l.wantAfterCrash(third, first)
			fourth := shopState(4, rollout.Changing)
			l.save(fourth)
			l.wantAfterCrash(fourth, first)
			unblock()
			l.folder.Retry()
			l.wantAfterCrash(fourth, fourth)
		},
		"nothing fits": func(l *storeLab) {
			unblockCheckpoint, unblockChanges := l.block(stateFile), l.block(changesFile)
			l.save(third)
			l.wantAfterCrash(trial, first)
			unblockCheckpoint()
			unblockChanges()
			l.folder.Retry()
			l.wantAfterCrash(third, third)
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newStoreLab(t)
			l.save(first)
			l.save(trial)
			run(l)
		})
	}
}
