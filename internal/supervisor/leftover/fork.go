package leftover

// Fork calls fork and keeps the child recorded from before the fork until Ended is called. The child must not
// be reaped before Fork returns.
func (f *File) Fork(c Child, fork func() (pid int, err error)) (int, error) {
	if f == nil {
		return fork()
	}
	id := f.recordStarting(c)
	pid, err := fork()
	if err != nil {
		f.discardStarting(id)
	} else {
		f.recordStarted(id, pid)
	}
	return pid, err
}

// recordStarting records a child that is about to be forked, and returns its record ID.
func (f *File) recordStarting(c Child) (id int) {
	f.mu.Lock()
	f.lastID++
	id = f.lastID
	f.starting[id] = &c
	f.append(record{ID: id, Child: &c})
	f.unlockAndAwait()
	return id
}

// recordStarted adds the pid and the start time to a child's record.
func (f *File) recordStarted(id, pid int) {
	stat, err := readStat(pid)
	if err != nil {
		f.discardStarting(id)
		return
	}
	f.mu.Lock()
	c := f.starting[id]
	delete(f.starting, id)
	c.PID = pid
	c.Started = stat.StartTicks
	f.running[pid] = c
	f.append(record{ID: id, PID: pid, Started: stat.StartTicks})
	f.unlockAndAwait()
}

func (f *File) discardStarting(id int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.starting, id)
}
