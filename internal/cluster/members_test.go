package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/rules"
)

func membersNamed(nicks ...string) []Identity {
	return mapSlice(nicks, func(nick string) Identity { return Identity{Identifier: nick, Nick: nick} })
}

// formedByInit configures n1 as "cluster init" does, with the further members n2 and n3.
func formedByInit(cfg *Config) {
	cfg.Instances = cfg.Instances[:1]
	cfg.Members = membersNamed("n1", "n2", "n3")
	cfg.Discovery = true
	cfg.Sync = SyncOptions{rules.SyncList: true, rules.SyncTimeout: true}
	cfg.SyncTimeout = 15 * time.Second
}

func wantPeers(t *testing.T, c *Core, want string) {
	t.Helper()
	describe := func(n *InstanceView) string { return fmt.Sprintf("%s@%s %s", n.Nick, n.Identifier, n.State) }
	if got := strings.Join(mapSlice(c.View().Instances[1:], describe), ", "); got != want {
		t.Errorf("the peers are %q, want %q", got, want)
	}
}

func TestStoredMembersAreAwaitedUntilTheTimeout(t *testing.T) {
	l := newLab(t, "", formedByInit)
	if !l.c.View().MembersKnown {
		t.Error("MembersKnown is false")
	}
	l.wait(7 * time.Second)
	l.wantState(Synchronization)
	l.wait(9 * time.Second)
	l.wantState(Operation)
	l.ask(ForgetOld{Since: l.now})
	wantPeers(t, l.c, "n2@n2 STOPPED, n3@n3 STOPPED")
}

func TestStoredMembersThatNeverStartedAreNoFailure(t *testing.T) {
	l := newLab(t, "", func(cfg *Config) {
		formedByInit(cfg)
		cfg.Sync[rules.SyncTimeout] = false
		cfg.Failure = rules.FailureShutdown
	})
	l.wait(8 * time.Second)
	l.wait(8 * time.Second)
	l.step(LocalMembers{Nodes: membersNamed("n1", "n2", "n3", "n4")})
	l.wantState(Operation)
}

func TestStoredMembersChange(t *testing.T) {
	for _, tt := range []struct {
		name string
		rest []Identity
		want string
	}{
		{"removed", nil, ""},
		{"enrolled", membersNamed("n3", "n4"), ", n3@n3 STOPPED, n4@n4 STOPPED"},
		{"new nick", []Identity{{Identifier: "n3", Nick: "db"}}, ", db@n3 STOPPED"},
		{"new identifier", []Identity{{Identifier: "db", Nick: "n3"}}, ", n3@db STOPPED"},
		{"nick in use", []Identity{{Identifier: "n4", Nick: "n2"}}, ", n4@n4 STOPPED"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := newLab(t, "", formedByInit)
			l.step(LocalMembers{Nodes: slices.Concat(membersNamed("n1", "n2"), tt.rest)})
			wantPeers(t, l.c, "n2@n2 STOPPED"+tt.want)
		})
	}
}

func TestStoredMembersOutliveARemovedNode(t *testing.T) {
	l := newLab(t, "", formedByInit)
	l.join("n2")
	l.join("n3")
	l.step(LocalMembers{Nodes: membersNamed("n1", "n2")})
	wantPeers(t, l.c, "n2@n2 RUNNING, n3@n3 RUNNING")
	l.step(PeerLeft{Identifier: "n2"})
	l.step(PeerLeft{Identifier: "n3"})
	wantPeers(t, l.c, "n2@n2 STOPPED")
}
