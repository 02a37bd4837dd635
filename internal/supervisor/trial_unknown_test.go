package supervisor

import (
	"errors"
	"testing"
	"time"
)

func TestTrialWaitsForProgramOfSlowerNode(t *testing.T) {
	const cluster = "[inet_http_server]\nport=127.0.0.1:9001\n[rpcinterface:supvisors]\n"
	withReplicas(t, cluster+grouped("web run;replicas=1"), nil, func(t *testing.T, w *replicaWorld) {
		w.run(0)
		time.Sleep(time.Minute)
		w.configure(cluster + grouped("web run 2;replicas=1;depends_on=db"))
		trial := w.NewTrial(t.Context(), TrialConfig{})
		defer trial.Close()
		began := time.Now()
		trial.Update(allGroups)
		err := trial.Soak(t.Context(), soak)
		failure, hasFailed := errors.AsType[*UnhealthyError](err)
		if waited := time.Since(began); waited < unknownGrace || !hasFailed || failure.Info.Culprit != "db" {
			t.Errorf("the trial ends with %v after %v, want the unknown program after %v", err, waited, unknownGrace)
		}
	})
}
