package readiness

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// uptime is how many seconds the processes of a site have run at its time now.
const uptime = 100

// site is a healthy cluster of two nodes, with one program of each kind.
type site struct {
	Input
	n2           *cluster.InstanceView
	web          *cluster.ProgramView // web has a replica on each node.
	cache        *cluster.ProcessView // Each node starts its own cache.
	managed      *cluster.ProcessView // The rules have placed this process on n2.
	cache2, onN2 *cluster.ProcessInfo
}

func newSite() *site {
	s := &site{Input: Input{View: &cluster.View{}, Now: time.Now()}}
	running := func(group, name string) *cluster.ProcessInfo {
		return &cluster.ProcessInfo{Group: group, Name: name, Program: name, State: process.Running, PID: 7}
	}
	s.web = &cluster.ProgramView{Name: process.ParseNamespec("shop:web")}
	s.cache = &cluster.ProcessView{Namespec: process.ParseNamespec("cache")}
	for i, nick := range []string{"n1", "n2"} {
		s.n2 = &cluster.InstanceView{
			Identity: cluster.Identity{Identifier: nick, Nick: nick},
			State:    cluster.InstanceRunning,
			Modes:    cluster.Modes{State: cluster.Operation},
			Tick:     cluster.Tick{Mono: uptime - 4},
			TickAt:   s.Now.Add(-4 * time.Second),
		}
		s.View.Instances = append(s.View.Instances, s.n2)
		info := running("shop", fmt.Sprint("web_", i))
		s.web.Replicas = append(s.web.Replicas,
			cluster.ReplicaView{Name: info.Namespec(), Identifier: nick, Nick: nick, Info: info})
		s.cache2 = running("cache", "cache")
		s.cache.Infos = append(s.cache.Infos, cluster.ProcessAt{Identifier: nick, Info: s.cache2})
	}
	s.onN2 = running("mail", "send")
	s.managed = &cluster.ProcessView{
		Namespec: s.onN2.Namespec(), State: process.Running, Shown: process.Running, Desired: true,
		Running: []string{"n2"}, Infos: []cluster.ProcessAt{{Identifier: "n2", Info: s.onN2}},
	}
	s.View.Self = s.View.Instances[0]
	s.View.Programs = []*cluster.ProgramView{s.web}
	s.View.Applications = []*cluster.ApplicationView{
		{Name: "cache", Processes: []*cluster.ProcessView{s.cache}},
		{Name: "mail", Rules: rules.Application{Managed: true}, Processes: []*cluster.ProcessView{s.managed}},
	}
	return s
}

func (s *site) loseReplica() {
	s.web.DegradedSince = s.Now
	s.web.Replicas[1].Progress, s.web.Replicas[1].Reason = cluster.ReplicaChanging, "it is being placed"
}

func (s *site) stopReplicas() {
	for i := range s.web.Replicas {
		s.web.Replicas[i].IsStopped, s.web.Replicas[i].Progress = true, cluster.ReplicaStopped
	}
}

func (s *site) stopManaged() {
	s.managed.State, s.managed.Shown, s.onN2.State = process.Stopped, process.Stopped, process.Stopped
	s.managed.Desired, s.managed.StoppedByUser, s.managed.Running = false, true, nil
}

// crashEvery gives the cache of n2 three restarts at an interval, and then some seconds of uptime.
func (s *site) crashEvery(interval time.Duration, seconds float64) {
	start := s.Now.Truncate(time.Second)
	until := process.FlappingUntil([]time.Time{start.Add(-2 * interval), start.Add(-interval), start}, false)
	s.cache2.Restarts, s.cache2.StartMono = 3, uptime-seconds
	s.cache2.Start, s.cache2.FlappingUntil = float64(start.Unix()), float64(until.Unix())
}

func TestCheck(t *testing.T) {
	const justRestarted = ": it was restarted automatically on n2, and has not run for 10s yet"
	for name, tt := range map[string]struct {
		change      func(*site)
		names, want string
	}{
		"all is well":    {change: func(*site) {}},
		"kinds of names": {change: func(*site) {}, names: "shop shop:web shop:web_1 cache mail mail:send"},
		"unknown name": {change: func(*site) {}, names: "shop:wbe",
			want: "shop:wbe: no node has such a group, program or process"},

		"recovered from rare crashes": {change: func(s *site) { s.crashEvery(100*time.Second, 61) }},
		"crashed, and restarted by the cluster": {
			change: func(s *site) {
				s.crashEvery(time.Minute, 11)
				s.cache2.ByCluster, s.cache2.HasCrashed = true, true
			},
			want: "cache: it was restarted automatically on n2, and has not run for 1m0s yet",
		},

		"missing replica":          {change: (*site).loseReplica, want: "shop:web_1: it is being placed"},
		"other replica is missing": {change: (*site).loseReplica, names: "shop:web_0 cache"},
		"limited login": {change: func(s *site) {
			s.loseReplica()
			s.n2.Modes.Starting = true
			s.Caller.Programs = "cache,shop:web_0"
		}},
		"unhealthy replica": {change: func(s *site) { s.web.Replicas[1].Info.Unhealthy, s.web.Unhealthy = "refused", 1 },
			want: "shop:web_1: it is unhealthy: refused"},
		"moving replica": {change: func(s *site) { s.web.Replicas[1].WillMove = true },
			want: "shop:web_1: it is moving away from n2"},
		"roll-out": {change: func(s *site) { s.web.IsRollingOut = true }, names: "shop:web_0",
			want: "shop:web_0: a roll-out is changing it"},
		"stopped replicas":       {change: (*site).stopReplicas},
		"named stopped replicas": {change: (*site).stopReplicas, names: "shop", want: "shop: it is stopped"},
		"manual task": {change: func(s *site) {
			s.loseReplica()
			s.web.IsManualTask = true
		}},

		"replica in a crash loop": {
			change: func(s *site) { s.web.Replicas[1].Info.Restarts, s.web.Replicas[1].Info.StartMono = 1, uptime-9 },
			want:   "shop:web_1" + justRestarted},
		"copy in a crash loop": {change: func(s *site) { s.cache2.Restarts, s.cache2.StartMono = 1, uptime-9 },
			want: "cache" + justRestarted},
		"crash loop that the cluster restarts": {
			change: func(s *site) { s.onN2.ByCluster, s.onN2.HasCrashed, s.onN2.StartMono = true, true, uptime-9 },
			want:   "mail:send" + justRestarted},
		"slow crash loop": {change: func(s *site) { s.crashEvery(15*time.Second, 14) },
			want: "cache: it was restarted automatically on n2, and has not run for 30s yet"},
		"end of a slow crash loop": {change: func(s *site) { s.crashEvery(15*time.Second, 31) }},
		"recovered copy":           {change: func(s *site) { s.cache2.Restarts, s.cache2.StartMono = 5, uptime-11 }},
		"first start":              {change: func(s *site) { s.cache2.StartMono = uptime - 1 }},

		"one failed copy": {change: func(s *site) { s.cache2.State, s.cache2.SpawnErr = process.Fatal, "no such file" },
			want: "cache: it is FATAL on n2: no such file"},
		"stopped copy": {change: func(s *site) { s.cache2.State = process.Stopped }},
		"failed job":   {change: func(s *site) { s.cache2.State, s.cache2.Job = process.Fatal, true }},
		"failed task":  {change: func(s *site) { s.cache2.State, s.cache2.RunPolicy = process.Fatal, cluster.RunOnce }},

		"running step": {change: func(s *site) { s.managed.Rules.WaitExit = true },
			want: "mail:send: the step has not finished"},
		"unhealthy managed process": {change: func(s *site) { s.onN2.Unhealthy = "refused" },
			want: "mail:send: it is unhealthy on n2: refused"},
		"stopped managed process": {change: (*site).stopManaged},
		"stop all": {change: func(s *site) {
			s.stopManaged()
			s.managed.IsLeftByStopOfAll = true
		}, want: `mail:send: "stop all" has left it stopped`},

		"busy node": {change: func(s *site) { s.n2.Modes.Starting = true },
			want: "node n2: it is starting or stopping programs"},
		"copy on a lost node": {change: func(s *site) { s.n2.State, s.cache2.State = cluster.InstanceStopped, process.Fatal },
			names: "cache"},
		"replica on a silent node": {change: func(s *site) { s.n2.IsSuspected = true }, names: "shop",
			want: "shop:web_1: its node n2 does not respond"},
	} {
		s := newSite()
		s.Names = strings.Fields(tt.names)
		tt.change(s)
		if got := strings.Join(Check(s.Input), "\n"); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestCheckLimitsLines(t *testing.T) {
	s := newSite()
	for i := range maxLines + 3 {
		s.Names = append(s.Names, fmt.Sprint("unknown", i))
	}
	if got := Check(s.Input); len(got) != maxLines+1 || got[maxLines] != "and 3 more" {
		t.Errorf("got %q", got)
	}
}

// BenchmarkCheck measures one check of 100 nodes that each run the same 1,000 plain programs.
func BenchmarkCheck(b *testing.B) {
	s := newSite()
	app := &cluster.ApplicationView{Name: "plain"}
	for i := range 1000 {
		p := &cluster.ProcessView{Namespec: process.Namespec{Group: app.Name, Process: fmt.Sprint(i)}}
		for range 100 {
			p.Infos = append(p.Infos, cluster.ProcessAt{Identifier: "n2", Info: &cluster.ProcessInfo{State: process.Running}})
		}
		app.Processes = append(app.Processes, p)
	}
	s.View.Applications = append(s.View.Applications, app)
	for b.Loop() {
		Check(s.Input)
	}
}
