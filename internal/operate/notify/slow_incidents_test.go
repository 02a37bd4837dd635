package notify

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
)

// TestSlowIncidents has the rows of test/blackbox/cases/diagnosis/incidents.py that take too long for a real clock.
func TestSlowIncidents(t *testing.T) {
	for name, tt := range map[string]struct {
		find             func(v *cluster.View, began time.Time) []doctor.Problem
		key, cause, next string
		delay            time.Duration
	}{
		"reboot loop": {
			find: func(v *cluster.View, began time.Time) []doctor.Problem {
				v.Instance("n3").Losses = []time.Time{began.Add(-2 * time.Minute), began.Add(-time.Minute), began}
				return doctor.FlappingNodes(v, map[string]doctor.Losses{"n2": doctor.LossesIn(v)}, time.Now())
			},
			key: "node/n3", cause: "3 times within 2m", next: "supervisorctl drain n3",
		},
		"no return from a reboot": {
			find: func(v *cluster.View, began time.Time) []doctor.Problem {
				if n := v.Instance("n3"); time.Since(began) < time.Hour {
					n.State, n.Shutdown = cluster.InstanceStopped, &cluster.NodeShutdown{}
					n.DownReason = cluster.DownReason{Kind: cluster.WasLost, Reason: "it has not come back"}
				}
				return doctor.Nodes(v, doctor.Peers{Reached: map[string]error{"n3": syscall.EHOSTUNREACH}}, time.Now())
			},
			key: "node/n3", cause: "it has not come back", next: "supervisorctl why n3", delay: problemDelay,
		},
		"failed renewal": {
			find: func(_ *cluster.View, began time.Time) []doctor.Problem {
				if time.Since(began) >= time.Hour {
					return nil
				}
				return []doctor.Problem{{Severity: doctor.Warning, Check: doctor.Certificate, Name: "shop:web",
					Shared: true, Urgent: true, Problem: "the certificate expires", Hint: "check DNS"}}
			},
			key: "certificate/shop:web//", cause: "the certificate expires", next: "supervisorctl doctor",
		},
	} {
		t.Run(name, func(t *testing.T) {
			onStage(t, func(s *stage) {
				began := time.Now()
				s.list(tt.find(s.nodes["n1"].View(), began)...)
				s.expect(tt.delay)
				text := s.expect(soon, "open "+tt.key)[0].Text
				if !strings.Contains(text, tt.cause) || !strings.Contains(text, "Next: "+tt.next) {
					s.t.Errorf("got %q, want the cause %q and the next step %q", text, tt.cause, tt.next)
				}
				s.expect(time.Hour)
				s.list(tt.find(s.nodes["n1"].View(), began)...)
				s.expect(time.Hour, "closed "+tt.key)
			})
		})
	}
}
