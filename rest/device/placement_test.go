package device_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/handlertest"
	"github.com/supvisors/supvisors/rest/device"
)

// placer is a fake node in a cluster that manages the application web.
type placer struct {
	*fake
	on  []string // on lists the nodes that run web.
	err error
}

func (p *placer) Placed(app, service string) ([]string, bool) {
	name, err := p.AppName(app)
	if service == "p2" {
		return nil, true
	}
	return p.on, err == nil && name == "web"
}

func (p *placer) Place(_ context.Context, app, service string) error {
	p.Record("Place %s %s", app, service)
	return p.err
}

// TestFleetPlaces checks that a managed application is started once by the cluster, and restarted only on the
// nodes that run it.
func TestFleetPlaces(t *testing.T) {
	all := newFleet(t)
	p := &placer{fake: all[0].fake}
	h, err := device.New(device.Config{Device: p, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	url := handlertest.Serve(t, h)
	for _, tt := range []struct {
		request, body string
		on            []string
		err           error
		status        int
		calls         []string // calls lists the expected calls in sorted order.
	}{
		{"apps/1002/start", `{"appId":1002}`, nil, nil, 200,
			[]string{"App web", "Forward u2 GET /v1/apps/1002?", "Forward u3 GET /v1/apps/1002?", "Place 1002"}},
		{"restart", `{"appId":"web"}`, nil, nil, 200,
			[]string{"App web", "Forward u2 GET /v1/apps/web?", "Forward u3 GET /v1/apps/web?", "Place web"}},
		{"restart", `{"appId":"web"}`, []string{"n2"}, nil, 200,
			[]string{`Forward u2 POST /v1/restart? {"appId":"web"}`}},
		{"apps/web/start", `{"appId":"web"}`, nil, errors.New("no resource"), 503, []string{"Place web"}},
		{"apps/web/start", `{"appId":"web"}`, nil, fmt.Errorf("wait: %w", context.DeadlineExceeded), 504,
			[]string{"Place web"}},
		// A request for a single node bypasses placement.
		{"apps/web/start", `{"uuid":"u1"}`, nil, nil, 200, []string{"StartApp web"}},
		{"apps/grp/start", `{"appId":"grp"}`, nil, nil, 200,
			[]string{`Forward u2 POST /v1/apps/grp/start? {"appId":"grp"}`,
				`Forward u3 POST /v1/apps/grp/start? {"appId":"grp"}`, "StartApp grp"}},
		{"update", `{"appId":"web"}`, nil, nil, 200,
			[]string{`Forward u2 POST /v1/update? {"appId":"web"}`, `Forward u3 POST /v1/update? {"appId":"web"}`,
				"Update false false"}},
	} {
		p.on, p.err = tt.on, tt.err
		got := handlertest.Do(t, "POST", url, "/supervisor/v1/"+tt.request+"?apikey=global", tt.body)
		calls := p.TakeCalls()
		slices.Sort(calls)
		if got.StatusCode != tt.status || !slices.Equal(calls, tt.calls) {
			t.Errorf("%s %s: %s %s\n%s", tt.request, tt.body, got.Status, got.Text, strings.Join(calls, "\n"))
		}
	}
}
