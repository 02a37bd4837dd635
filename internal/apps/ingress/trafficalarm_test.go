package ingress

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/process"
)

func TestFewFailuresNeedConfirmation(t *testing.T) {
	for name, test := range map[string]struct {
		// One request fails in each of the first seconds that are a multiple of pause.
		seconds, pause int
		path           string
		regressed      uint64
		pageFailsUntil int
		want           int
	}{
		"scanner":                    {seconds: 3, pause: 1},
		"long burst":                 {seconds: 25, pause: 1},
		"slow scanner":               {seconds: 90, pause: 8},
		"many requests":              {seconds: 90, pause: 1, want: 1},
		"front page fails":           {seconds: 3, pause: 1, pageFailsUntil: 90, want: 1},
		"front page recovers":        {seconds: 3, pause: 1, pageFailsUntil: 60},
		"path that has worked":       {seconds: 3, pause: 1, path: "/cart", regressed: 1, want: 1},
		"brief outage of front page": {seconds: 4, pause: 1, path: "/", regressed: 1},
		"front page fails visitors":  {seconds: 90, pause: 20, path: "/", regressed: 1, want: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			var p Part
			p.recorder.SetTable(&route.Table{Programs: []route.Program{{Replicas: []route.Replica{{Version: 1}}}}})
			alarm := p.newFailureAlarm()
			for second := range 90 {
				time.Sleep(time.Second)
				if second < test.seconds && second%test.pause == 0 {
					p.recorder.Add(route.Counts{
						Programs: []route.ProgramCounts{{Classes: [5]uint64{4: 1}, Regressed: test.regressed}},
						Paths:    []route.ProgramPaths{{Failed: route.FailedPaths{{Method: "GET", Path: test.path, Count: 1}}}},
					})
				}
				alarm.askFrontPage = func(context.Context, process.Namespec) (string, bool) {
					return "", second >= test.pageFailsUntil
				}
				alarm.checkFailures(t.Context())
			}
			if got := len(alarm.findConfirmed()); got != test.want {
				t.Errorf("%s: got %d problems, want %d", name, got, test.want)
			}
		})
	}
}
