package deploy

import (
	"fmt"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/deploy/pages"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/process"
)

func TestUndeployedAppsAreForgotten(t *testing.T) {
	d := &driver{
		runningBefore: map[rollout.Subject]map[process.Namespec]bool{},
		origins:       map[rollout.Subject]trialOrigin{},
		pages:         pages.NewJudge(pages.Deps{}),
	}
	now := &snapshot{revisions: map[rollout.Subject]*rollout.Rollout{}, replaced: map[rollout.Subject]rollout.Rollout{}}
	add := func(name string, phase rollout.Phase) rollout.Subject {
		r := &rollout.Rollout{Phase: phase}
		r.Subject = rollout.NewSubject(rollout.App, name)
		r.ID.StartedAt = int64(len(now.revisions))
		now.revisions[r.Subject] = r
		now.replaced[r.Subject] = *r
		d.runningBefore[r.Subject] = map[process.Namespec]bool{}
		d.origins[r.Subject] = trialOrigin{}
		d.pages.Restore(map[string]pages.OldPage{name + ":web": {Rollout: r.ID}})
		d.commands.output.add(r.Subject, r.To, []string{"built"})
		d.forgetFinished(now)
		return r.Subject
	}
	running := add("shop", rollout.Changing)
	for i := range 3 * maxFollowedAbsent {
		if latest := add(fmt.Sprint("review", i), rollout.Done); d.commands.output.streams[latest] == nil {
			t.Fatalf("the output of %s is gone before its client could read it", latest)
		}
	}
	if d.runningBefore[running] == nil || len(d.runningBefore) != 1 || len(d.origins) != 1 || len(d.pages.Save()) != 1 {
		t.Errorf("want only the running trial, got %v, %v and %v", d.runningBefore, d.origins, d.pages.Save())
	}
	if want := maxFollowedAbsent + 1; len(now.replaced) != want || len(d.commands.output.streams) != want {
		t.Errorf("%d roll-outs and %d outputs are kept, want %d", len(now.replaced), len(d.commands.output.streams), want)
	}
}
