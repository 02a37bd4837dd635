package deploy

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// shopView returns a cluster in which the node n1 has the processes shop:web and shop:worker in the given states.
func shopView(web, worker process.State) *cluster.View {
	newProcess := func(name string, state process.State) *cluster.ProcessView {
		return &cluster.ProcessView{
			Namespec: process.Namespec{Group: "shop", Process: name},
			State:    state,
			Infos:    []cluster.ProcessAt{{Identifier: "n1", Info: &cluster.ProcessInfo{State: state}}},
		}
	}
	processes := []*cluster.ProcessView{newProcess("web", web), newProcess("worker", worker)}
	return &cluster.View{Applications: []*cluster.ApplicationView{{Name: "shop", Processes: processes}}}
}

func TestSetScope(t *testing.T) {
	web := preflightResult{Scope: processScope{Managed: []string{"shop:web"}}}
	tests := []struct {
		name                     string
		subject                  rollout.Subject
		survey                   preflightResult
		view                     *cluster.View
		wantScope, wantTolerated []string
	}{
		{
			name: "a release affects its own processes", subject: rollout.NewSubject(rollout.Release, "shop"),
			survey: web, view: shopView(process.Running, process.Running),
			wantScope: []string{"shop:web"},
		},
		{
			name: "a set affects whole applications", subject: rollout.NewSubject(rollout.Set, "main"),
			survey: web, view: shopView(process.Running, process.Running),
			wantScope: []string{"shop:*"},
		},
		{
			name:      "a change of rules affects the application",
			subject:   rollout.NewSubject(rollout.Set, "main"),
			survey:    preflightResult{Rules: []ruleChange{{Application: "shop"}}},
			view:      shopView(process.Running, process.Running),
			wantScope: []string{"shop:*"},
		},
		{
			name: "a process that was down may fail again", subject: rollout.NewSubject(rollout.Release, "shop"),
			survey: web, view: shopView(process.Fatal, process.Running),
			wantScope: []string{"shop:web"}, wantTolerated: []string{"shop:web"},
		},
		{
			name: "an application that was down may fail as a whole", subject: rollout.NewSubject(rollout.Set, "main"),
			survey: web, view: shopView(process.Fatal, process.Stopped),
			wantScope: []string{"shop:*"}, wantTolerated: []string{"shop:*"},
		},
		{
			name: "a new application may fail as a whole", subject: rollout.NewSubject(rollout.Set, "main"),
			survey: web, view: &cluster.View{},
			wantScope: []string{"shop:*"}, wantTolerated: []string{"shop:*"},
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			order := rollout.Request{Subject: tt.subject}
			setScope(&order, map[string]preflightResult{"n1": tt.survey}, tt.view)
			if !slices.Equal(order.Scope, tt.wantScope) {
				t.Errorf("got the scope %q, want %q", order.Scope, tt.wantScope)
			}
			if !slices.Equal(order.Tolerated, tt.wantTolerated) {
				t.Errorf("got the tolerated processes %q, want %q", order.Tolerated, tt.wantTolerated)
			}
		})
	}
}
