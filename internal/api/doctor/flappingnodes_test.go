package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
)

func TestFlappingNodes(t *testing.T) {
	now := time.Now()
	thrice := []time.Time{now.Add(-2 * time.Minute), now.Add(-time.Minute), now}
	n1, n2, both := Losses{"n1": thrice}, Losses{"n2": thrice}, Losses{"n2": thrice, "n3": thrice}
	type reports = map[string]Losses
	for name, tt := range map[string]struct {
		// own has the losses that n1 has seen, and absence is how long n3 has been down.
		own     Losses
		others  reports
		absence time.Duration
		want    string
	}{
		"reboot loop":            {own: n2, others: reports{"n2": {}, "n3": n2}, want: "n2"},
		"deaf peer":              {own: n2, others: reports{"n2": {"n1": thrice, "n3": thrice}, "n3": n2}, want: "n2"},
		"deaf Master":            {own: both, others: reports{"n2": n1, "n3": n1}, want: "n1"},
		"unnoticed pauses":       {own: both, others: reports{"n2": {}, "n3": {}}},
		"one loss is an own cut": {own: Losses{"n2": thrice, "n3": thrice[:1]}, others: reports{"n2": {}, "n3": n2}},
		"no responses":           {own: both},
		"one peer is back":       {own: both, others: reports{"n2": n1}, absence: time.Second},
		"reboot loop in a pair":  {own: n2, others: reports{"n2": {}}, absence: time.Hour, want: "n2"},
		"pauses in a pair":       {own: n2, others: reports{"n2": n1}, absence: time.Hour, want: "n1,n2"},
		"no response in a pair":  {own: n2, absence: time.Hour},
	} {
		v := &cluster.View{}
		for _, nick := range []string{"n1", "n2", "n3"} {
			v.Instances = append(v.Instances, &cluster.InstanceView{
				Identity: cluster.Identity{Identifier: nick, Nick: nick},
				State:    cluster.InstanceRunning,
				Losses:   tt.own[nick],
			})
		}
		v.Self = v.Instances[0]
		if tt.absence > 0 {
			v.Instances[2].State, v.Instances[2].TickAt = cluster.InstanceStopped, now.Add(-tt.absence)
		}
		var names []string
		for _, p := range FlappingNodes(v, tt.others, now) {
			names = append(names, p.Name)
		}
		if got := strings.Join(names, " "); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
		if left := FlappingNodes(v, tt.others, now.Add(time.Hour)); left != nil {
			t.Errorf("%s: got %+v after an hour", name, left)
		}
	}
}
