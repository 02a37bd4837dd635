package ctl

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// processCopy is what one node reports about a process.
type processCopy interface {
	namespec() string
	isStopped() bool
	startedAt() int
}

func (r record) isStopped() bool { return process.State(r.number("state")).IsStopped() }
func (r record) startedAt() int  { return r.number("start") }

func groupByName[P processCopy](processes []P) map[string][]P {
	byName := map[string][]P{}
	for _, p := range processes {
		byName[p.namespec()] = append(byName[p.namespec()], p)
	}
	return byName
}

// currentCopies takes the copies that the nodes have of one managed process. It returns those that run, which are
// several only in a conflict, or else the one that was started last.
func currentCopies[P processCopy](copies []P) []P {
	if running := slices.DeleteFunc(slices.Clone(copies), P.isStopped); len(running) > 0 {
		return running
	}
	return []P{slices.MaxFunc(copies, func(a, b P) int { return cmp.Compare(a.startedAt(), b.startedAt()) })}
}
