package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

func TestPredictReplicas(t *testing.T) {
	const stays = " no other node has the program"
	for name, tt := range map[string]struct {
		request  Request
		webNodes string
		want     string
	}{
		"drain": {request: WhatIfDrained{Node: "n2", On: true}, webNodes: "n1 n2 n3",
			want: "agent n2>, web_0 n2>n3, web_1 n2>n1"},
		"drain without a target": {request: WhatIfDrained{Node: "n2", On: true}, webNodes: "n2"},
		"shutdown":               {request: WhatIfEnds{Node: "n2"}, webNodes: "n2 n3", want: "agent n2>, web_0 n2>n3, web_1 n2>n3"},
		"shutdown without a target": {request: WhatIfEnds{Node: "n2"}, webNodes: "n2",
			want: "agent n2>, web_0 n2>" + stays + ", web_1 n2>" + stays},
		"restart without a target": {request: WhatIfEnds{Node: "n2", Returns: true}, webNodes: "n2",
			want: "agent n2>n2, web_0 n2>n2, web_1 n2>n2"},
	} {
		t.Run(name, func(t *testing.T) {
			l := operation(t, "", nil)
			runOnSecond := func(program, nodes string, options process.ReplicaOptions) {
				for _, id := range strings.Fields(nodes) {
					offer := process.ReplicatedProgram{Group: "shop", Program: program, ReplicaOptions: options}
					l.c.replicas.storeOffer(l.c.byID[id], offer)
				}
				for i := range max(options.Count, 1) {
					l.c.handleProcessChange(l.c.byID["n2"], &ProcessInfo{Group: "shop", Program: program, Index: i,
						Name: options.ReplicaName(program, i), State: process.Running, IsReplica: true})
				}
			}
			runOnSecond("web", tt.webNodes, process.ReplicaOptions{Count: 2})
			runOnSecond("agent", "n2", process.ReplicaOptions{IsOnAllNodes: true})
			l.step(Timer{})
			l.step(ClientRequest{ID: 1, Request: tt.request})
			var moves []string
			for _, e := range l.effects {
				if reply, ok := e.(Reply); ok {
					for _, m := range reply.Result.([]Move) {
						text := fmt.Sprintf("%s %s>%s %s", m.Namespec.Process, m.From, m.To, m.Reason)
						moves = append(moves, strings.TrimSpace(text))
					}
				}
			}
			slices.Sort(moves)
			if got := strings.Join(moves, ", "); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}
