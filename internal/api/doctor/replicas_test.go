package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/process"
)

// replicaView returns a healthy cluster of n1 and n2. The programs api and web have two replicas and adjacent ports.
func replicaView() *cluster.View {
	v := &cluster.View{}
	for _, name := range []string{"n1", "n2"} {
		identity := cluster.Identity{Identifier: name, Nick: name}
		v.Instances = append(v.Instances, &cluster.InstanceView{Identity: identity, State: cluster.InstanceRunning})
	}
	for i, name := range []string{"api", "web"} {
		p := &cluster.ProgramView{
			Name:    process.Namespec{Group: "shop", Process: name},
			Options: process.ReplicaOptions{Count: 2, Port: 8000 + 2*i},
			Desired: 2,
			Running: 2,
		}
		for index, n := range v.Instances {
			definition := &process.ReplicatedProgram{ReplicaOptions: p.Options}
			p.Offers = append(p.Offers, cluster.Offer{Identifier: n.Identifier, ReplicatedProgram: definition})
			replica := process.Namespec{Group: "shop", Process: p.Options.ReplicaName(name, index)}
			p.Replicas = append(p.Replicas, cluster.ReplicaView{Name: replica})
		}
		p.Definition = p.Offers[0]
		v.Programs = append(v.Programs, p)
	}
	return v
}

func TestDegraded(t *testing.T) {
	const text = " degraded shop:api: it is degraded, 1 of 2 replicas are RUNNING; api_1: the reason"
	v := replicaView()
	p := v.Programs[0]
	p.Running = 1
	p.DegradedSince = time.Now()
	p.Replicas[1].Reason = "the reason"
	early, late := p.DegradedSince.Add(29*time.Second), p.DegradedSince.Add(30*time.Second)

	p.Replicas[1].Progress = cluster.ReplicaChanging
	want(t, ReplicatedPrograms(v, early))
	want(t, ReplicatedPrograms(v, late), "error"+text)

	info := &cluster.ProcessInfo{State: process.Backoff}
	p.Replicas[1].Info = info
	want(t, ReplicatedPrograms(v, early), "warning"+text)
	info.State = process.Starting
	want(t, ReplicatedPrograms(v, early))
	info.Replica.FailedOn = process.NewNameList("n1")
	want(t, ReplicatedPrograms(v, early), "warning"+text)

	p.Replicas[1].Info = nil
	p.Replicas[1].Progress = cluster.ReplicaStuck
	want(t, ReplicatedPrograms(v, early), "warning"+text)
	want(t, ReplicatedPrograms(v, late), "error"+text)

	p.IsRollingOut = true
	want(t, ReplicatedPrograms(v, late))
}

func TestReplicaConfiguration(t *testing.T) {
	for _, tt := range []struct {
		name, want string
		change     func(*cluster.View)
	}{
		{name: "scaled", change: func(v *cluster.View) { v.Programs[1].Options.Count = 9 }},
		{
			name:   "files differ",
			change: func(v *cluster.View) { v.Programs[1].Offers[1].Count = 5 },
			want: "warning replicas shop:web: the nodes' files differ: the cluster uses replicas=2 port=8002 from n1, " +
				"but n2 has replicas=5 port=8002",
		},
		{
			name:   "ports overlap",
			change: func(v *cluster.View) { v.Programs[0].Options.Count = 3 },
			want: "warning replicas shop:web: its ports overlap with those of shop:api, from port 8002, " +
				"so their replicas may fail on one node",
		},
		{name: "same ports on different nodes", change: func(v *cluster.View) {
			v.Programs[0].Options.Count = 3
			v.Programs[0].Offers = v.Programs[0].Offers[:1]
			v.Programs[1].Offers = v.Programs[1].Offers[1:]
		}},
		{
			name:   "full disk",
			change: func(v *cluster.View) { v.Instances[1].SettingsError = "no space" },
			want:   "error replicas: n2 does not store the counts and stops of replicas: no space",
		},
		{
			name:   "no secret",
			change: func(v *cluster.View) { v.RefusesSettings = true },
			want: "warning replicas: the cluster has logins but no secret, " +
				"so it refuses to start, stop or scale replicas for a user",
		},
		{name: "no secret and no replicas", change: func(v *cluster.View) {
			v.RefusesSettings = true
			v.Programs = nil
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			v := replicaView()
			tt.change(v)
			want(t, ReplicatedPrograms(v, time.Now()), tt.want)
		})
	}
}

func TestFailedCopyOfReplica(t *testing.T) {
	v := replicaView()
	failed := &cluster.ProcessInfo{Group: "web", Name: "web", State: process.Fatal, Start: 1, Now: 2}
	later := &cluster.ProcessInfo{Group: "web", Name: "web", State: process.Exited, Expected: true, Start: 3, Now: 4}
	v.Applications = []*cluster.ApplicationView{{Processes: []*cluster.ProcessView{{
		IsReplica: true,
		Infos:     []cluster.ProcessAt{{Identifier: "n1", Info: failed}, {Identifier: "n2", Info: later}},
	}}}}
	want(t, Programs(v, time.Now()), "error fatal web: on n1 it is FATAL")

	v.Instances[0].State = cluster.InstanceStopped
	want(t, Programs(v, time.Now()))

	// The next run of an exclusive job has succeeded on another node.
	v.Instances[0].State = cluster.InstanceRunning
	failed.Job = true
	failed.Replica.IsExclusive = true
	want(t, Programs(v, time.Now()))
}

func TestRemedyOfFatalReplica(t *testing.T) {
	for _, willRetry := range []bool{false, true} {
		info := &cluster.ProcessInfo{State: process.Fatal, WillRetry: willRetry}
		r := cluster.ReplicaView{Identifier: "n1", Progress: cluster.ReplicaStuck, Info: info}
		if got := replicaRemedy(&cluster.ProgramView{}, r); strings.Contains(got, "next retry") != willRetry {
			t.Errorf("with WillRetry=%v, the remedy is %q", willRetry, got)
		}
	}
}

func TestStoppedFatalReplicaIsNoProblem(t *testing.T) {
	v := replicaView()
	info := &cluster.ProcessInfo{Group: "shop", Program: "api", Name: "api_1", State: process.Fatal}
	p := &cluster.ProcessView{Infos: []cluster.ProcessAt{{Identifier: v.Instances[0].Identifier, Info: info}}}
	want(t, replicaProblems(v, p, time.Now()), "error fatal shop:api_1: it is FATAL")
	v.Programs[0].Replicas[1].IsStopped = true
	want(t, replicaProblems(v, p, time.Now()))
}

func TestLostDataIsNotAlsoDegraded(t *testing.T) {
	s := newStage(t)
	s.enter(0, "n1", process.Starting)
	s.program.Data.State = sticky.Lost
	s.pass(DegradedDelay)
	s.list(0)
}

func TestStaleFactsBehindCutAreNoProblem(t *testing.T) {
	v := replicaView()
	hidden := v.Instances[1]
	hidden.State, hidden.DownReason.Kind = cluster.InstanceStopped, cluster.IsUnresponsive
	peer := &cluster.InstanceView{State: cluster.InstanceRunning}
	peer.Modes.Instances = map[string]cluster.InstanceState{"n2": cluster.InstanceRunning}
	v.Instances = append(v.Instances, peer)

	p := v.Programs[0]
	r := &p.Replicas[1]
	r.Progress, r.IsBehindCut = cluster.ReplicaStuck, true
	r.HasMissedRestart, r.IsSpared = true, true
	p.Surplus = []cluster.ReplicaView{{Identifier: "n2", IsStandIn: true}}
	p.Offers[1].Count++
	want(t, ReplicatedPrograms(v, time.Now()))

	p.IsRollingOut, p.DegradedSince = true, time.Now()
	want(t, PendingReplicas(v))
}

func TestStandInIsListedWithItsApp(t *testing.T) {
	s := newStage(t)
	s.program.Surplus = []cluster.ReplicaView{{Name: process.ParseNamespec("shop:api_2"), IsStandIn: true}}
	list := List{Problems: s.list(1)}
	if got := list.OfApp("shop"); len(got) != 1 || got[0].Name != "shop:api_2" {
		t.Errorf("got %+v, want the warning about shop:api_2", got)
	}
}
