package clustertest

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

// soakLab is a restartLab whose app has a changed secret. The test takes the part of the daemon that judges the soaks.
type soakLab struct {
	restartLab
	hasEnded bool
	err      error
}

func newSoakLab(t *testing.T, o process.ReplicaOptions) *soakLab {
	l := &soakLab{restartLab: restartLab{replicaLab: newReplicaLab(t)}}
	l.send = l.add("mail:send", o)
	for _, n := range l.w.nodes {
		n.findSection(l.send.name).Version = 1
	}
	l.boot()
	l.began = l.w.now
	l.setSecret("KEY")
	return l
}

func (l *soakLab) setSecret(name string) {
	key := settings.Key{Application: "mail", Kind: settings.Secret, Name: name}
	l.wantSuccess(cluster.ChangeSettings{Records: []settings.Record{{Key: key, Secret: "value"}}})
}

// beginRestart returns the soak for which a new restart waits.
func (l *soakLab) beginRestart() cluster.Soak {
	l.t.Helper()
	l.hasEnded = false
	l.w.Node("n2").requestWithCallback(restartInTurn("mail:send"), func(r cluster.Reply) {
		l.hasEnded, l.err = true, cluster.CombineOutcomes(r.Result.([]cluster.ReplicaOutcome))
	})
	return l.awaitSoak()
}

func (l *soakLab) awaitSoak() cluster.Soak {
	l.t.Helper()
	l.w.Run(3 * time.Minute)
	soaks := l.w.Node("n2").core.View().Soaks
	if len(soaks) != 1 || l.hasEnded {
		l.t.Fatalf("the soaks are %+v, and the end of the restart is %t, %v", soaks, l.hasEnded, l.err)
	}
	return soaks[0]
}

// wantEnd checks that the restart has ended, and whether it has halted.
func (l *soakLab) wantEnd(hasHalted bool) {
	l.t.Helper()
	l.w.Run(30 * time.Second)
	if !l.hasEnded || (l.err != nil) != hasHalted {
		l.t.Fatalf("the end of the restart is %t, %v", l.hasEnded, l.err)
	}
	l.wantRejected(hasHalted)
}

func (l *soakLab) wantRejected(want bool) {
	l.t.Helper()
	if got := l.w.Node("n3").core.View().Settings.RejectedSecrets("mail", "send"); (len(got) > 0) != want {
		l.t.Fatalf("the rejected secrets are %+v", got)
	}
}

func TestChangedSecretsSoakOnOneReplica(t *testing.T) {
	l := newSoakLab(t, process.ReplicaOptions{Count: 4, MaxUnavailable: 2})
	for range 2 { // Repeating the restart costs no further replica.
		l.wantSuccess(cluster.EndSoak{ID: l.beginRestart().ID, Failure: "its requests fail"})
		l.wantEnd(true)
		l.wantRunning(3, 1)
	}
	l.setSecret("UNRELATED")
	l.w.Run(5 * time.Minute)
	l.wantRejected(true)
	l.setSecret("KEY")
	l.wantRejected(false)
	l.wantSuccess(cluster.EndSoak{ID: l.beginRestart().ID})
	l.wantEnd(false)
	l.wantRunning(0, 4)
	l.wantSuccess(restartInTurn("mail:send")) // Nothing has changed, so it needs no verdict.
}

func TestCrashOfSoakingSpareHaltsRestart(t *testing.T) {
	l := newSoakLab(t, process.ReplicaOptions{Count: 1, HasDomain: true, Port: 8000})
	spare := l.beginRestart().Replica
	l.w.Node(spare.Nick).Crash(spare.Name.String())
	l.wantEnd(true)
	l.w.Run(5 * time.Minute)
	l.wantRunning(1, 0)
	l.wantRejected(true)

	forced := restartInTurn("mail:send")
	forced.IsForced = true
	l.wantSuccess(forced)
	l.wantRejected(true)
	l.w.Run(2 * time.Minute)
	l.wantRejected(false)
}

func TestSecretThatChangesDuringSoakGetsItsOwn(t *testing.T) {
	l := newSoakLab(t, process.ReplicaOptions{Count: 3})
	first := l.beginRestart()
	l.setSecret("KEY")
	l.wantSuccess(cluster.EndSoak{ID: first.ID})
	l.awaitSoak()
	l.wantRunning(1, 2)
}

func TestSlowRestartIsExcused(t *testing.T) {
	for _, name := range []string{"mail:send", "mail:send_0"} {
		l := newReplicaLab(t)
		send := l.addProgram("mail:send", process.ReplicaOptions{Count: 2}, Program{StartSecs: 50}, l.w.nodes)
		l.boot()
		l.w.Run(time.Minute)
		l.w.Node("n3").SendRequest(restartInTurn(name))
		l.w.Run(40 * time.Second)
		if v := l.view(send); !v.IsDegraded() || !v.IsRestarting {
			t.Errorf("restart %s: the program is %+v", name, v)
		}
	}
}
