package agreement

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/supvisors/supvisors/internal/cluster"
)

// changed returns a modified copy of a view. As in the cluster's Core, the unchanged parts are shared.
func changed(v *cluster.View, change func(*cluster.View)) *cluster.View {
	n := *v
	n.Instances, n.Applications = slices.Clone(v.Instances), slices.Clone(v.Applications)
	change(&n)
	n.Self = n.Instances[0]
	return &n
}

func instance(i int, change func(*cluster.InstanceView)) func(*cluster.View) {
	return func(v *cluster.View) {
		n := *v.Instances[i]
		change(&n)
		v.Instances[i] = &n
	}
}

func state(i int, s cluster.InstanceState) func(*cluster.View) {
	return instance(i, func(n *cluster.InstanceView) { n.State = s })
}

// happens returns a change that adds a fact to a view.
func happens(f cluster.Fact) func(*cluster.View) {
	return func(v *cluster.View) {
		f.Number = uint64(len(v.Facts) + 1)
		v.Facts = append(slices.Clip(v.Facts), f)
	}
}

// becomes returns a change that moves a node to a state, with a reason if the node is down.
func becomes(i int, s cluster.InstanceState, why cluster.DownReason) func(*cluster.View) {
	return func(v *cluster.View) {
		state(i, s)(v)
		happens(cluster.Fact{Node: v.Instances[i].Identity, State: s, DownReason: why})(v)
	}
}

func standing(i int, s cluster.Availability) func(*cluster.View) {
	return instance(i, func(n *cluster.InstanceView) { n.Availability = s })
}

func modes(master string, s cluster.State) func(*cluster.View) {
	return func(v *cluster.View) {
		before := v.Self.Modes
		instance(0, func(n *cluster.InstanceView) { n.Modes.Master, n.Modes.State = master, s })(v)
		if before.State != s {
			happens(cluster.Fact{Kind: cluster.StateChanged, Cluster: s, Before: before.State})(v)
		}
		if before.Master != master {
			f := cluster.Fact{Kind: cluster.MasterChanged}
			if n := v.Instance(master); n != nil {
				f.Node = n.Identity
			}
			happens(f)(v)
		}
	}
}

// upOn returns a change that makes the first process of an application run on the given nodes.
func upOn(name string, on ...string) func(*cluster.View) {
	return func(v *cluster.View) {
		i := slices.IndexFunc(v.Applications, func(a *cluster.ApplicationView) bool { return a.Name == name })
		app, p := *v.Applications[i], *v.Applications[i].Processes[0]
		p.Running = on
		app.Processes = append([]*cluster.ProcessView{&p}, app.Processes[1:]...)
		v.Applications[i] = &app
	}
}

func removed(i int) func(*cluster.View) {
	return func(v *cluster.View) { v.Instances = slices.Delete(v.Instances, i, i+1) }
}

func TestLook(t *testing.T) {
	for _, c := range []struct {
		name  string
		views []func(*cluster.View)
		want  []string
	}{
		{"nothing", []func(*cluster.View){state(1, cluster.InstanceRunning)}, nil},
		{"an election", []func(*cluster.View){modes("", cluster.Election), modes("n1:1", cluster.Election),
			modes("n1:1", cluster.Distribution)},
			[]string{"fsm_state_changed n1", "exchange_error", "master_elected n1", "fsm_state_changed n1"}},
		{"another Master", []func(*cluster.View){modes("n3:1", cluster.Operation)}, []string{"master_elected n3"}},
		{"a peer is lost and comes back", []func(*cluster.View){becomes(1, cluster.InstanceStopped,
			cluster.DownReason{Kind: cluster.WasLost}),
			state(1, cluster.InstanceChecking), becomes(1, cluster.InstanceRunning, cluster.DownReason{})},
			[]string{"node_heartbeat_failed n2", "node_heartbeat_restored n2"}},
		{"a peer is shut down", []func(*cluster.View){becomes(1, cluster.InstanceStopped,
			cluster.DownReason{Kind: cluster.WasShutDown})}, []string{"node_ended n2"}},
		{"a peer leaves", []func(*cluster.View){standing(2, cluster.Withdrawn),
			becomes(2, cluster.InstanceStopped, cluster.DownReason{Kind: cluster.HasLeft}), removed(2)},
			[]string{"node_ended n3"}},
		{"this node leaves", []func(*cluster.View){standing(0, cluster.Withdrawn), state(1, cluster.InstanceStopped),
			state(2, cluster.InstanceStopped), modes("", cluster.Off)}, []string{"fsm_state_changed n1"}},
		{"a peer is forgotten", []func(*cluster.View){removed(1),
			becomes(1, cluster.InstanceStopped, cluster.DownReason{Kind: cluster.WasLost})},
			[]string{"node_heartbeat_failed n3"}},
		{"conflicts", []func(*cluster.View){happens(cluster.Fact{
			Kind:    cluster.ConflictBegan,
			Process: namespecOf("web", "web"),
			On:      []cluster.Identity{{Identifier: "n1:1"}, {Identifier: "n2:1"}},
		}),
			happens(cluster.Fact{Kind: cluster.ConflictEnded, Process: namespecOf("web", "web")})},
			[]string{"conflict_detected web", "conflict_resolved web"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				w.stop() // After this, the test may access the history's state.
				v := newView()
				w.history.handleView(v)
				for _, change := range c.views {
					v = changed(v, change)
					w.history.handleView(v)
				}
				wantLines(t, "records", w.records(), c.want)
				w.close()
			})
		})
	}
}

// A running application gets an agreement when the cluster begins to manage it.
func TestManagedLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		synctest.Wait()
		w.do("start free:one; wait 1s; up free:one; start free:two")
		w.stop()
		v := newView()
		w.history.handleView(v)
		v = changed(v, upOn("free", "n1:1"))
		w.history.handleView(v)
		wantLines(t, "agreements before", w.agreements(), nil)
		v = changed(v, upOn("free", "n1:1"))
		v.Application("free").Rules.Managed = true
		w.view.Store(v)
		w.history.handleView(v)
		w.history.publish()
		wantLines(t, "agreements", w.agreements(), []string{"free [one two] local start_application: 0 1 0 1 -"})
		w.stop = func() {}
		w.close()
	})
}
