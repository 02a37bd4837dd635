package ctl

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/rpc"
)

func TestRouteOf(t *testing.T) {
	_, restartAction := restartActions()
	restartAll := restartAction
	restartAll.isConfined = true
	for _, tt := range []struct {
		name    string
		action  action
		where   location
		chosen  string // chosen is the value of --nodes.
		node    string
		refusal string
	}{
		{name: "stop follows", action: stopAction, where: location{Running: []string{"n2"}}, node: "n2"},
		{name: "stop stays on the chosen node", action: stopAction, where: location{Running: []string{"n2"}},
			chosen: "n3", node: "n3"},
		{
			name:   "stop in a conflict takes the local copy",
			action: stopAction,
			where:  location{Running: []string{"n1", "n2"}},
		},
		{name: "stop in a conflict of others", action: stopAction, where: location{Running: []string{"n2", "n3"}},
			refusal: "choose with --nodes"},
		{name: "stop in doubt", action: stopAction, where: location{Doubt: "n2 is lost"}, refusal: "n2 is lost"},
		{name: "restart in doubt", action: restartAction, where: location{Doubt: "n2 is lost"}, refusal: "n2 is lost"},
		{name: "restart of a local copy in doubt", action: restartAction,
			where: location{Running: []string{"n1"}, Doubt: "n2 is lost"}},
		{name: "a chosen node overrides doubt", action: startAction, where: location{Doubt: "n2 is lost"},
			chosen: "n1", node: "n1"},
		{name: "restart returns to the last node", action: restartAction, where: location{Last: "n2"}, node: "n2"},
		{name: "start stays here", action: startAction, where: location{Last: "n2"}},
		{name: "restart all takes what failed here", action: restartAll, where: location{Last: "n1"}},
		{name: "restart all skips what another node is restarting", action: restartAll, where: location{Last: "n2"},
			refusal: "not running on this node"},
		{name: "restart after a move", action: restartAction,
			where: location{Running: []string{"n1"}, movedTo: []string{"n3"}}, refusal: "started on n3"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			tt.where.Server = "n1"
			c := &control{node: tt.chosen, locations: locations{"db": tt.where}}
			got := c.routeOf(tt.action, "db:db")
			if got.node != tt.node || (got.rejection == "") != (tt.refusal == "") ||
				!strings.Contains(got.rejection, tt.refusal) {
				t.Errorf("got %+v, want node %q and refusal %q", got, tt.node, tt.refusal)
			}
		})
	}
}

// TestNoSecondCopyWithoutLocate uses a server n1 that lacks ops.locate and ops.on, like the original Supvisors.
// The process shop:db runs on n2.
func TestNoSecondCopyWithoutLocate(t *testing.T) {
	type object = map[string]any
	base := object{
		"supervisor.getVersion":               apiVersion,
		"supervisor.getAllProcessInfo":        []any{object{"group": "shop", "name": "db", "state": 0}},
		"supervisor.getAllConfigInfo":         []any{},
		"supvisors.get_api_version":           supvisorsVersion,
		"supvisors.get_supvisors_state":       object{"nick_identifier": "n1", "fsm_statename": "SYNCHRONIZATION"},
		"supvisors.get_all_instances_info":    []any{object{"identifier": "h2:1", "nick_identifier": "n2"}},
		"supvisors.get_all_applications_info": []any{object{"application_name": "shop", "managed": true}},
		"supvisors.get_all_process_info": []any{
			object{"application_name": "shop", "process_name": "db", "identifiers": []any{"h2:1"}},
		},
	}
	for _, tt := range []struct {
		name    string
		replies object
		want    string
	}{
		{name: "managed", want: "on n2"},
		{name: "application is hidden", replies: object{"supvisors.get_all_applications_info": []any{}}, want: "on n2"},
		{name: "cluster is not ready", want: "SYNCHRONIZATION", replies: object{
			"supvisors.get_all_applications_info": object{"fault": []any{rpc.BadSupvisorsState,
				"BAD_SUPVISORS_STATE"}}}},
		{name: "server fails", replies: object{"ops.locate": object{"http": 500}}, want: "500"},
	} {
		for _, line := range []string{"start shop:db", "restart shop:db", "restart shop:*", "stop shop:db"} {
			t.Run(tt.name+"/"+line, func(t *testing.T) {
				replies := maps.Clone(base)
				maps.Copy(replies, tt.replies)
				server := newFake(t, replies)
				got := runWith(t, "", append([]string{"-s", server.url}, strings.Fields(line)...)...)
				if got.exit == exitSuccess || !strings.Contains(got.out, tt.want) {
					t.Errorf("got %+v, want a failure that names %q", got, tt.want)
				}
				calls := server.takeCalls()
				if slices.ContainsFunc(calls, func(call string) bool {
					return strings.HasPrefix(call, "supervisor.start")
				}) {
					t.Errorf("got requests %q, want no start", calls)
				}
			})
		}
	}
}
