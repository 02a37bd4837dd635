package filewatch

// Hold keeps the tasks that watch a folder from telling of changes until release is called. A file that is as it was by then has not changed.
func (w *Watcher) Hold(folder string) (release func()) {
	folder = places{}.follow(folder)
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

// holding reports whether a folder of the task is held, and how many holds have begun so far.
func (t *Task) holding() (held bool, holds uint64) {
	w := t.watcher
	w.mu.Lock()
	defer w.mu.Unlock()
	for folder := range w.held {
		held = held || t.places[folder]
	}
	return held, w.holds
}
