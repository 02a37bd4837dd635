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
	"time"

	"github.com/fsnotify/fsnotify"
)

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
	isManual bool
	// newNotifier creates the inotify instance.
	newNotifier func() (*fsnotify.Watcher, error)
	scanSlots   chan struct{}
	// stalledScans counts the file system accesses that have timed out and are still running.
	stalledScans atomic.Int32
	closed       atomic.Bool

	// mu guards the fields below. It may be held while inotify adds a directory that has just responded, so
	// calls that must not block lock it only in a separate goroutine.
	mu sync.Mutex
	// notify is nil until a task has created it, after Close, and in a manual Watcher.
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
		log:         log,
		newNotifier: fsnotify.NewWatcher,
		scanSlots:   make(chan struct{}, maxScans),
		tasks:       map[string]map[*Task]struct{}{},
		watched:     map[string]int{},
		held:        map[string]int{},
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
	// isPolled is true if inotify has refused to watch a directory of the task in the last attempt.
	isPolled atomic.Bool
	// paths is guarded by Watcher.mu.
	paths watchSet

	// mu guards the fields below. It is never held during file system access.
	mu         sync.Mutex
	stopped    bool
	isScanning bool
	// needsRescan is set if a change arrives during a scan.
	needsRescan bool
	// isUrgent is set from a call of Flush until the next scan begins.
	isUrgent bool
	// timer is nil unless a scan is scheduled.
	timer *time.Timer
	// lastScan is when the latest scan ended.
	lastScan  time.Time
	unsettled unsettledChange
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

// NewTask returns a task that calls changed with the path of a file that was written, replaced or created, or deleted
// from a watched folder. The call comes about a second after the last write, and covers all changes so far. It may run
// in any goroutine, must not block, and may call only Task.Known, which still returns the state before the change.
//
// known is the state from an earlier task. If it is nil, the state at the call of Start is the baseline.
func (w *Watcher) NewTask(known Files, patterns []string, changed func(path string)) *Task {
	t := &Task{watcher: w, patterns: patterns, changed: changed, isScanning: true}
	if known != nil {
		t.known.Store(&known)
	}
	return t
}

// Start begins to watch the files. An error names a directory that is missing or whose disk is unresponsive. The task
// works even then: it watches the other directories, and adds that directory when it appears.
func (t *Task) Start() error {
	var err error
	if !t.watcher.runWithTimeout(func() { err = t.start() }) {
		return fmt.Errorf("watch %s: %w", strings.Join(t.patterns, ", "), errUnresponsive)
	}
	return err
}

// start performs the first scan. It reports no change itself, but schedules a scan if files differ from the
// baseline.
func (t *Task) start() error {
	missing := t.updateWatches()
	now := t.scan()
	t.known.CompareAndSwap(nil, &now)
	changes := t.findChanges(now)
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(changes) > 0 {
		t.unsettled.observe(now, false, time.Now())
	}
	t.finishScan(len(changes) > 0)
	return missing
}

// startNotifier creates the inotify instance, unless it exists. The caller must hold w.mu.
func (w *Watcher) startNotifier() error {
	if w.notify != nil || w.isManual || w.closed.Load() {
		return nil
	}
	notify, err := w.newNotifier()
	if err != nil {
		return err
	}
	w.notify = notify
	w.work.Go(func() { w.handleEvents(notify.Events) })
	w.work.Go(func() { w.logErrors(notify.Errors) })
	return nil
}

// updateWatches watches the directories that currently contain the task's files. They change when a directory
// is replaced or a link gets a new target. If inotify refuses, as at the user's limit of instances or watches, the task
// polls its files until a later call succeeds.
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
	refusal := w.startNotifier()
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
			isParent := folder != path
			switch {
			case err == nil:
			case isParent && errors.Is(err, fs.ErrPermission): // The directory itself is watched.
			case !isParent && errors.Is(err, fs.ErrNotExist): // Its parent reports when it appears.
			default:
				refusal = err
			}
		}
	}
	wasPolled := t.isPolled.Swap(refusal != nil)
	if refusal != nil && !wasPolled {
		w.log.Info("inotify cannot watch the files, so they are checked every second",
			"files", strings.Join(t.patterns, ", "), "error", refusal)
	}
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

// Scan returns the current state of the files, or nil if their disk is unresponsive.
func (t *Task) Scan() Files {
	var files Files
	if !t.watcher.runWithTimeout(func() { files = t.scan() }) {
		return nil
	}
	return files
}

// Accept makes the current state of the files the baseline, so that earlier changes are not reported.
func (t *Task) Accept() {
	if files := t.Scan(); files != nil {
		t.known.Store(&files)
	}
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
		t.timer = time.AfterFunc(max(eventDelay, scanInterval-time.Since(t.lastScan)), t.scanAndReport)
	}
}

// Flush reports the changes so far without waiting for further ones. Holds and pauses still apply. It does not block.
func (t *Task) Flush() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.isUrgent = true
	if t.isScanning {
		t.needsRescan = true
		return
	}
	isAboutToScan := t.timer != nil && !t.timer.Stop()
	if !isAboutToScan && !t.stopped {
		t.timer = time.AfterFunc(0, t.scanAndReport)
	}
}

// scanAndReport scans the files and calls the task's callback if one has changed and the writes have ended.
func (t *Task) scanAndReport() {
	t.mu.Lock()
	t.timer = nil
	t.isScanning = true
	isUrgent := t.isUrgent
	t.isUrgent = false
	t.mu.Unlock()
	t.watcher.scanSlots <- struct{}{}
	// A missing directory is not an error here, because it may reappear.
	_ = t.updateWatches()
	resumes := t.resumeCount()
	held, before := t.holdState()
	files := t.scan()
	changes := t.findChanges(files)
	isOpen := slices.ContainsFunc(changes, isOpenForWriting)
	_, after := t.holdState()
	<-t.watcher.scanSlots
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stopped || t.watcher.closed.Load() {
		return
	}
	isWriting := len(changes) > 0 && !t.unsettled.observe(files, isOpen, time.Now()) && !isUrgent
	// Changes seen during a hold or pause may still be reverted, so scan again later instead of reporting them.
	if isWriting || held || after != before || t.pauses > 0 || t.resumes != resumes {
		t.finishScan(true)
		return
	}
	if len(changes) > 0 {
		t.changed(changes[0])
	}
	t.unsettled = unsettledChange{}
	t.known.Store(&files)
	t.finishScan(false)
}

// finishScan ends a scan and schedules another if necessary. The caller must hold t.mu.
func (t *Task) finishScan(due bool) {
	due = due || t.needsRescan || t.isPolled.Load()
	t.lastScan = time.Now()
	t.isScanning = false
	t.needsRescan = false
	delay := scanInterval
	if t.isUrgent {
		delay = 0
	}
	if due && !t.stopped {
		t.timer = time.AfterFunc(delay, t.scanAndReport)
	}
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
