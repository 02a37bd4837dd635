package clustertest

import (
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// restartInTurn returns the request to restart a program, or an app if the name is GROUP:*.
func restartInTurn(name string) cluster.ControlReplicas {
	names := []process.Namespec{process.ParseNamespec(name)}
	return cluster.ControlReplicas{Verb: cluster.VerbRestart, Names: names, Wait: true, InTurn: true, ChecksPages: true}
}

// playRestart restarts an app, in half of the cases while a node drains. The users' stops must hold.
func (s *replicaStory) playRestart(n *Node) error {
	p := storytest.Element(s.choices, "restarted program", s.programs...)
	drained := s.pickNode()
	isDraining := s.choices.OneIn("restart during drain", 2)
	for _, other := range s.programs {
		isDraining = isDraining && !other.options.IsOnAllNodes // The drain would remove a replica for good.
	}
	oldPIDs := map[*child]int{}
	for _, ch := range s.runningReplicas(s.w.nodes...) {
		if ch.info.Group == p.name.Group && !ch.info.Job {
			oldPIDs[ch] = ch.info.PID
		}
	}
	mustSucceed := !s.mayAnyFail()
	for _, v := range n.core.View().Programs {
		mustSucceed = mustSucceed && !v.IsDegraded()
	}
	checkReply := func(result any) {
		err := cluster.CombineOutcomes(result.([]cluster.ReplicaOutcome))
		if err != nil && mustSucceed && !isDraining {
			s.w.violate("the restart of a healthy app fails: %v", err)
		}
		for ch, pid := range oldPIDs {
			if err == nil && ch.info.PID == pid {
				s.w.violate("the restart of %s reports success, but has skipped a replica", p.name.Group)
			}
		}
	}
	s.watchMoves(func() {
		if isDraining {
			drained.drain()
		}
		s.send(n, restartInTurn(p.name.Group+":*"), checkReply)
	})
	drained.SetAvailability(cluster.Serving)
	return nil
}

// playInterruptedRestart loses a node during the restart of an app, which may be the accepting node or the Master.
func (s *replicaStory) playInterruptedRestart(n *Node) error {
	p := storytest.Element(s.choices, "restarted program", s.programs...)
	n.SendRequest(restartInTurn(p.name.Group + ":*"))
	s.w.Run(s.chooseTime("restart time", 0, 5*time.Second))
	lost := s.pickNode()
	lost.Kill()
	err := s.settle()
	lost.Start()
	return err
}
