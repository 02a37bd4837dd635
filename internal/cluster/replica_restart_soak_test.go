package cluster

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

func TestOnlyUsualExitPassesSoak(t *testing.T) {
	recycled := ProcessInfo{Restarts: 1}
	for name, test := range map[string]struct {
		old, soaked   ProcessInfo
		isCrash, want bool
	}{
		"exit before the restart": {old: recycled, want: true},
		"exit during the restart": {soaked: recycled, want: true},
		"crash":                   {old: recycled, isCrash: true},
		"no earlier exit":         {},
		"earlier crash":           {old: ProcessInfo{Restarts: 1, Repairs: 1}},
		"much shorter run":        {old: recycled, soaked: ProcessInfo{StartMono: 600}},
		"same secrets":            {old: ProcessInfo{Restarts: 1, Replica: ReplicaStatus{SecretsClock: 1}}},
	} {
		trial := secretsTrial{Halt: settings.Halt{To: 1}}
		trial.soak = &Soak{Replica: ReplicaView{Info: &test.soaked}}
		ended := ProcessInfo{State: process.Exited, Expected: !test.isCrash, WillRestart: true}
		ended.StopMono = test.soaked.StartMono + 6
		if got := trial.hasEndedAsBefore(ReplicaView{Info: &test.old}, &ended, false); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}
