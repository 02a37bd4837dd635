package control

import (
	"strings"
	"testing"
)

func TestStartObeysRules(t *testing.T) {
	_, restartAction := restartActions()
	startAll := startAction
	startAll.isConfined = true
	n1, n2 := []string{"n1"}, []string{"n2"}
	for _, tt := range []struct {
		name       string
		action     action
		where      Location
		chosen     string // chosen is the value of --nodes.
		inConflict bool
		want       route
	}{
		{name: "an allowed server", action: startAction, where: Location{Last: "n2"}},
		{name: "a forbidden server", action: startAction, where: Location{Forbidden: n1}, want: route{viaMaster: true}},
		{name: "a lapsed step", action: startAction, where: Location{Unprepared: n1}, want: route{needsSteps: true}},
		{name: "a step of another host", action: startAction, where: Location{Unprepared: n2}},
		{name: "a chosen node", action: startAction, where: Location{Forbidden: n1}, chosen: "n1", want: route{node: "n1"}},
		{name: "start all", action: startAll, where: Location{Forbidden: n1}},
		{name: "a conflict", action: startAction, where: Location{Forbidden: n1}, inConflict: true},
		{name: "a restart keeps a forced node", action: restartAction, where: Location{Running: n1, Forbidden: n1}},
		{
			name: "a restart leaves a forbidden last node", action: restartAction,
			where: Location{Last: "n2", Forbidden: n2}, want: route{viaMaster: true},
		},
		{
			name: "a restart obeys the steps of its node", action: restartAction,
			where: Location{Running: n2, Unprepared: n2}, want: route{node: "n2", needsSteps: true},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			tt.where.Node = "n1"
			tt.where.IsRuled = !tt.inConflict
			tt.want.name = "db"
			o := &operation{node: tt.chosen, locations: Locations{"db": tt.where}}
			if got := o.routeOf(tt.action, "db"); got != tt.want {
				t.Errorf("got %+v, want %+v", got, tt.want)
			}
		})
	}
}

func TestRouteOf(t *testing.T) {
	_, restartAction := restartActions()
	restartAll := restartAction
	restartAll.isConfined = true
	for _, tt := range []struct {
		name    string
		action  action
		where   Location
		chosen  string // chosen is the value of --nodes.
		movedTo []string
		node    string
		refusal string
	}{
		{name: "stop follows", action: stopAction, where: Location{Running: []string{"n2"}}, node: "n2"},
		{name: "stop stays on the chosen node", action: stopAction, where: Location{Running: []string{"n2"}},
			chosen: "n3", node: "n3"},
		{
			name:   "stop in a conflict takes the local copy",
			action: stopAction,
			where:  Location{Running: []string{"n1", "n2"}},
		},
		{name: "stop in a conflict of others", action: stopAction, where: Location{Running: []string{"n2", "n3"}},
			refusal: "choose with --nodes"},
		{name: "stop in doubt", action: stopAction, where: Location{Doubt: "n2 is lost"}, refusal: "n2 is lost"},
		{name: "restart in doubt", action: restartAction, where: Location{Doubt: "n2 is lost"}, refusal: "n2 is lost"},
		{name: "restart of a local copy in doubt", action: restartAction,
			where: Location{Running: []string{"n1"}, Doubt: "n2 is lost"}},
		{name: "a chosen node overrides doubt", action: startAction, where: Location{Doubt: "n2 is lost"},
			chosen: "n1", node: "n1"},
		{name: "restart returns to the last node", action: restartAction, where: Location{Last: "n2"}, node: "n2"},
		{name: "start stays here", action: startAction, where: Location{Last: "n2"}},
		{name: "restart all takes what failed here", action: restartAll, where: Location{Last: "n1"}},
		{name: "restart all skips what another node is restarting", action: restartAll, where: Location{Last: "n2"},
			refusal: "not running on this node"},
		{name: "restart after a move", action: restartAction,
			where: Location{Running: []string{"n1"}}, movedTo: []string{"n3"}, refusal: "started on n3"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			tt.where.Node = "n1"
			o := &operation{node: tt.chosen, locations: Locations{"db": tt.where}}
			o.movedTo = map[string][]string{"db": tt.movedTo}
			got := o.routeOf(tt.action, "db:db")
			if got.node != tt.node || (got.rejection == "") != (tt.refusal == "") ||
				!strings.Contains(got.rejection, tt.refusal) {
				t.Errorf("got %+v, want node %q and refusal %q", got, tt.node, tt.refusal)
			}
		})
	}
}
