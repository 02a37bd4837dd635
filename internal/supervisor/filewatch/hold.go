package filewatch

// Hold suspends change reports for the tasks that watch a folder until release is called. A file that has been
// restored by then is not reported.
func (w *Watcher) Hold(folder string) (release func()) {
	folder = watchSet{}.resolve(folder)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.held[folder]++
	w.holds++
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.held[folder]--
		if w.held[folder] == 0 {
			delete(w.held, folder)
		}
	}
}

// holdState reports whether one of the task's folders is held, and the total number of Hold calls so far.
func (t *Task) holdState() (held bool, holds uint64) {
	w := t.watcher
	w.mu.Lock()
	defer w.mu.Unlock()
	for folder := range w.held {
		held = held || t.paths[folder]
	}
	return held, w.holds
}
