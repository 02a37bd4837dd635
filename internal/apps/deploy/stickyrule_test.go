package deploy

import (
	"maps"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

func TestFindSpreadProgram(t *testing.T) {
	program := func(name string, o process.ReplicaOptions) process.ReplicatedProgram {
		return process.ReplicatedProgram{Program: name, ReplicaOptions: o}
	}
	web, worker := program("web", process.ReplicaOptions{Count: 1}), program("worker", process.ReplicaOptions{Count: 1})
	pair, agent := program("pair", process.ReplicaOptions{Count: 2}), program("agent", process.ReplicaOptions{IsOnAllNodes: true})
	type offers = map[string][]process.ReplicatedProgram
	for name, tt := range map[string]struct {
		offers offers
		want   string
	}{
		"single replicas":        {offers: offers{"n1": {web, worker}, "n2": {web, worker}}},
		"one node":               {offers: offers{"n1": {pair, agent}}},
		"replicas for one node":  {offers: offers{"n1": {web, pair}, "n2": {web}}},
		"replicas for two nodes": {offers: offers{"n1": {web, pair}, "n2": {web, pair}}, want: "pair"},
		"replicas=all":           {offers: offers{"n1": {agent}, "n2": {agent}}, want: "agent"},
		"separate nodes":         {offers: offers{"n1": {web}, "n2": {worker}}, want: "worker"},
	} {
		order := draftOrder{preflights: map[string]preflightResult{}}
		for node, programs := range tt.offers {
			var found preflightResult
			found.Replicas.Programs = programs
			order.preflights[node] = found
		}
		if got := order.findSpreadProgram(slices.Sorted(maps.Keys(tt.offers))); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
