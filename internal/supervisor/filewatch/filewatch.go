// Package filewatch tells when files change. Nothing is at work while none does.
package filewatch

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/fsnotify/fsnotify"
)

// calm is how long changes are collected before they are told: an editor, a package manager or a copy touches a file more than once.
const calm = time.Second

// maxLinks is how many links a path may go by, as for the system.
const maxLinks = 40

// patience is how long a caller waits for a disk, and hurry how long when another look already waits for one that does not answer.
const (
	patience = 500 * time.Millisecond
	hurry    = 10 * time.Millisecond
)

// maxLooks is how many looks may be under way. Each that a disk does not answer holds a thread, and Go ends a process that has 10,000.
const maxLooks = 1000

// errSilent tells that a file system does not answer.
var errSilent = errors.New("its disk does not answer")

// Watcher watches the folders of files. The system allows a process only so many: all tasks share one. Each task looks at its files on a goroutine of its
// own, so that a server that is gone holds up no other task.
type Watcher struct {
	log    *slog.Logger
	deaf   bool // the system is not asked: Changed tells of changes
	looks  chan struct{}
	silent atomic.Int32 // looks that took longer than their callers waited, and go on
	closed atomic.Bool

	mu      sync.Mutex                    // held while the system begins to watch a folder that has just answered, but never by a caller
	notify  *fsnotify.Watcher             // nil until the first task, after Close, and if deaf
	tasks   map[string]map[*Task]struct{} // by place
	watched map[string]int                // folders, and for how many places of tasks they are watched
	held    map[string]int                // folders, and how often; see Hold
	holds   uint64
	work    sync.WaitGroup
}

// New returns a Watcher, for Close.
func New(log *slog.Logger) *Watcher {
	return &Watcher{
		log:     log,
		looks:   make(chan struct{}, maxLooks),
		tasks:   map[string]map[*Task]struct{}{},
		watched: map[string]int{},
		held:    map[string]int{},
	}
}

// NewDeaf returns a Watcher that knows of changes only by Changed, for tests with a time of their own.
func NewDeaf(log *slog.Logger) *Watcher {
	w := New(log)
	w.deaf = true
	return w
}

// Changed tells that something has happened to a file.
func (w *Watcher) Changed(path string) { w.stir(filepath.Dir(path), path) }

// inTime runs f on a goroutine of its own and waits for it, but not for a disk that does not answer.
func (w *Watcher) inTime(f func()) bool {
	wait, done := patience, make(chan struct{})
	if w.silent.Load() > 0 {
		wait = hurry
	}
	go func() {
		defer close(done)
		w.looks <- struct{}{}
		f()
		<-w.looks
	}()
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-done:
		return true
	case <-timer.C:
	}
	w.silent.Add(1)
	go func() {
		<-done
		w.silent.Add(-1)
	}()
	return false
}

// Task watches the files that fit some patterns.
type Task struct {
	watcher  *Watcher
	patterns []string
	changed  func(path string)
	known    atomic.Pointer[Files] // of the last look; nil before the first
	places   places                // of Watcher.mu

	mu      sync.Mutex // never held while a disk is asked
	stopped bool
	looking bool
	again   bool        // something has changed during the look
	timer   *time.Timer // runs while changes are collected
	pauses  int         // calls of Pause that have not ended
	resumes uint64      // calls of Pause that have ended
}

// places are the folders in which the files of a task are (true), and the links that lead there (false). All are paths without links, as two programs may
// write one folder in two ways.
type places map[string]bool

// watched returns the folders that are watched for a place: a folder, and that in which it or the link may be replaced.
func (p places) watched(place string) []string {
	if p[place] {
		return []string{place, filepath.Dir(place)}
	}
	return []string{filepath.Dir(place)}
}

// Files are the files of a task, by path. They can be written down as JSON, for WatchSince.
type Files map[string]State

// State is what tells one content of a file from another, without reading it. Links are followed. A folder has only
// Device and Inode: it changes when another folder takes its name, and not with its content.
type State struct {
	Size   int64  `json:"size"`
	At     int64  `json:"at"` // of the last change, in nanoseconds
	Device uint64 `json:"device"`
	Inode  uint64 `json:"inode"`
}

func (s State) isFolder() bool { return s.At == 0 && s.Size == 0 }

// Watch calls changed with a file that was written, replaced or is new, up to a second after that; changes within a second count once. It is called
// from any goroutine; it must not wait, nor call the Watcher. The error names a folder that cannot be watched now, or whose disk does not answer; the task goes on
// with the others, and with that one when it is there.
func (w *Watcher) Watch(patterns []string, changed func(path string)) (*Task, error) {
	return w.WatchSince(nil, patterns, changed)
}

// WatchSince is Watch for a task that goes on with another one: it tells what has changed since the files were as they are given. Without them, that is now.
func (w *Watcher) WatchSince(known Files, patterns []string, changed func(path string)) (*Task, error) {
	t := &Task{watcher: w, patterns: patterns, changed: changed, looking: true}
	if known != nil {
		t.known.Store(&known)
	}
	var err error
	if !w.inTime(func() { err = t.begin() }) {
		return t, fmt.Errorf("watch %s: %w", strings.Join(patterns, ", "), errSilent)
	}
	return t, err
}

// begin is the first look, which tells nothing yet.
func (t *Task) begin() error {
	if err := t.watcher.listen(); err != nil {
		return err
	}
	missing := t.settle()
	now := t.scan()
	t.mu.Lock()
	defer t.mu.Unlock()
	known := now
	if before := t.Known(); before != nil {
		known = withFolders(before, now)
	}
	t.known.Store(&known)
	t.looked(t.news(now) != "")
	return missing
}

// listen has the system tell of changes.
func (w *Watcher) listen() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.notify != nil || w.deaf || w.closed.Load() {
		return nil
	}
	notify, err := fsnotify.NewWatcher()
	if err != nil {
		return fmt.Errorf("watch files: %w", err)
	}
	w.notify = notify
	w.work.Go(func() { w.follow(notify.Events) })
	w.work.Go(func() { w.complain(notify.Errors) })
	return nil
}

// settle watches the places where the files of the task are now: a folder may have been replaced, and a link may lead elsewhere.
func (t *Task) settle() (missing error) {
	found, missing := t.where()
	w := t.watcher
	w.mu.Lock()
	defer w.mu.Unlock()
	if t.over() {
		return missing
	}
	before := t.places
	t.places = found
	for place := range t.places {
		if w.tasks[place] == nil {
			w.tasks[place] = map[*Task]struct{}{}
		}
		w.tasks[place][t] = struct{}{}
		for _, folder := range t.places.watched(place) {
			w.watched[folder]++
			if w.notify == nil {
				continue
			}
			if err := w.notify.Add(folder); err != nil && folder == place && missing == nil { // the one above may be closed to the daemon
				missing = fmt.Errorf("watch %s: %w", folder, err)
			}
		}
	}
	t.leave(before)
	return missing
}

// leave gives up places that the task had.
func (t *Task) leave(before places) {
	w := t.watcher
	for place := range before {
		if _, stays := t.places[place]; !stays {
			delete(w.tasks[place], t)
		}
		if len(w.tasks[place]) == 0 {
			delete(w.tasks, place)
		}
		for _, folder := range before.watched(place) {
			w.watched[folder]--
			if w.watched[folder] == 0 {
				delete(w.watched, folder)
				if w.notify != nil {
					_ = w.notify.Remove(folder) // an error means that it is gone
				}
			}
		}
	}
}

// where returns the places of the files that the task looks at. The error names a folder that is missing.
func (t *Task) where() (found places, missing error) {
	found = places{}
	for _, pattern := range t.patterns {
		folder := filepath.Dir(pattern)
		folders, _ := filepath.Glob(folder) // the pattern is a good one
		if len(folders) == 0 {
			missing = fmt.Errorf("watch %s: %w", folder, fs.ErrNotExist)
			folders = []string{folder}
		}
		for ; strings.ContainsAny(folder, `*?[`); folder = filepath.Dir(folder) {
			more, _ := filepath.Glob(filepath.Dir(folder)) // where new ones may come
			folders = append(folders, more...)
		}
		for _, folder := range folders {
			found[found.follow(folder)] = true
		}
		files, _ := filepath.Glob(pattern)
		for _, file := range files {
			if info, err := os.Lstat(file); err == nil && info.Mode()&fs.ModeSymlink != 0 {
				found[filepath.Dir(found.follow(file))] = true
			}
		}
	}
	return found, missing
}

// follow returns a path without links, and adds those that it goes by. What is missing has none.
func (p places) follow(path string) string {
	path, err := filepath.Abs(path)
	if err != nil {
		return path
	}
	real, rest := "/", strings.Split(path, "/")
	for links := 0; len(rest) > 0; {
		next := filepath.Join(real, rest[0])
		rest = rest[1:]
		target, err := os.Readlink(next)
		if err != nil || links == maxLinks { // it is none
			real = next
			continue
		}
		links++
		if _, known := p[next]; !known {
			p[next] = false
		}
		if filepath.IsAbs(target) {
			real = "/"
		}
		rest = append(strings.Split(target, "/"), rest...)
	}
	return real
}

// scan returns the regular files that fit the patterns, and the folders that a pattern names without a wildcard in its
// last element, such as the link to the current release.
func (t *Task) scan() Files {
	files := Files{}
	for _, pattern := range t.patterns {
		found, _ := filepath.Glob(pattern)
		for _, path := range found {
			info, err := os.Stat(path)
			if err != nil {
				continue
			}
			stat := info.Sys().(*syscall.Stat_t)
			state := State{Device: uint64(stat.Dev), Inode: uint64(stat.Ino)}
			switch {
			case info.Mode().IsRegular():
				state.Size, state.At = info.Size(), info.ModTime().UnixNano()
				files[path] = state
			case info.IsDir() && filepath.Base(path) == filepath.Base(pattern):
				files[path] = state
			}
		}
	}
	return files
}

// withFolders returns the known files, plus the folders of now that they lack. Earlier releases recorded no folders,
// and an upgrade in place must not take these for new.
func withFolders(known, now Files) Files {
	all := maps.Clone(known)
	for path, state := range now {
		if _, isKnown := known[path]; !isKnown && state.isFolder() {
			all[path] = state
		}
	}
	return all
}

// Stop ends the task. It never waits.
func (t *Task) Stop() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stopped = true
	if t.timer != nil {
		t.timer.Stop()
	}
	go func() {
		t.watcher.mu.Lock()
		defer t.watcher.mu.Unlock()
		before := t.places
		t.places = nil
		t.leave(before)
	}()
}

func (t *Task) over() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.stopped
}

// Known returns the files with all changes that were told, nil as long as none could be looked at. It never waits.
func (t *Task) Known() Files {
	if known := t.known.Load(); known != nil {
		return *known
	}
	return nil
}

// Accept takes the files as they are now for known, so that what has changed so far is not told.
func (t *Task) Accept() {
	var files Files
	if t.watcher.inTime(func() { files = t.scan() }) {
		t.known.Store(&files)
	}
}

// End is Stop for a caller that continues with another task. It returns a file whose change has not been told, "" for none. If the disk does not answer,
// the other one tells.
func (t *Task) End() string {
	t.Stop()
	var files Files
	if t.known.Load() == nil || !t.watcher.inTime(func() { files = t.scan() }) {
		return ""
	}
	return t.news(files)
}

func (w *Watcher) follow(events <-chan fsnotify.Event) {
	for ev := range events {
		if ev.Op != fsnotify.Chmod {
			w.Changed(ev.Name)
		}
	}
}

// complain never waits: fsnotify holds a lock until an error is taken.
func (w *Watcher) complain(errs <-chan error) {
	for err := range errs {
		w.log.Warn("watch files: " + err.Error())
		if errors.Is(err, fsnotify.ErrEventOverflow) {
			go w.stir()
		}
	}
}

// stir has the tasks of some places look at their files when it is calm again; of none, all tasks.
func (w *Watcher) stir(places ...string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if places == nil {
		places = slices.Collect(maps.Keys(w.tasks))
	}
	for _, place := range places {
		for t := range w.tasks[place] {
			t.stir()
		}
	}
}

func (t *Task) stir() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.looking {
		t.again = true
	} else if t.timer == nil && !t.stopped {
		t.timer = time.AfterFunc(calm, t.compare)
	}
}

// compare tells a change if there was one.
func (t *Task) compare() {
	t.mu.Lock()
	t.timer = nil
	t.looking = true
	t.mu.Unlock()
	t.watcher.looks <- struct{}{}
	_ = t.settle() // what is missing may come back
	resumes := t.resumeCount()
	held, before := t.holding()
	files := t.scan()
	_, after := t.holding()
	<-t.watcher.looks
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stopped || t.watcher.closed.Load() {
		return
	}
	if held || after != before || t.pauses > 0 || t.resumes != resumes { // what it has seen may be taken back
		t.looked(true)
		return
	}
	if path := t.news(files); path != "" {
		t.changed(path)
	}
	t.known.Store(&files)
	t.looked(false)
}

// looked is the end of a look, after which another one may be due.
func (t *Task) looked(due bool) {
	due = due || t.again
	t.looking = false
	t.again = false
	if due && !t.stopped {
		t.timer = time.AfterFunc(calm, t.compare)
	}
}

// news returns the first file that is another one than at the last look, "" for none.
func (t *Task) news(files Files) string {
	known := t.Known()
	for _, path := range slices.Sorted(maps.Keys(files)) {
		if before, there := known[path]; !there || before != files[path] {
			return path
		}
	}
	return ""
}

// Close ends all tasks.
func (w *Watcher) Close() {
	w.closed.Store(true)
	w.inTime(func() {
		w.mu.Lock()
		notify := w.notify
		w.notify = nil
		for _, tasks := range w.tasks {
			for t := range tasks {
				t.Stop()
			}
		}
		w.mu.Unlock()
		if notify != nil {
			_ = notify.Close()
		}
		w.work.Wait()
	})
}
