package filewatch

import (
	"cmp"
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

// debounceDelay is how long changes are collected before they are reported. Editors, package managers and copy
// tools touch a file more than once.
const debounceDelay = time.Second

// maxLinks is the maximum number of symbolic links to follow in a path, as in Linux.
const maxLinks = 40

// ioTimeout is how long a caller waits for file system access. stalledIOTimeout applies instead while an
// earlier access is still hanging.
const (
	ioTimeout        = 500 * time.Millisecond
	stalledIOTimeout = 10 * time.Millisecond
)

// maxScans limits concurrent file system accesses. Each hanging access occupies a thread, and the Go runtime
// aborts a process at 10,000 threads.
const maxScans = 1000

// errUnresponsive means that a file system access timed out.
var errUnresponsive = errors.New("its disk does not respond")

// A Watcher watches the directories that contain the files of its tasks. All tasks share one inotify instance,
// because the system limits their number. Each task scans its files in its own goroutine, so an unreachable
// file server does not delay other tasks.
type Watcher struct {
	log *slog.Logger
	// isManual disables inotify, so that changes are known only through Changed.
	isManual  bool
	scanSlots chan struct{}
	// stalledScans counts the file system accesses that have timed out and are still running.
	stalledScans atomic.Int32
	closed       atomic.Bool

	// mu guards the fields below. It may be held while inotify adds a directory that has just responded, so
	// calls that must not block lock it only in a separate goroutine.
	mu sync.Mutex
	// notify is nil before the first task, after Close, and in a manual Watcher.
	notify *fsnotify.Watcher
	// tasks maps each watched directory or link to the tasks that depend on it.
	tasks map[string]map[*Task]struct{}
	// watched holds a reference count for each directory that inotify watches.
	watched map[string]int
	// held counts the active calls of Hold for each directory.
	held  map[string]int
	holds uint64
	work  sync.WaitGroup
}

// New returns a Watcher. The caller must close it.
func New(log *slog.Logger) *Watcher {
	return &Watcher{
		log:       log,
		scanSlots: make(chan struct{}, maxScans),
		tasks:     map[string]map[*Task]struct{}{},
		watched:   map[string]int{},
		held:      map[string]int{},
	}
}

// NewManual returns a Watcher that learns of changes only through Changed. It is for tests with a fake clock.
func NewManual(log *slog.Logger) *Watcher {
	w := New(log)
	w.isManual = true
	return w
}

// Changed notifies the Watcher that the file at path may have changed.
func (w *Watcher) Changed(path string) { w.scheduleScans(filepath.Dir(path), path) }

// runWithTimeout runs f in a new goroutine and reports whether f finished in time. After a timeout, f keeps
// running.
func (w *Watcher) runWithTimeout(f func()) bool {
	wait, done := ioTimeout, make(chan struct{})
	if w.stalledScans.Load() > 0 {
		wait = stalledIOTimeout
	}
	go func() {
		defer close(done)
		w.scanSlots <- struct{}{}
		f()
		<-w.scanSlots
	}()
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-done:
		return true
	case <-timer.C:
	}
	w.stalledScans.Add(1)
	go func() {
		<-done
		w.stalledScans.Add(-1)
	}()
	return false
}

// A Task watches the files that match a list of glob patterns.
type Task struct {
	watcher  *Watcher
	patterns []string
	changed  func(path string)
	// known is the result of the last scan. It is nil before the first scan.
	known atomic.Pointer[Files]
	// reachedLimit holds the Limit that has prevented a watch in the last attempt, or an empty one.
	reachedLimit atomic.Value
	// paths is guarded by Watcher.mu.
	paths watchSet

	// mu guards the fields below. It is never held during file system access.
	mu         sync.Mutex
	stopped    bool
	isScanning bool
	// needsRescan is set if a change arrives during a scan.
	needsRescan bool
	// isUrgent is set if that further scan must not wait for debounceDelay.
	isUrgent bool
	// timer is the debounce timer. It is nil unless a scan is scheduled.
	timer *time.Timer
	// pauses counts the active calls of Pause.
	pauses int
	// resumes counts the pauses that have ended.
	resumes uint64
}

// watchSet holds the directories that contain a task's files (true) and the symbolic links that lead to them
// (false). Paths are resolved, because two programs may refer to the same directory in different ways.
type watchSet map[string]bool

// dirsToWatch returns the directories that inotify must watch for an entry: the entry itself if it is a
// directory, and its parent, in which the entry may be replaced.
func (p watchSet) dirsToWatch(path string) []string {
	if p[path] {
		return []string{path, filepath.Dir(path)}
	}
	return []string{filepath.Dir(path)}
}

// Files holds the state of a task's files by path. It can be saved as JSON for WatchSince.
type Files map[string]State

// State is the metadata that reveals a change to a file without reading it. Links are followed. A directory has
// only Device and Inode, so it changes when it is replaced, but not when its content changes.
type State struct {
	Size   int64  `json:"size"`
	At     int64  `json:"at"` // modification time in Unix nanoseconds
	Device uint64 `json:"device"`
	Inode  uint64 `json:"inode"`
}

func (s State) isFolder() bool { return s.At == 0 && s.Size == 0 }

// Watch calls changed with the path of a file that was written, replaced or created, within about a second.
// Changes within one second are reported once. The callback may run in any goroutine, and must not block or
// call the Watcher.
//
// An error names a directory that cannot be watched yet or whose disk is unresponsive. The task is valid even
// then: it watches the other directories, and adds that directory when it appears.
func (w *Watcher) Watch(patterns []string, changed func(path string)) (*Task, error) {
	return w.WatchSince(nil, patterns, changed)
}

// WatchSince is like Watch, but also reports changes relative to known, the state from an earlier task. If
// known is nil, the current state is the baseline.
func (w *Watcher) WatchSince(known Files, patterns []string, changed func(path string)) (*Task, error) {
	t := &Task{watcher: w, patterns: patterns, changed: changed, isScanning: true}
	if known != nil {
		t.known.Store(&known)
	}
	var err error
	if !w.runWithTimeout(func() { err = t.start() }) {
		return t, fmt.Errorf("watch %s: %w", strings.Join(patterns, ", "), errUnresponsive)
	}
	return t, err
}

// start performs the first scan. It reports no change itself, but schedules a scan if files differ from the
// baseline.
func (t *Task) start() error {
	if err := t.watcher.startNotifier(); err != nil {
		t.reachedLimit.Store(findLimit(err))
		return err
	}
	missing := t.updateWatches()
	now := t.scan()
	t.mu.Lock()
	defer t.mu.Unlock()
	known := now
	if before := t.Known(); before != nil {
		known = withFolders(before, now)
	}
	t.known.Store(&known)
	t.finishScan(t.firstChange(now) != "")
	return missing
}

// startNotifier creates the inotify instance on first use.
func (w *Watcher) startNotifier() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.notify != nil || w.isManual || w.closed.Load() {
		return nil
	}
	notify, err := fsnotify.NewWatcher()
	if err != nil {
		return fmt.Errorf("watch files: %w", err)
	}
	w.notify = notify
	w.work.Go(func() { w.handleEvents(notify.Events) })
	w.work.Go(func() { w.logErrors(notify.Errors) })
	return nil
}

// updateWatches watches the directories that currently contain the task's files. They change when a directory
// is replaced or a link gets a new target.
func (t *Task) updateWatches() (missing error) {
	found, missing := t.findWatchSet()
	w := t.watcher
	w.mu.Lock()
	defer w.mu.Unlock()
	if t.isStopped() {
		return missing
	}
	before := t.paths
	t.paths = found
	var limit Limit
	for path := range t.paths {
		if w.tasks[path] == nil {
			w.tasks[path] = map[*Task]struct{}{}
		}
		w.tasks[path][t] = struct{}{}
		for _, folder := range t.paths.dirsToWatch(path) {
			w.watched[folder]++
			if w.notify == nil {
				continue
			}
			err := w.notify.Add(folder)
			limit = cmp.Or(limit, findLimit(err))
			// Errors for the parent directory are not returned, because the daemon may lack permission to read it.
			if err != nil && folder == path && missing == nil {
				missing = fmt.Errorf("watch %s: %w", folder, err)
			}
		}
	}
	t.reachedLimit.Store(limit)
	t.releaseWatches(before)
	return missing
}

// releaseWatches releases the watches of the task's previous watch set. The caller must hold Watcher.mu.
func (t *Task) releaseWatches(before watchSet) {
	w := t.watcher
	for path := range before {
		if _, stays := t.paths[path]; !stays {
			delete(w.tasks[path], t)
		}
		if len(w.tasks[path]) == 0 {
			delete(w.tasks, path)
		}
		for _, folder := range before.dirsToWatch(path) {
			w.watched[folder]--
			if w.watched[folder] == 0 {
				delete(w.watched, folder)
				if w.notify != nil {
					// An error means that the directory has been deleted.
					_ = w.notify.Remove(folder)
				}
			}
		}
	}
}

// findWatchSet returns the directories and links that the task must watch. The error names a missing directory.
func (t *Task) findWatchSet() (found watchSet, missing error) {
	found = watchSet{}
	for _, pattern := range t.patterns {
		folder := filepath.Dir(pattern)
		folders, _ := filepath.Glob(folder) // The pattern is known to be valid.
		if len(folders) == 0 {
			missing = fmt.Errorf("watch %s: %w", folder, fs.ErrNotExist)
			folders = []string{folder}
		}
		for ; strings.ContainsAny(folder, `*?[`); folder = filepath.Dir(folder) {
			// Also watch the parents, in which new matching directories may appear.
			more, _ := filepath.Glob(filepath.Dir(folder))
			folders = append(folders, more...)
		}
		for _, folder := range folders {
			found[found.resolve(folder)] = true
		}
		files, _ := filepath.Glob(pattern)
		for _, file := range files {
			if info, err := os.Lstat(file); err == nil && info.Mode()&fs.ModeSymlink != 0 {
				found[filepath.Dir(found.resolve(file))] = true
			}
		}
	}
	return found, missing
}

// resolve returns path with all symbolic links resolved, and adds those links to the set. Missing components
// are kept as they are.
func (p watchSet) resolve(path string) string {
	path, err := filepath.Abs(path)
	if err != nil {
		return path
	}
	real, rest := "/", strings.Split(path, "/")
	for links := 0; len(rest) > 0; {
		next := filepath.Join(real, rest[0])
		rest = rest[1:]
		target, err := os.Readlink(next)
		// The component is not a link, or the link limit has been reached.
		if err != nil || links == maxLinks {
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

// scan returns the regular files that match the patterns. It also returns directories that a pattern names
// without a wildcard in its last element, such as a link to the current release.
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

// withFolders returns the known files plus the current directories that are missing from them. Earlier releases
// did not record directories, which must not appear as new after an in-place upgrade.
func withFolders(known, now Files) Files {
	all := maps.Clone(known)
	for path, state := range now {
		if _, isKnown := known[path]; !isKnown && state.isFolder() {
			all[path] = state
		}
	}
	return all
}

// Stop ends the task. It does not block.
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
		before := t.paths
		t.paths = nil
		t.releaseWatches(before)
	}()
}

func (t *Task) isStopped() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.stopped
}

// Known returns the state of the files including all reported changes, or nil before the first scan. It does
// not block.
func (t *Task) Known() Files {
	if known := t.known.Load(); known != nil {
		return *known
	}
	return nil
}

// Accept makes the current state of the files the baseline, so that earlier changes are not reported.
func (t *Task) Accept() {
	var files Files
	if t.watcher.runWithTimeout(func() { files = t.scan() }) {
		t.known.Store(&files)
	}
}

// End stops a task that another task will replace. It returns a file with an unreported change, or "". If the
// disk is unresponsive, it returns "" and leaves the change for the next task to report.
func (t *Task) End() string {
	t.Stop()
	var files Files
	if t.known.Load() == nil || !t.watcher.runWithTimeout(func() { files = t.scan() }) {
		return ""
	}
	return t.firstChange(files)
}

func (w *Watcher) handleEvents(events <-chan fsnotify.Event) {
	for ev := range events {
		if ev.Op != fsnotify.Chmod {
			w.Changed(ev.Name)
		}
	}
}

// logErrors logs the errors of fsnotify. It must keep receiving, because fsnotify holds a lock while it sends
// an error.
func (w *Watcher) logErrors(errs <-chan error) {
	for err := range errs {
		w.log.Warn("watch files: " + err.Error())
		if errors.Is(err, fsnotify.ErrEventOverflow) {
			go w.scheduleScans()
		}
	}
}

// scheduleScans schedules a scan for the tasks that watch the given paths, or for all tasks if there are no
// paths.
func (w *Watcher) scheduleScans(paths ...string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if paths == nil {
		paths = slices.Collect(maps.Keys(w.tasks))
	}
	for _, path := range paths {
		for t := range w.tasks[path] {
			t.scheduleScan()
		}
	}
}

func (t *Task) scheduleScan() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.isScanning {
		t.needsRescan = true
	} else if t.timer == nil && !t.stopped {
		t.timer = time.AfterFunc(debounceDelay, t.scanAndReport)
	}
}

// Flush reports the changes so far without waiting for further ones. Holds and pauses still apply. It does not block.
func (t *Task) Flush() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.isScanning {
		t.needsRescan = true
		t.isUrgent = true
		return
	}
	isAboutToScan := t.timer != nil && !t.timer.Stop()
	if !isAboutToScan && !t.stopped {
		t.timer = time.AfterFunc(0, t.scanAndReport)
	}
}

// scanAndReport scans the files and calls the task's callback if one has changed.
func (t *Task) scanAndReport() {
	t.mu.Lock()
	t.timer = nil
	t.isScanning = true
	t.mu.Unlock()
	t.watcher.scanSlots <- struct{}{}
	// A missing directory is not an error here, because it may reappear.
	_ = t.updateWatches()
	resumes := t.resumeCount()
	held, before := t.holdState()
	files := t.scan()
	_, after := t.holdState()
	<-t.watcher.scanSlots
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stopped || t.watcher.closed.Load() {
		return
	}
	// Changes seen during a hold or pause may still be reverted, so scan again later instead of reporting them.
	if held || after != before || t.pauses > 0 || t.resumes != resumes {
		t.finishScan(true)
		return
	}
	if path := t.firstChange(files); path != "" {
		t.changed(path)
	}
	t.known.Store(&files)
	t.finishScan(false)
}

// finishScan ends a scan and schedules another if necessary. The caller must hold t.mu.
func (t *Task) finishScan(due bool) {
	due = due || t.needsRescan
	t.isScanning = false
	t.needsRescan = false
	delay := debounceDelay
	if t.isUrgent {
		delay = 0
	}
	t.isUrgent = false
	if due && !t.stopped {
		t.timer = time.AfterFunc(delay, t.scanAndReport)
	}
}

// firstChange returns the first file that is new or differs from the last scan, or "".
func (t *Task) firstChange(files Files) string {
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
	w.runWithTimeout(func() {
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
