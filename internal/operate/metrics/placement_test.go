package metrics

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// The process has failed on this node at the time 2.
func TestSuperseded(t *testing.T) {
	for name, test := range map[string]struct {
		other cluster.ProcessInfo
		want  float64
	}{
		"runs elsewhere":      {other: cluster.ProcessInfo{State: process.Running, Start: 3, Now: 3}, want: 1},
		"finished elsewhere":  {other: cluster.ProcessInfo{State: process.Exited, Expected: true, Start: 3, Now: 3}, want: 1},
		"stopped elsewhere":   {other: cluster.ProcessInfo{State: process.Stopped, Start: 3, Now: 3}, want: 1},
		"failed there too":    {other: cluster.ProcessInfo{State: process.Fatal, Start: 3, Now: 3}},
		"ran there before":    {other: cluster.ProcessInfo{State: process.Stopped, Start: 1, Now: 1}},
		"never started there": {other: cluster.ProcessInfo{State: process.Stopped, Now: 3}},
	} {
		t.Run(name, func(t *testing.T) {
			s := everything()
			s.processes = []supervisor.Counted{counted("up", process.Fatal, nil)}
			self, other := s.view.Instances[0].Identifier, s.view.Instances[1].Identifier
			p := s.view.Applications[0].Processes[0]
			p.Infos = []cluster.ProcessAt{
				{Identifier: self, Info: &cluster.ProcessInfo{State: process.Fatal, Start: 2, Now: 2}},
				{Identifier: other, Info: &test.other},
			}
			p.Running = nil
			if test.other.State == process.Running {
				p.Running = []string{other}
			}
			got := own(t, scrape(t, newMetrics(func() snapshot { return s }, silent())))
			expect(t, "supvisors_process_superseded", got, map[string]float64{
				`supvisors_process_superseded{group="app",name="up"}`: test.want,
			})
		})
	}
}
