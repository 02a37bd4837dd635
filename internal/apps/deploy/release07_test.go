package deploy

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
)

func TestMessagesHaveFlagsFor07(t *testing.T) {
	d := &driver{}
	d.latest.Store(&snapshot{})
	status := d.localStatus(t.Context(), statusRequest{})
	var order rollout.Request
	setScope(&order, nil, nil)
	const features = `"features":["shell","check_headers","shared","domain","%(shared)s","disposable","sticky",` +
		`"static","redirect_from"]`
	for _, tt := range []struct {
		message any
		members []string
	}{
		{status, []string{`"knows_apps":true`, `"knows_pace":true`, features}},
		{preflightRequest{preflightRequest07: newPreflightRequest07()}, []string{`"checks_features":true`}},
		{
			// Release 0.7 runs prepare_once on the first node if that node omits "migrates".
			d.localPreflight(t.Context(), preflightRequest{}),
			[]string{`"knows_replicas":true`, `"knows_sick":true`, `"migrates":false`},
		},
		{beginRequest{Order: order}, []string{`"has_scope":true`}},
	} {
		data, err := json.Marshal(tt.message)
		if err != nil {
			t.Fatal(err)
		}
		for _, member := range tt.members {
			if !strings.Contains(string(data), member) {
				t.Errorf("%s lacks %s", data, member)
			}
		}
	}
	if got, least := status.Protocol, 6; got < least {
		t.Errorf("the status has the protocol %d, want at least %d", got, least)
	}
}
