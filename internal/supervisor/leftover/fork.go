package leftover

// Fork calls fork, and has the child written down from before that until it has Ended. It must not be reaped before Fork returns.
func (f *File) Fork(c Child, fork func() (pid int, err error)) (int, error) {
	if f == nil {
		return fork()
	}
	id := f.begin(c)
	tick := now()
	pid, err := fork()
	if err != nil {
		f.failedFork(id)
	} else {
		f.began(id, pid, tick)
	}
	return pid, err
}

// begin writes down a child that is about to be forked, and returns its ID.
func (f *File) begin(c Child) (id int) {
	f.mu.Lock()
	f.last++
	id = f.last
	f.starting[id] = &c
	f.append(line{ID: id, Child: &c})
	f.unlockAndAwait()
	return id
}

// began adds the pid of a child that was forked in that tick or later.
func (f *File) began(id, pid int, tick uint64) {
	started, err := f.startOf(pid, tick)
	if err != nil {
		f.failedFork(id)
		return
	}
	f.mu.Lock()
	c := f.starting[id]
	delete(f.starting, id)
	c.PID, c.Started = pid, started
	f.running[pid] = c
	f.append(line{ID: id, PID: pid, Started: started})
	f.unlockAndAwait()
}

func (f *File) failedFork(id int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.starting, id)
}

// startOf returns when a child has started. Nearly always it is still the tick of before its fork. That spares the kernel the files of the child in /proc,
// which cost as much as the fork. The first look there shows whether both count alike.
func (f *File) startOf(pid int, tick uint64) (uint64, error) {
	if f.byClock.Load() && now() == tick {
		return tick, nil
	}
	s, err := readStat(pid)
	if err == nil && s.started == tick {
		f.byClock.Store(true)
	}
	return s.started, err
}
