package cluster

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/rules"
)

func TestStartupWait(t *testing.T) {
	for _, tt := range []struct {
		name      string
		members   int
		peerState State // peerState is the state in which n2 reports. Off means that it does not.
		want      time.Duration
	}{
		{name: "one server", members: 1},
		{name: "all members report", members: 2, peerState: Synchronization},
		{name: "a member stays away", members: 3, peerState: Synchronization, want: StartupWait},
		{name: "a peer has waited already", members: 3, peerState: Election},
		{name: "no stored list", want: tickPeriod},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := newLab(t, "", func(cfg *Config) {
				cfg.Members = cfg.Instances[:tt.members]
				cfg.Instances = cfg.Instances[:1]
				cfg.Discovery = true
				cfg.Sync = SyncOptions{rules.SyncList: true, rules.SyncTimeout: true}
				cfg.SyncTimeout = time.Minute
			})
			if tt.peerState != Off {
				report := l.report("n2")
				report.Modes.State = tt.peerState
				delete(report.Modes.Instances, "n3")
				l.step(PeerJoined{Identity: report.Identity})
				l.step(PeerReport{Report: report})
			}
			if tt.want > 0 {
				l.wait(tt.want - time.Millisecond)
				l.wantState(Synchronization)
				l.wait(time.Millisecond)
			}
			l.wantState(Operation)
		})
	}
}
