package ctl

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/rpc"
)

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
