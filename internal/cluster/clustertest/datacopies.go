package clustertest

import (
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/sticky"
)

// A dataState is the data at one time, in a copy or in the image of a disk.
type dataState struct {
	writes  []int
	counter sticky.Counter
}

// copyStory is the last episode of a Data scenario, in which the data node sends copies and returns with an older disk.
type copyStory struct {
	*dataStory
	source  *dataHost
	counter sticky.Counter
	// newest has the last copy on each node.
	newest map[*dataHost]dataState
	// ahead has the writes of the copies that are kept because the data was behind them.
	ahead []int
}

func (s *dataStory) playOlderDisk() error {
	c := &copyStory{dataStory: s, counter: sticky.Counter{}, newest: map[*dataHost]dataState{}}
	c.source = s.hosts[slices.IndexFunc(s.hosts, (*dataHost).hasCurrentData)]
	c.sendCopies()
	image := dataState{writes: slices.Clone(c.source.live), counter: c.counter}
	c.sendCopies()
	if len(c.ahead) > 0 {
		return fmt.Errorf("a copy counts as newer than the data, although %s has kept its disk", c.source.label)
	}
	copied := c.listCopiedWrites()

	c.source.cutPower()
	s.run(minLoss)
	c.source.live, c.counter = image.writes, image.counter
	s.hasRestored = true
	c.source.boot()
	s.run(time.Minute)
	c.sendCopies()
	if s.w.Violation != "" || !c.source.runsApp() {
		return fmt.Errorf("the app has not recovered on the older disk of %s: %s", c.source.label, s.w.Violation)
	}
	kept := c.listCopiedWrites()
	for _, write := range copied {
		if !slices.Contains(kept, write) {
			return fmt.Errorf("older data has replaced a newer copy: no copy has the write number %d", write)
		}
	}
	return nil
}

// sendCopies sends a few copies to random nodes. Some are interrupted just before the receiver commits them.
func (c *copyStory) sendCopies() {
	for range c.choices.IntN("copies", 6) {
		c.run(time.Second)
		to := c.hosts[c.pickNode().index]
		if to == c.source {
			continue
		}
		if last := c.newest[to]; c.counter.IsBehind(last.counter) {
			c.ahead = append(c.ahead, last.writes...)
		}
		c.counter = c.counter.Raise(to.label)
		if !c.choices.OneIn("interrupts the copy", 4) {
			c.newest[to] = dataState{writes: slices.Clone(c.source.live), counter: c.counter}
		}
	}
}

func (c *copyStory) listCopiedWrites() []int {
	writes := slices.Clone(c.ahead)
	for _, h := range c.hosts {
		writes = append(writes, c.newest[h].writes...)
	}
	return writes
}
