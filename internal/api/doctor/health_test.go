package doctor

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

func TestProgramHealth(t *testing.T) {
	program := &cluster.ProgramView{
		Name:     process.ParseNamespec("shop:web"),
		Replicas: []cluster.ReplicaView{{Name: process.ParseNamespec("shop:web_0"), Nick: "n1"}},
	}
	for want, list := range map[string]List{
		"healthy":  {Unknown: []string{"n2"}, Problems: []Problem{{Name: "shop:worker", Check: Fatal}}},
		"unknown":  {Unknown: []string{"n1"}},
		"crashing": {Problems: []Problem{{Name: "shop:web", Check: Flapping}}},
		"error":    {Problems: []Problem{{Severity: Error, Check: Disk, Processes: []string{"shop:web_0"}}}},
	} {
		list.Time = time.Now()
		if got, _ := list.Health(program); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestCauseIsWithheldWithEvidence(t *testing.T) {
	list := List{Problems: []Problem{{Check: Fatal, Cause: "output", Origin: Origin{Node: "n2", RequiresLogin: true}}}}
	if got := list.RedactedFor(caller.Caller{Anonymous: true}).Problems[0].Cause; got != "" {
		t.Errorf("an anonymous caller reads %q", got)
	}
}
