package filewatch

import (
	"maps"
	"slices"
	"sync"
	"time"
)

// Pause suspends change reports until resume is called. The task then reports the changes that were not
// accepted with Accept. Neither function blocks, and resume may be called more than once.
func (t *Task) Pause() (resume func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.pauses++
	return sync.OnceFunc(func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.pauses--
		t.resumes++
	})
}

func (t *Task) resumeCount() uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.resumes
}

// Status is what a task knows about some files. The zero value means that the task watches none of them.
type Status struct {
	// Pending is a file that was written, created or removed, and whose change the task has not reported.
	Pending string
	// Modified is the latest modification time of the files that exist.
	Modified time.Time
}

// Inspect returns the status of those given files that the task watches, directly or through links. It returns
// the zero value if the disk is unresponsive.
func (t *Task) Inspect(paths []string) Status {
	var status Status
	if len(paths) == 0 || !t.watcher.runWithTimeout(func() { status = t.inspect(paths) }) {
		return Status{}
	}
	return status
}

func (t *Task) inspect(paths []string) (status Status) {
	isWanted := map[string]bool{}
	for _, path := range paths {
		isWanted[watchSet{}.resolve(path)] = true
	}
	known, now := t.Known(), t.scan()
	for _, path := range slices.AppendSeq(slices.Collect(maps.Keys(known)), maps.Keys(now)) {
		if !isWanted[watchSet{}.resolve(path)] {
			continue
		}
		state, exists := now[path]
		if state != known[path] {
			status.Pending = path
		}
		if modified := time.Unix(0, state.At); exists && modified.After(status.Modified) {
			status.Modified = modified
		}
	}
	return status
}
