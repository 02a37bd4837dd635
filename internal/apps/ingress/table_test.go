package ingress

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/domain"
)

// shopNode is a local node that has the app shop, and whose own replicas have all begun to stop.
type shopNode struct{}

func (shopNode) hasApp(name string) bool              { return name == "shop" }
func (shopNode) isRunning(process.Namespec, int) bool { return false }

func (n shopNode) installedWeb(app string) (int, []config.WebProgram) {
	if !n.hasApp(app) {
		return 0, nil
	}
	web := process.Web{Domains: []domain.Entry{{Name: "shop.test"}}, RequestTimeout: time.Hour}
	return 0, []config.WebProgram{{Name: "web", Web: web}}
}

// shopCluster returns the view of n1 while n2 offers one version of shop:web and runs a replica of each of the others.
// Version N has the entries shop.test and shop.test/vN.
func shopCluster(phase rollout.Phase, offered int, running ...int) clusterState {
	name := process.Namespec{Group: "shop", Process: "web"}
	webOf := func(version int) process.Web {
		return process.Web{Domains: []domain.Entry{{Name: "shop.test"}, {Name: "shop.test", Path: fmt.Sprint("/v", version)}}}
	}
	view := &cluster.View{}
	for _, nick := range []string{"n1", "n2"} {
		view.Instances = append(view.Instances, &cluster.InstanceView{
			Identity: cluster.Identity{Identifier: nick, Nick: nick},
			State:    cluster.InstanceRunning,
			Ingress:  &cluster.IngressReport{PublicKey: []byte(nick)},
		})
	}
	view.Self = view.Instances[0]
	offer := cluster.Offer{Identifier: "n2", ReplicatedProgram: &process.ReplicatedProgram{Version: offered}}
	offer.HasDomain = true
	offer.Web = webOf(offered)
	program := &cluster.ProgramView{Name: name, Definition: offer, Offers: []cluster.Offer{offer}}
	report := view.Instances[1].Ingress
	for _, version := range running {
		info := &cluster.ProcessInfo{State: process.Running}
		info.Replica.Version = version
		program.Replicas = append(program.Replicas, cluster.ReplicaView{Identifier: "n2", Nick: "n2", Info: info})
		report.Versions = append(report.Versions, cluster.WebVersion{Program: name, Version: version, Web: webOf(version)})
	}
	view.Programs = []*cluster.ProgramView{program}
	return clusterState{View: view, rollouts: []rollout.Rollout{claimingRollout("shop", phase, 2)}}
}

func claimingRollout(app string, phase rollout.Phase, clock int64) (r rollout.Rollout) {
	r.Subject = rollout.NewSubject(rollout.App, app)
	r.Phase = phase
	r.Claims = []rollout.DomainClaim{{Name: "shop.test", Clock: clock}}
	return r
}

// describeRoutes lists the paths of each program, and the version and the paths of each replica.
func describeRoutes(b *tableBuilder, c clusterState) string {
	paths := func(entries []domain.Entry) (all []string) {
		for _, e := range entries {
			all = append(all, e.Path+"/")
		}
		return all
	}
	var words []string
	for _, p := range b.build(c, shopNode{}).Programs {
		words = append(words, fmt.Sprint(paths(p.Entries)))
		for _, r := range p.Replicas {
			words = append(words, fmt.Sprintf("%d%v", r.Version, paths(r.Entries)))
		}
		if p.IsMoving {
			words = append(words, "moving")
		}
		if p.IsDown {
			words = append(words, "down")
		}
	}
	return strings.Join(words, " ")
}

func TestEntriesFollowRollout(t *testing.T) {
	var b tableBuilder
	for _, step := range []struct {
		name  string
		state clusterState
		want  string
	}{
		{name: "before", state: shopCluster(rollout.Done, 1, 1), want: "[/ /v1/] 1[]"},
		{name: "new entry without a replica", state: shopCluster(rollout.Committing, 2, 1), want: "[] 1[/ /v1/]"},
		{name: "no replica", state: shopCluster(rollout.Committing, 2), want: "[/]"},
		{name: "both versions", state: shopCluster(rollout.Committing, 2, 1, 2), want: "[] 1[/ /v1/] 2[/ /v2/]"},
		{name: "new replica restarts", state: shopCluster(rollout.Committing, 2, 1), want: "[/v2/] 1[/ /v1/]"},
		{name: "rollback", state: shopCluster(rollout.RollingBack, 1), want: "[/ /v1/]"},
		{name: "replica is not restarted", state: shopCluster(rollout.Done, 3, 1), want: "[/ /v3/] 1[]"},
	} {
		if got := describeRoutes(&b, step.state); got != step.want {
			t.Errorf("%s: the routes are %q, want %q", step.name, got, step.want)
		}
	}
}

func TestRoutesOfReplicaStates(t *testing.T) {
	const waits, down = "[/ /v1/]", "[/ /v1/] down"
	for name, tt := range map[string]struct {
		state                   process.State
		isStopped, isRollingOut bool
		want                    string
	}{
		"backoff":             {state: process.Backoff, want: waits},
		"fatal":               {state: process.Fatal, want: down},
		"fatal in a roll-out": {state: process.Fatal, isRollingOut: true, want: waits},
		"restarting":          {state: process.Stopping, want: waits},
		"stopped by a user":   {state: process.Stopping, isStopped: true, want: down},
	} {
		c := shopCluster(rollout.Done, 1, 1)
		if tt.isRollingOut {
			c.rollouts[0].Phase = rollout.Committing
		}
		before := c.digest()
		r := &c.Programs[0].Replicas[0]
		r.Info.State = tt.state
		r.IsStopped = tt.isStopped
		r.Progress = cluster.ReplicaStuck
		if got := describeRoutes(&tableBuilder{}, c); got != tt.want {
			t.Errorf("%s: the routes are %q, want %q", name, got, tt.want)
		}
		if c.digest() == before {
			t.Errorf("%s: the digest has not changed", name)
		}
	}
}

func TestLocalStopPrecedesView(t *testing.T) {
	c := shopCluster(rollout.Done, 1, 1)
	ofPeer := c.digest()
	c.Self = c.Instances[1]
	if got, want := describeRoutes(&tableBuilder{}, c), "[/ /v1/]"; got != want {
		t.Errorf("the routes are %q, want %q", got, want)
	}
	if c.digest() != ofPeer {
		t.Error("two nodes with the same view have different digests")
	}
}

func TestEarlierClaimGetsRoutes(t *testing.T) {
	for clock, want := range map[int64]string{1: "", 3: "[/ /v1/] 1[]"} {
		c := shopCluster(rollout.Done, 1, 1)
		c.rollouts = append(c.rollouts, claimingRollout("blog", rollout.Done, clock))
		if got := describeRoutes(&tableBuilder{}, c); got != want {
			t.Errorf("with another claim at %d, the routes are %q, want %q", clock, got, want)
		}
	}
}

func TestPeersAreCurrentMembers(t *testing.T) {
	addressOf := func(identifier string) string { return "address of " + identifier }
	for state, want := range map[cluster.InstanceState]route.Peer{
		cluster.InstanceRunning:  {Node: "n2", Address: "address of n2", Key: []byte("n2")},
		cluster.InstanceStopped:  {Node: "n2", Address: "address of n2", Key: []byte("n2"), IsLost: true},
		cluster.InstanceIsolated: {Node: "n2", IsLost: true},
	} {
		c := shopCluster(rollout.Done, 1, 1)
		c.Instances[1].State = state
		if got := c.peers(addressOf); !reflect.DeepEqual(got, []route.Peer{want}) {
			t.Errorf("%v: the peers are %v, want %v", state, got, want)
		}
	}

	c := shopCluster(rollout.Done, 1, 1)
	replaced := *c.Instances[1]
	replaced.State = cluster.InstanceIsolated
	c.Instances = append(c.Instances, &replaced)
	if got := c.peers(addressOf); len(got) != 1 || got[0].IsLost {
		t.Errorf("with the successor of an isolated node, the peers are %v", got)
	}
}

func TestRequestsWaitForProgramOfAbsentNode(t *testing.T) {
	c := shopCluster(rollout.Done, 1)
	c.Instances = c.Instances[:1]
	c.Programs = nil
	want := []route.Program{{App: "shop", Name: "web", RequestTimeout: time.Hour, Entries: []domain.Entry{{Name: "shop.test"}}}}
	if got := new(tableBuilder).build(c, shopNode{}).Programs; !reflect.DeepEqual(got, want) {
		t.Errorf("the programs are %+v, want %+v", got, want)
	}
}

func TestRemovedNodeTurnsVisitorsAway(t *testing.T) {
	c := shopCluster(rollout.Done, 1)
	c.Self.Availability = cluster.Gone
	c.Programs[0].Replicas = []cluster.ReplicaView{{Progress: cluster.ReplicaChanging}}
	for _, programs := range [][]*cluster.ProgramView{c.Programs, nil} {
		c.Programs = programs
		if table := new(tableBuilder).build(c, shopNode{}); !table.IsDrained || !table.Programs[0].IsDown {
			t.Errorf("the table is %+v, want a drained node and a program that is down", table)
		}
	}
}

func TestViewIsCompleteWithReportsOfPeers(t *testing.T) {
	for name, tt := range map[string]struct {
		master         string
		peer           cluster.InstanceState
		needsAll, want bool
	}{
		"all are up":            {master: "n1", peer: cluster.InstanceRunning, needsAll: true, want: true},
		"no Master":             {peer: cluster.InstanceRunning},
		"report on its way":     {master: "n1", peer: cluster.InstanceChecking},
		"absent at first":       {master: "n1", peer: cluster.InstanceStopped, needsAll: true},
		"absent after the wait": {master: "n1", peer: cluster.InstanceStopped, want: true},
	} {
		c := shopCluster(rollout.Done, 1)
		c.Self.Modes.Master = tt.master
		c.Instances[1].State = tt.peer
		if got := hasHeardPeers(c.View, tt.needsAll); got != tt.want {
			t.Errorf("%s: hasHeardPeers returns %v", name, got)
		}
	}
}

// joiningNode is a local node that has installed no app.
type joiningNode struct{ shopNode }

func (joiningNode) hasApp(string) bool                             { return false }
func (joiningNode) installedWeb(string) (int, []config.WebProgram) { return 0, nil }

func TestExpectedAppIsServedBeforeItIsInstalled(t *testing.T) {
	b := tableBuilder{expected: map[string]string{"shop": "admitting"}}
	for sum, want := range map[string]bool{"admitting": true, "later": false} {
		c := shopCluster(rollout.Done, 1, 1)
		c.rollouts[0].To.App.ManifestSum = sum
		table := b.build(c, joiningNode{})
		if (len(table.Programs) == 1) != want || (len(table.UnservedNames) == 0) != want {
			t.Errorf("%s manifest: got %+v, want a route: %v", sum, table, want)
		}
	}
}
