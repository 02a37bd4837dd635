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
}

func (s *dataStory) playOlderDisk() error {
	c := &copyStory{dataStory: s, newest: map[*dataHost]dataState{}}
	c.source = s.hosts[slices.IndexFunc(s.hosts, (*dataHost).hasCurrentData)]
	c.setCounter(sticky.Counter{})
	c.sendCopies()
	image := dataState{writes: slices.Clone(c.source.live), counter: c.counter}
	c.sendCopies()
	if !c.source.runsApp() {
		return fmt.Errorf("the copies have stopped the app, although %s has kept its disk", c.source.label)
	}

	c.source.cutPower()
	s.run(minLoss)
	hasNewerCopy := c.publishCopiesAfter(image)
	c.source.live, c.source.mark.LiveAge = image.writes, sticky.AgeOf(c.source.mark.Live, image.counter)
	s.hasRestored, s.hasNewerCopy = true, hasNewerCopy
	c.source.boot()
	s.run(time.Minute)
	if hasNewerCopy {
		s.hasNewerCopy = false
		accepted := c.source.nextClaim(c.source)
		c.source.store(func(m *sticky.Mark) {
			m.Known, m.Live, m.LiveAge = accepted, accepted, sticky.AgeOf(accepted, sticky.Counter{})
		})
		s.run(time.Minute)
	}
	if s.w.Violation != "" || !c.source.runsApp() {
		return fmt.Errorf("the app has not recovered on the older disk of %s: %s", c.source.label, s.w.Violation)
	}
	return nil
}

func (c *copyStory) setCounter(counter sticky.Counter) {
	c.counter = counter
	c.source.store(func(m *sticky.Mark) { m.LiveAge = sticky.AgeOf(m.Live, counter) })
}

// sendCopies sends a few copies to random nodes. Some are interrupted just before the receiver commits them.
func (c *copyStory) sendCopies() {
	for range c.choices.IntN("copies", 6) {
		c.run(time.Second)
		to := c.hosts[c.pickNode().index]
		if to == c.source {
			continue
		}
		c.setCounter(c.counter.Raise(to.label))
		if !c.choices.OneIn("interrupts the copy", 4) {
			c.newest[to] = dataState{writes: slices.Clone(c.source.live), counter: c.counter}
		}
	}
}

// publishCopiesAfter lets the nodes publish the ages of their copies, as they do when the data node is lost. It reports
// whether any copy was made after the image.
func (c *copyStory) publishCopiesAfter(image dataState) (isNewer bool) {
	for _, h := range c.hosts {
		if kept, hasCopy := c.newest[h]; hasCopy {
			h.store(func(m *sticky.Mark) { m.CopyAge = sticky.AgeOf(m.Known, kept.counter) })
			isNewer = isNewer || kept.counter[h.label] > image.counter[h.label]
		}
	}
	return isNewer
}
