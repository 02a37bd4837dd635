package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
)

// overview is the state of the cluster at one moment.
type overview struct {
	master    *demoNode
	processes []placedProcess
}

// placedProcess is a process with the nodes that run it. It has several nodes only during a conflict.
type placedProcess struct {
	name  string
	state string
	nodes []*demoNode
}

// readOverview queries the first running node. It fails while the cluster has no running Master.
func readOverview(ctx context.Context, nodes []*demoNode) (overview, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	running := runningNodes(nodes)
	if len(running) == 0 {
		return overview{}, errors.New("all nodes have ended")
	}
	state, err := running[0].client.GetSupvisorsState(ctx)
	if err != nil {
		return overview{}, err
	}
	masters := findNodes(running, state.MasterIdentifier)
	if len(masters) == 0 {
		return overview{}, errors.New("the cluster has no Master")
	}
	processes, err := running[0].client.GetAllClusterProcessInfo(ctx)
	if err != nil {
		return overview{}, err
	}
	o := overview{master: masters[0]}
	for _, p := range processes {
		placed := placedProcess{name: p.Namespec(), state: p.StateName, nodes: findNodes(nodes, p.Identifiers...)}
		o.processes = append(o.processes, placed)
	}
	return o, nil
}

func (o overview) print() {
	fmt.Printf("\nMaster: %s (pid %d)\n", o.master.name, o.master.cmd.Process.Pid)
	for _, p := range o.processes {
		line := fmt.Sprintf("%-23s %-8s", p.name, p.state)
		for _, n := range p.nodes {
			line += " " + n.name
		}
		fmt.Println(" ", strings.TrimSpace(line))
	}
}
