package usage

import "time"

func (r *Recorder) lockDisk()   { r.disk <- struct{}{} }
func (r *Recorder) unlockDisk() { <-r.disk }

// saveWhenDue opens the file if there is one, and then saves for each value of due, until due is closed.
func (r *Recorder) saveWhenDue(due <-chan struct{}) {
	r.lockDisk()
	if r.store.exists() {
		r.openStore()
		r.store.file.RemoveLegacyDB()
	}
	r.unlockDisk()
	for range due {
		r.save()
	}
}

// openStore opens the file unless it is open, and continues the checkpoints that a killed daemon has left there.
// The caller holds r.disk.
func (r *Recorder) openStore() {
	if r.store.file != nil {
		return
	}
	r.store.open()
	checkpoints := r.store.readCheckpoints()
	r.mu.Lock()
	defer r.mu.Unlock()
	for number, programs := range checkpoints {
		for name, steps := range programs {
			for i, s := range steps {
				r.addSample(name, number*periodSteps+int64(i), s)
			}
		}
	}
}

// save writes a checkpoint if the current period is the only unmerged one. Otherwise it merges all recent
// values into the file.
func (r *Recorder) save() {
	r.lockDisk()
	defer r.unlockDisk()
	if r.store.closed {
		return
	}
	r.openStore()
	present := time.Now().UnixMilli() / minute / periodSteps
	r.mu.Lock()
	recent := r.copyRecent(func(string) bool { return true })
	r.mu.Unlock()
	if len(recent) == 1 && recent[present] != nil {
		r.reportWrite(r.store.writeCheckpoint(recent))
		return
	}
	r.merge()
}

// merge moves all recent values into the blocks of the file. If the write fails, the values are dropped to keep
// memory bounded. The caller holds r.disk.
func (r *Recorder) merge() {
	now := time.Now()
	r.mu.Lock()
	r.countAll(now)
	recent := r.recent
	r.recent = map[int64]periodData{}
	r.mu.Unlock()
	r.reportWrite(r.store.write(recent, now))
}

// reportWrite logs the first of a series of failed writes. The caller holds r.disk.
func (r *Recorder) reportWrite(err error) {
	if err != nil && !r.isFailing {
		r.cfg.Logger.Warn("cannot save the resource usage of the programs: samples are lost until a write succeeds",
			"file", r.cfg.Path, "error", err)
	}
	r.isFailing = err != nil
}

// Close writes the recent values and closes the file. It waits for the disk. A daemon that ends before its first
// measurement creates no file.
func (r *Recorder) Close() error {
	r.lockDisk()
	defer r.unlockDisk()
	if r.store.exists() {
		r.openStore()
		r.merge()
	}
	return r.store.close()
}
