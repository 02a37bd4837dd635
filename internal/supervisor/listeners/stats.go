package listeners

// Stats describes the event buffer of a pool.
type Stats struct {
	Name    string
	Queued  int    // Queued is the number of events that wait for a listener.
	Size    int    // Size is the capacity of the event buffer (option buffer_size).
	Dropped uint64 // Dropped counts the events discarded since the pool became active.
}

// Stats returns the statistics of the pool. It takes no lock and never blocks.
func (p *Pool) Stats() Stats {
	d := &p.dispatcher
	return Stats{Name: d.pool, Queued: int(d.queued.Load()), Size: d.capacity(), Dropped: d.dropped.Load()}
}
