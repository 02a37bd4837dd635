package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

func TestCureNamesRollback(t *testing.T) {
	const hint = "this began with release 2 of shop: supervisorctl why shop:web shows more; " +
		"supervisorctl deploy shop --back rolls back"
	now := time.Now()
	flapsUntil := float64(now.Add(time.Minute).Unix())
	release := process.Rollout{Name: "release 2 of shop", Rollback: "deploy shop --back"}
	for name, tt := range map[string]struct {
		info cluster.ProcessInfo
		want string
	}{
		"flapping": {
			info: cluster.ProcessInfo{State: process.Running, FlappingUntil: flapsUntil, Rollout: release},
			want: hint,
		},
		"FATAL": {info: cluster.ProcessInfo{State: process.Fatal, Rollout: release}, want: hint},
		"nothing to return to": {
			info: cluster.ProcessInfo{State: process.Fatal, Rollout: process.Rollout{Name: "release 1 of shop"}},
			want: "supervisorctl start shop:web tries again",
		},
	} {
		t.Run(name, func(t *testing.T) {
			tt.info.Group, tt.info.Name = "shop", "web"
			got := Process(toProcessInfo(&tt.info), now)
			if len(got) != 1 || !strings.HasSuffix(got[0].Hint, tt.want) {
				t.Errorf("got %+v, want one problem whose cure ends with %q", got, tt.want)
			}
		})
	}
}

func TestAdviceQuotesName(t *testing.T) {
	const name = "a$(b)"
	got := Process(&process.Info{Group: name, Name: name, State: process.Fatal}, time.Now())
	const want = "supervisorctl why 'a$(b)' shows more; supervisorctl start 'a$(b)' tries again"
	if len(got) != 1 || got[0].Hint != want {
		t.Errorf("got %+v, want the hint %s", got, want)
	}
	if got := WhyCommand(name); got != "supervisorctl why 'a$(b)'" {
		t.Errorf("got %s", got)
	}
}

func TestForcedFailureBeginsWhenForced(t *testing.T) {
	p := &cluster.ProcessView{Shown: process.Fatal, Reason: "no resource available", Forced: 1_700_000_000}
	got := stateProblems(&cluster.View{}, &cluster.ApplicationView{}, p, time.Now())
	if len(got) != 1 || got[0].Since.Unix() != 1_700_000_000 {
		t.Errorf("got %+v, want one problem since the cluster made the process FATAL", got)
	}
}

func TestOnlyProcessThatIsDownLacksNode(t *testing.T) {
	for state, want := range map[process.State]int{process.Stopped: 1, process.Running: 0} {
		p := &cluster.ProcessView{State: state, Shown: process.Fatal, Reason: "No resource available"}
		app := &cluster.ApplicationView{Processes: []*cluster.ProcessView{p}}
		view := &cluster.View{Applications: []*cluster.ApplicationView{app}}
		if got := stateProblems(view, app, p, time.Now()); len(got) != want {
			t.Errorf("a process that is %s has the problems %+v, want %d", state, got, want)
		}
	}
}
