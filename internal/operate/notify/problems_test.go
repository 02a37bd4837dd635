package notify

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
)

func TestProblemIsSentOnceIfItLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var (
			mu       sync.Mutex
			problems []doctor.Problem
			sent     []string
		)
		useTransport(t, func(_ http.ResponseWriter, r *http.Request) {
			var m message
			json.NewDecoder(r.Body).Decode(&m)
			mu.Lock()
			defer mu.Unlock()
			sent = append(sent, m.Text)
		})
		n, list := newNode(t, ""), &stagedList{}
		start := func() (stop func()) {
			p := newBubblePart(n, config.Notify{Name: "ops", URL: "http://chat.invalid", When: []string{"problem"}})
			p.deps.ProblemList = list
			return runInBubble(t, p)
		}
		stop := start()
		defer func() { stop() }()
		for _, step := range []struct {
			name    string
			disks   string // the texts of the problems
			lasts   time.Duration
			restart bool
			want    string
		}{
			{name: "heals by itself", disks: "a", lasts: problemDelay - time.Second},
			{name: "healed", lasts: time.Hour},
			{name: "lasts", disks: "b", lasts: time.Hour, want: "n1: b; cure"},
			{name: "a second one", disks: "a b", lasts: time.Hour, want: "n1: a; cure"},
			{name: "the text changes", disks: "a c", lasts: time.Hour},
			{name: "unknown after a restart", restart: true, lasts: startupGrace / 2},
			{name: "known again", disks: "a c", lasts: time.Hour},
			{name: "repaired", lasts: time.Hour},
			{name: "returns", disks: "b", lasts: problemDelay + time.Second, want: "n1: b; cure"},
		} {
			if step.restart {
				stop()
			}
			mu.Lock()
			problems, sent = nil, nil
			for text := range strings.FieldsSeq(step.disks) {
				problems = append(problems,
					doctor.Problem{Severity: doctor.Error, Check: doctor.Disk, Problem: text, Hint: "cure"})
			}
			list.set(doctor.List{Problems: problems})
			mu.Unlock()
			if step.restart {
				stop = start()
			}
			time.Sleep(step.lasts)
			mu.Lock()
			if got := strings.Join(sent, ", "); got != step.want {
				t.Errorf("%s: got %q, want %q", step.name, got, step.want)
			}
			mu.Unlock()
		}
	})
}

func TestNoScanUnlessRequested(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newBubblePart(newNode(t, ""), config.Notify{Name: "ops", When: []string{"fatal", "conflict"}})
		list := &stagedList{}
		p.deps.ProblemList = list
		defer runInBubble(t, p)()
		time.Sleep(time.Hour)
		if list.isUsed.Load() {
			t.Error("the checks of doctor ran, although no receiver has when=problem")
		}
	})
}

// viewsOf returns the views of n1, n2 and n3, which all know that n4 is lost.
func viewsOf(master string) (views []*cluster.View) {
	var nodes []*cluster.InstanceView
	for _, nick := range []string{"n1", "n2", "n3", "n4"} {
		nodes = append(nodes, &cluster.InstanceView{
			Identity: cluster.Identity{Identifier: nick, Nick: nick},
			State:    cluster.InstanceRunning,
			Modes:    cluster.Modes{Master: master},
		})
	}
	nodes[3].State, nodes[3].DownReason.Kind = cluster.InstanceStopped, cluster.WasLost
	for _, self := range nodes[:3] {
		views = append(views, &cluster.View{Self: self, Instances: nodes})
	}
	return views
}

func TestWhichNodeReports(t *testing.T) {
	for _, tt := range []struct {
		name, master string
		problem      doctor.Problem
		want         string // the nodes, each with the event that its record repeats
	}{
		{name: "cluster", master: "n2", problem: doctor.Problem{Check: doctor.Secret, Name: "n4"}, want: "n2"},
		{name: "no Master", problem: doctor.Problem{Check: doctor.Secret, Name: "n4"}, want: "n1"},
		{name: "lost", master: "n2", problem: doctor.Problem{Check: doctor.Lost, Name: "n4"}, want: "n2 node_lost"},
		{name: "unheard", master: "n2", problem: doctor.Problem{Check: doctor.Ports, Name: "n4"}, want: "n2 node_lost"},
		{name: "process", master: "n2", problem: doctor.Problem{Check: doctor.Fatal, At: "n3"}, want: "n3 fatal"},
		{name: "on a lost node", master: "n2", problem: doctor.Problem{Check: doctor.Fatal, At: "n4"}, want: "n2"},
		{name: "host", master: "n2", problem: doctor.Problem{Check: doctor.Disk, Node: "n3"}, want: "n3"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var senders []string
			for _, view := range viewsOf(tt.master) {
				if reportsProblem(view, tt.problem) {
					repeats := problemRecord(tt.problem, config.NotifyProblem, view).Repeats
					senders = append(senders, strings.TrimSpace(view.Self.Nick+" "+repeats))
				}
			}
			if got := strings.Join(senders, ","); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}

func TestProblemRecordNamesTheReplica(t *testing.T) {
	p := doctor.Problem{Name: "shop:web", Processes: []string{"shop:web_0", "shop:web_1"},
		Replica: "shop:web_1", Problem: "web_1: it fails", Hint: "cure"}
	if r := problemRecord(p, config.NotifyProblem, nil); r.Name != "shop:web_1" || r.Text != "shop:web_1: it fails; cure" {
		t.Errorf("got %+v", r)
	}
}

func TestOpenConflicts(t *testing.T) {
	for second, want := range map[process.State][]int{process.Running: {0, 1, 0}, process.Stopping: {0, 0, 0}} {
		app := &cluster.ApplicationView{Name: "shop", Processes: []*cluster.ProcessView{{
			Namespec: process.Namespec{Group: "shop", Process: "db"},
			Running:  []string{"n1", "n3"},
			Infos: []cluster.ProcessAt{
				{Identifier: "n1", Info: &cluster.ProcessInfo{State: process.Running}},
				{Identifier: "n3", Info: &cluster.ProcessInfo{State: second}},
			},
		}}}
		app.Rules.Managed = true
		var got []int
		for _, view := range viewsOf("n2") {
			view.Applications = []*cluster.ApplicationView{app}
			got = append(got, len(openConflicts(view)))
		}
		if !slices.Equal(got, want) {
			t.Errorf("with a second copy that is %v, the nodes report %v conflicts, want %v", second, got, want)
		}
	}
}

func TestSelectionOfJobsAndProblems(t *testing.T) {
	records := []history.Record{
		{Text: "crash", Kind: history.Process, Name: "web", State: "EXITED", Alarm: "exited"},
		{Text: "down", Kind: history.Problem, Name: "web", Alarm: "problem", Repeats: "exited"},
		{Text: "run1", Kind: history.Process, Name: "backup", State: "EXITED", Alarm: "exited", Job: true},
		{Text: "start", Kind: history.Process, Name: "backup", State: "RUNNING", Job: true},
		{Text: "run2", Kind: history.Process, Name: "backup", State: "EXITED", Alarm: "exited", Job: true},
		{Text: "success", Kind: history.Process, Name: "backup", State: "EXITED", Job: true},
		{Text: "twice", Kind: history.Problem, Name: "db", Alarm: "conflict"},
		{Text: "silent", Kind: history.Problem, Alarm: "problem", Repeats: "node_lost"},
		{Text: "disk", Kind: history.Problem, Alarm: "problem"},
	}
	for _, tt := range []struct{ when, names, want string }{
		{when: "job_failed conflict", want: "run1 run2 twice"},
		{when: "job_failed recovered", want: "run1 run2 success"},
		{when: "problem", want: "down twice silent disk"},
		{when: "problem", names: "web", want: "down silent disk"},
		{when: "problem exited node_lost", want: "crash run1 run2 twice disk"},
	} {
		t.Run(tt.when+" "+tt.names, func(t *testing.T) {
			w := &recordFilter{
				when:         strings.Fields(tt.when),
				names:        strings.Fields(tt.names),
				activeAlarms: map[string]string{},
			}
			var selected []string
			for _, r := range records {
				if w.wants(&r) {
					selected = append(selected, r.Text)
				}
			}
			if got := strings.Join(selected, " "); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}
