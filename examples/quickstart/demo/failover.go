package main

import (
	"context"
	"fmt"
	"time"
)

// moveTimeout is how long the demo waits for the processes of a lost node. Some cannot move, such as the database.
const moveTimeout = 15 * time.Second

// watchNodes waits for Ctrl-C or for all nodes to exit. When a node exits, it kills that node's orphaned programs,
// and reports the failover.
func watchNodes(ctx context.Context, nodes []*demoNode, first overview) {
	gone := make(chan *demoNode, len(nodes))
	for _, n := range nodes {
		go func() {
			<-n.exited
			gone <- n
		}()
	}
	report := failoverReport{lastNodes: map[string]*demoNode{}}
	report.update(first)
	for left := len(nodes); left > 0; {
		select {
		case n := <-gone:
			left--
			fmt.Printf("\n%s has ended\n", n.name)
			killChildren(nodes)
			report.deadline = time.Now().Add(moveTimeout)
		case <-time.After(500 * time.Millisecond):
			// The query fails during an election. The next round repeats it.
			if current, err := readOverview(ctx, nodes); err == nil {
				report.update(current)
			}
		case <-ctx.Done():
			return
		}
	}
}

// failoverReport prints what becomes of the processes of a lost node.
type failoverReport struct {
	lastNodes map[string]*demoNode // lastNodes says where each process was last seen RUNNING.
	deadline  time.Time            // deadline ends the wait for moves. It is zero if no failover is in progress.
}

// update prints each process that has left a lost node. It prints the whole overview at the end of a failover.
func (r *failoverReport) update(current overview) {
	var waiting []string
	for _, p := range current.processes {
		last := r.lastNodes[p.name]
		hasLostNode := last != nil && !last.isRunning()
		hosts := runningNodes(p.nodes)
		switch {
		case p.state == "RUNNING" && len(hosts) > 0:
			if hasLostNode {
				fmt.Printf("  %s has moved from %s to %s\n", p.name, last.name, hosts[0].name)
			}
			r.lastNodes[p.name] = hosts[0]
		case hasLostNode:
			waiting = append(waiting, p.name)
		case p.state == "STOPPED":
			delete(r.lastNodes, p.name) // A stopped process has nothing to move.
		}
	}
	isStillMoving := len(waiting) > 0 && time.Now().Before(r.deadline)
	if r.deadline.IsZero() || isStillMoving {
		return
	}
	for _, name := range waiting {
		fmt.Printf("  %s does not run; \"ctl why %[1]s\" gives the reason\n", name)
	}
	current.print()
	r.deadline = time.Time{}
}
