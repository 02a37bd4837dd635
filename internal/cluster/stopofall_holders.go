package cluster

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// The stop of a replica or of a QUORUM job is stored on disk, and several nodes may cause it, each by its own "stop
// all". This file applies the rule of stopofall.go to such a stop.

// stopHolders has the nicks of the nodes whose "stop all" keeps a process stopped. It is empty if a user has stopped
// the process or its group by name.
//
// If the stop of a node ends with a run of its daemon, the list also has the entry "/NICK/EPOCH". Any other stop lasts,
// as with restore_state or from release 0.7. That release passes on the entries that it does not know.
type stopHolders process.NameList

func runEntryPrefix(nick string) string { return "/" + nick + "/" }

func runEntry(nick, epoch string) string { return runEntryPrefix(nick) + url.QueryEscape(epoch) }

func isRunEntry(name string) bool { return strings.HasPrefix(name, "/") }

func (h stopHolders) names() []string { return process.NameList(h).Names() }

func (h stopHolders) has(nick string) bool { return process.NameList(h).Has(nick) }

// findRunEntry returns the entry with the run of a holder, or "" if its stop lasts.
func (h stopHolders) findRunEntry(nick string) string {
	for _, name := range h.names() {
		if strings.HasPrefix(name, runEntryPrefix(nick)) {
			return name
		}
	}
	return ""
}

// with returns the holders after a "stop all" in the given run of a node. A stop that lasts never gets shorter.
func (h stopHolders) with(nick, epoch string, outlastsRun bool) stopHolders {
	earlier := h.findRunEntry(nick)
	list := process.NewNameList(without(h.names(), earlier)...).With(nick)
	if !outlastsRun && (earlier != "" || !h.has(nick)) {
		list = list.With(runEntry(nick, epoch))
	}
	return stopHolders(list)
}

// haveEnded reports whether there are holders, and the stop of each has ended with its run. currentRun returns the epoch
// of a node, or "" if it is down.
func (h stopHolders) haveEnded(currentRun func(nick string) string) bool {
	holds := func(nick string) bool {
		entry := h.findRunEntry(nick)
		return entry == "" || entry == runEntry(nick, currentRun(nick))
	}
	return h != "" && !slices.ContainsFunc(slices.DeleteFunc(h.names(), isRunEntry), holds)
}

// bars reports whether a node must not get the process that the holders had stopped.
func (h stopHolders) bars(nick string, modes *Modes) bool {
	return modes.HoldsStopOfAll || modes.FollowsKill && h.has(nick) || modes.mayHideStopOfAll()
}

// currentRun returns the epoch of a node, or "" if it is down.
func (n *node) currentRun() string { return cmp.Or(n.epoch, n.silentEpoch) }

// reachesMostVoters reports whether the local node could get a lease, as far as the members of the cluster tell.
func (c *Core) reachesMostVoters() bool {
	isReached := func(n *node) bool { return n.state.isActive() && slices.Contains(c.leaseVoters, n.id.Nick) }
	return len(c.leaseVoters) == 0 || 2*len(matching(c.nodes, isReached)) > len(c.leaseVoters)
}

// AddStopOfAll returns the holders of a QUORUM job's stop after a "stop all" on the local node.
func (v *View) AddStopOfAll(holders process.NameList, outlastsRun bool) process.NameList {
	return process.NameList(stopHolders(holders).with(v.Self.Nick, v.Self.run, outlastsRun))
}

// ShouldResumeJob reports whether the local node must resume a QUORUM job, because it is the Master, the "stop all" of
// each holder has ended, and a node that is not barred can run the job.
func (v *View) ShouldResumeJob(ns process.Namespec, holders process.NameList) bool {
	job, modes := v.Process(ns), &v.Self.Modes
	isUnknown := func(n *InstanceView) bool { return n.State == InstanceChecking }
	isMaster := modes.Master == v.Self.Identifier && modes.State.isOperating()
	if job == nil || !isMaster || slices.ContainsFunc(v.Instances, isUnknown) {
		return false
	}
	currentRun := func(nick string) (epoch string) {
		for _, n := range v.Instances {
			if n.Nick == nick {
				epoch = cmp.Or(epoch, n.run)
			}
		}
		return epoch
	}
	h := stopHolders(holders)
	accepts := func(n *InstanceView) bool { return n.Shutdown == nil && !h.bars(n.Nick, &n.Modes) }
	return h.haveEnded(currentRun) && slices.ContainsFunc(v.allowedInstances(job), accepts)
}
