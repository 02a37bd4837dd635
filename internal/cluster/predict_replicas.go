package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// This file adds the predictions of the replicaScheduler (replica_predict_*.go) to those about other processes.

// testStartWithReplicas predicts the start of the replicas that a name selects. It calls testOthers if the name may
// select other processes. Like the start itself, it fails with AlreadyStarted only if there is nothing to do.
func (c *Core) testStartWithReplicas(
	name process.Namespec, skipsTasks bool, testOthers func() ([]Prediction, error),
) ([]Prediction, error) {
	if !c.replicas.hasProgramsNamed(name) {
		return testOthers()
	}
	list, isAnyUp := c.replicas.predictStarts(name, skipsTasks)
	if c.selectsUnreplicated(name) {
		others, err := testOthers()
		if err != nil && (len(list) == 0 || !hasReason(err, AlreadyStarted)) {
			return nil, err
		}
		list = append(list, others...)
	}
	if len(list) == 0 && isAnyUp {
		return nil, fault(AlreadyStarted, "%s", name)
	}
	slices.SortFunc(list, func(a, b Prediction) int { return compareNames(a.Namespec, b.Namespec) })
	return list, nil
}

// addDrainedReplicas completes the moves of a drain with those of the replicas.
func (c *Core) addDrainedReplicas(moves []Move, r WhatIfDrained) []Move {
	n := c.byID[r.Node]
	var staying []Move
	for _, m := range c.replicas.predictReplicaMoves(n) {
		if m.From != "" && n.holdsUpdateLock(m.Namespec.Group) {
			m.Reason = "its application holds an update lock"
		}
		if m.Reason == "" {
			moves = append(moves, m)
		} else {
			m.To = m.From
			staying = append(staying, m)
		}
	}
	var last []Move // The replicas of replicas=all stop only after all other processes have left.
	isEmptied := len(staying) == 0
	for _, ns := range c.processesUpOn(n) {
		p := c.find(ns)
		switch info := p.infos[n]; {
		case info.Job, c.replicas.isTask(info), info.IsReplica && c.replicas.isSticky(ns.Group):
		case info.IsReplica && info.isOnAllNodes() && !n.holdsUpdateLock(ns.Group):
			last = append(last, Move{Namespec: ns, From: r.Node})
		case p.isManaged():
			isEmptied = isEmptied && slices.ContainsFunc(moves, func(m Move) bool { return m.Namespec == ns })
		}
	}
	if isEmptied {
		moves = append(moves, last...)
	}
	if r.ListsStaying {
		moves = append(moves, staying...)
	}
	return moves
}

// placeEndedReplicas fills in where the replicas among the moves start again after the end of their node.
func (c *Core) placeEndedReplicas(moves []Move, r WhatIfEnds) {
	n := c.byID[r.Node]
	predicted := map[process.Namespec]Move{}
	for _, m := range c.replicas.predictReplicaMoves(n) {
		predicted[m.Namespec] = m
	}
	for i, m := range moves {
		info := c.reportedInfo(n, m.Namespec)
		if m.From != r.Node || info == nil || !info.IsReplica || info.Job {
			continue
		}
		next := predicted[m.Namespec]
		if c.replicas.isTask(info) {
			next = Move{Reason: "a manual task is not repeated"}
		} else if next.To == "" && r.Returns {
			next = Move{To: r.Node}
		}
		moves[i].To = next.To
		moves[i].Reason = next.Reason
	}
}
