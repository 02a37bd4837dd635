package leftover

// Fork calls fork, and has the child written down from before that until it has Ended. It must not be reaped before Fork returns.
func (f *File) Fork(c Child, fork func() (pid int, err error)) (int, error) {
	if f == nil {
		return fork()
	}
	id := f.begin(c)
	pid, err := fork()
	if err != nil {
		f.failedFork(id)
	} else {
		f.began(id, pid)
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

// began adds the pid and the start time of a child to its record.
func (f *File) began(id, pid int) {
	stat, err := readStat(pid)
	if err != nil {
		f.failedFork(id)
		return
	}
	f.mu.Lock()
	c := f.starting[id]
	delete(f.starting, id)
	c.PID = pid
	c.Started = stat.started
	f.running[pid] = c
	f.append(line{ID: id, PID: pid, Started: stat.started})
	f.unlockAndAwait()
}

func (f *File) failedFork(id int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.starting, id)
}
