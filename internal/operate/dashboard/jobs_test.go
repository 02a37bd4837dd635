package dashboard

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
	"github.com/supvisors/supvisors/internal/testutil/handlertest"
	"github.com/supvisors/supvisors/internal/testutil/slowtest"
	"github.com/supvisors/supvisors/rpc"
)

const shared = `[group:app]
programs=one,bad
[program:one]
command=PLAY idle
autostart=false
startsecs=0
[program:bad]
command=PLAY fail 3 "NICK has no database"
autostart=false
startretries=0
startsecs=5
`

// Each action calls its RPC methods on the right nodes and in the right order.
func TestActions(t *testing.T) {
	nodes := newNodes(t, shared)
	one := process.ParseNamespec("app:one")
	for _, d := range nodes { // n1 first
		if err := d.sup.StartProcess(t.Context(), intent.Command{}, one, true); err != nil {
			t.Fatal(err)
		}
		nodes[0].until("app:one is up", func(s *Snapshot) bool {
			p := s.Applications[0].Processes[1]
			return slices.Contains(p.On, d.current().Self.Identifier)
		})
	}
	for i, d := range nodes {
		d.notes, d.nick = &nodes[0].calls, fmt.Sprintf("n%d", i+1) // record the calls of both nodes in one list
		d.fake.Store(true)
		d.showTimeout = time.Millisecond // the fake calls never change the View
	}
	n2 := nodes[1].current().Self.Identifier
	for request, want := range map[string]string{
		`"start","target":"app:one"`:                                      "n1 supvisors.start_process [CONFIG app:one  true]",
		`"start","target":"app:one","strategy":"LESS_LOADED","args":"-x"`: "n1 supvisors.start_process [LESS_LOADED app:one -x true]",
		`"start","target":"app:one","node":"n2"`:                          "n2 supervisor.startProcess [app:one true]",
		`"start","target":"app:one","node":"` + n2 + `"`:                  "n2 supervisor.startProcess [app:one true]",
		`"start","target":"app:one","node":"n1"`:                          "n1 supervisor.startProcess [app:one true]",
		`"start","target":"app:one","node":"n2","args":"-x y"`:            "n2 supvisors.start_args [app:one -x y true]",
		`"stop","target":"app:one"`:                                       "n1 supvisors.stop_process [app:one true]",
		`"stop","target":"app:one","node":"n2"`:                           "n2 supervisor.stopProcess [app:one]",
		`"restart","target":"app:one","args":"-x"`:                        "n1 supvisors.restart_process [CONFIG app:one -x true]",
		`"restart","target":"app:one","node":"n2"`:                        "n2 supervisor.stopProcess [app:one]; n2 supervisor.startProcess [app:one]",
		`"restart","target":"app:one","node":"n2","args":"-x"`:            "n2 supervisor.stopProcess [app:one]; n2 supvisors.start_args [app:one -x true]",
		`"signal","target":"app:one","signal":"HUP"`:                      "n1 supervisor.signalProcess [app:one HUP]; n2 supervisor.signalProcess [app:one HUP]",
		`"signal","target":"app:one","signal":"HUP","node":"n2"`:          "n2 supervisor.signalProcess [app:one HUP]",
		`"signal","target":"app:bad","signal":"HUP"`:                      "n1 supervisor.signalProcess [app:bad HUP]", // whose answer says that it is not up
		`"clear","target":"app:bad"`:                                      "n1 supervisor.clearProcessLogs [app:bad]; n2 supervisor.clearProcessLogs [app:bad]",
		`"clear","target":"zz"`:                                           "n1 supervisor.clearProcessLogs [zz]",
		`"start_application","target":"app"`:                              "n1 supvisors.start_process [CONFIG app:bad  true]", // what is missing
		`"start_application","target":"zz"`:                               "n1 supvisors.start_application [CONFIG zz true]",
		`"stop_application","target":"app"`:                               "n1 supvisors.stop_application [app true]",
		`"restart_application","target":"zz"`:                             "n1 supervisor.stopProcessGroup [zz]; n1 supervisor.startProcessGroup [zz]",
		`"run","target":"app:one"`:                                        "n1 supvisors.start_process [CONFIG app:one  true]",
		`"pause","target":"app:one"`:                                      "n1 supvisors.stop_process [app:one true]",
		`"resume","target":"app:one"`:                                     "n1 ops.resumeJob [app:one true]",
		`"resume","target":"app:one","node":"n2"`:                         "n2 ops.resumeJob [app:one false]",
		`"start_group","target":"app"`:                                    "n1 supervisor.startProcessGroup [app]",
		`"stop_group","target":"app","node":"n2"`:                         "n2 supervisor.stopProcessGroup [app]",
		`"restart_group","target":"app","node":"n2"`:                      "n2 supervisor.stopProcessGroup [app]; n2 supervisor.startProcess [app:one]",
		`"start_all","node":"n2"`:                                         "n2 supervisor.startAllProcesses []",
		`"stop_all"`:                                                      "n1 supervisor.stopAllProcesses []",
		`"restart_node","node":"n2"`:                                      "n2 supervisor.restart []",
		`"shutdown_node","node":"n2"`:                                     "n2 supervisor.shutdown []",
		`"drain","node":"n2"`:                                             "n1 ops.drain [" + n2 + " true]",
		`"undrain","node":"n2"`:                                           "n1 ops.undrain [" + n2 + "]",
		`"update","node":"n2"`:                                            "n2 supervisor.reloadConfig []; n2 ops.updateGroup [removed]; n2 ops.updateGroup [changed]; n2 ops.updateGroup [added]",
		`"enable","target":"one"`:                                         "n1 supvisors.enable [one true]; n2 supvisors.enable [one true]",
		`"disable","target":"one","node":"n2"`:                            "n2 supvisors.disable [one true]",
		`"conciliate","strategy":"SENICIDE"`:                              "n1 supvisors.conciliate [SENICIDE]",
		`"conciliate","strategy":"SENICIDE","target":"app:one"`:           "n1 supervisor.stopProcess [app:one true]", // the older one
		`"conciliate","strategy":"INFANTICIDE","target":"app:one"`:        "n2 supervisor.stopProcess [app:one true]",
		`"conciliate","strategy":"STOP","target":"app:one"`:               "n1 supvisors.stop_process [app:one true]",
		`"conciliate","strategy":"RESTART","target":"app:one"`:            "n1 supvisors.restart_process [CONFIG app:one  true]",
		`"keep","target":"app:one","node":"n1"`:                           "n2 supervisor.stopProcess [app:one true]",
		`"stop_copy","target":"app:one","node":"n2"`:                      "n2 supervisor.stopProcess [app:one]",
		`"restart_sequence"`:                                              "n1 supvisors.restart_sequence [true]",
		`"restart_cluster"`:                                               "n1 supvisors.restart []",
		`"shutdown_cluster"`:                                              "n1 supvisors.shutdown []",
		`"end_sync"`:                                                      "n1 supvisors.end_sync []",
		`"end_sync","node":"n2"`:                                          "n1 supvisors.end_sync [" + n2 + "]",
	} {
		job := nodes[0].done(`{"action":` + request + `}`)
		isQuery := func(call string) bool { return strings.Contains(call, "ops.unsaved") }
		if calls := strings.Join(slices.DeleteFunc(nodes[0].calls.TakeCalls(), isQuery), "; "); calls != want {
			t.Errorf("%s: %s, %s\nwanted %s", request, calls, job.Text, want)
		}
	}
	for request, want := range map[string]string{
		`"conciliate","strategy":"RUNNING_FAILURE","target":"app:one"`: "the strategy RUNNING_FAILURE can only be applied to all conflicts at once",
		`"conciliate","strategy":"SENICIDE","target":"app:bad"`:        "app:bad is not in conflict",
	} {
		if job := nodes[0].done(`{"action":` + request + `}`); job.State != "failed" || job.Text != want ||
			len(nodes[0].calls.TakeCalls()) > 0 {
			t.Errorf("%s: %+v", request, job)
		}
	}
	for name := range actions {
		found := slices.ContainsFunc(nodes[0].jobs.list(), func(j Job) bool { return j.Action == name })
		if !found {
			t.Errorf("%s is not tested", name)
		}
	}
	for request, want := range map[string]string{
		`{"action":"dance"}`:                   `action "dance" is unknown`,
		`{}`:                                   `action "" is unknown`,
		`{"action":"start"}`:                   "start needs a target",
		`{"action":"keep","target":"app:one"}`: "keep needs a node",
		`{"action":"stop_copy","target":"app:one"}`:               "stop_copy needs a node",
		`{"action":"start","target":"app:one","node":"zz"}`:       "there is no node zz",
		`{"action":"start","target":"app:one","strategy":"WILD"}`: "WILD",
		`{"action":"conciliate"}`:                                 "conciliation",
		`{"action":"conciliate","strategy":"CONFIG"}`:             "CONFIG",
		`{"action":"start","target":"app:one","user":"root"}`:     "unknown field",
		`{"action":"start","target":7}`:                           "cannot be read",
		`{"action":"start","target":"app:one"}{}`:                 "unexpected data after",
		`[]`: "cannot be read",
		`{"action":"start","target":"` + strings.Repeat("x", maxBody) + `"}`: "too large",
	} {
		var refusal struct{ Message string }
		a := nodes[0].do("POST", "/ui/api/jobs", request)
		decode(t, []byte(a.Text), &refusal)
		if a.StatusCode != 400 || !strings.Contains(refusal.Message, want) {
			t.Errorf("%.80s: %d %s", request, a.StatusCode, a.Text)
		}
	}
	for _, kind := range []string{"application/x-www-form-urlencoded", "text/plain", "multipart/form-data", "",
		"application/json2"} {
		if a := handlertest.Do(t, "POST", nodes[0].site, "/ui/api/jobs", `{"action":"stop_all"}`, "Content-Type",
			kind); a.StatusCode != 415 {
			t.Errorf("%q: %d %s", kind, a.StatusCode, a.Text)
		}
	}
	nodes[0].calls.Err = rpc.NewFault(rpc.BadName, "x")
	for request, want := range map[string]string{
		`"stop","target":"app:one"`:                  "BAD_NAME: x",
		`"stop","target":"app:one","node":"n2"`:      "BAD_NAME: x", // as it comes from the other node
		`"signal","target":"app:one","signal":"HUP"`: "BAD_NAME: x",
		`"start_all"`: "BAD_NAME: x",
	} {
		if job := nodes[0].done(`{"action":` + request + `}`); job.State != "failed" || job.Text != want {
			t.Errorf("%s: %+v", request, job)
		}
	}
	if calls := nodes[0].calls.TakeCalls(); len(calls) != 5 {
		t.Errorf("refused requests have called %q", calls)
	}
}

// A failed start on another node is reported with the last log lines from that node.
func TestRemoteJobs(t *testing.T) {
	nodes := newNodes(t, shared)
	for _, request := range []string{`"start","target":"app:bad","node":"n2"`, `"start","target":"app:bad"`} {
		job := nodes[0].done(`{"action":` + request + `}`)
		if job.State != "failed" || !strings.Contains(job.Text, "exit status 3") ||
			!strings.HasSuffix(job.Text, "on n2") ||
			!strings.HasSuffix(job.Tail, "line 29\nn2 has no database") {
			t.Errorf("%s: %+v", request, job)
		}
		// The job ends at BACKOFF, and a process cannot be started again in that state.
		nodes[0].shows("app:bad", "FATAL")
	}
	job := nodes[0].done(`{"action":"start","target":"app:one","node":"n2"}`)
	if job.State != "done" {
		t.Errorf("%+v", job)
	}
	nodes[0].shows("app:one", "RUNNING")
	job = nodes[0].done(`{"action":"start","target":"app:one","node":"n2"}`)
	if job.State != "failed" || job.Text != "ALREADY_STARTED: app:one" || job.Tail != "" {
		t.Errorf("%+v", job)
	}
	if job = nodes[0].done(`{"action":"stop","target":"app:one"}`); job.State != "done" ||
		job.Text != "app:one is STOPPED" {
		t.Errorf("%+v", job)
	}
	job = nodes[0].done(`{"action":"start","target":"app:one","strategy":"LOCAL"}`)
	if job.State != "done" || job.Text != "app:one is RUNNING on n1" {
		t.Errorf("%+v", job)
	}
	nodes[1].end()
	if job = nodes[0].done(`{"action":"stop_all","node":"n2"}`); job.State != "failed" || job.Text == "" {
		t.Errorf("%+v", job)
	}
}

// A process that keeps crashing is flapping even if the cluster restarts its whole application.
func TestRepairsFlap(t *testing.T) {
	nodes := newNodes(t, "[program:frail]\ncommand=PLAY idle\nautostart=false\nautorestart=false\nstartsecs=0\n",
		`<application name="frail"><programs><program name="frail"><identifiers>n1</identifiers><start_sequence>1</start_sequence>
			<running_failure_strategy>RESTART_APPLICATION</running_failure_strategy></program></programs></application>`)
	if job := nodes[0].done(`{"action":"start","target":"frail"}`); job.State != "done" {
		t.Fatalf("%+v", job)
	}
	frail := process.ParseNamespec("frail")
	for n := range 3 {
		if err := nodes[0].sup.SignalProcess(t.Context(), frail, syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
		nodes[1].until("it is up again", func(s *Snapshot) bool {
			p := s.Applications[0].Processes[0]
			return p.State == "RUNNING" && p.At[0].Restarts == n+1
		})
	}
	if p := nodes[1].Snapshot().Applications[0].Processes[0]; p.displayState(now()) != "FLAPPING" {
		t.Errorf("%+v", p)
	}
}

// The result of a job matches the actual state of a standalone supervisor.
func TestAloneJobs(t *testing.T) {
	d := newAlone(t, `[program:bad]
command=PLAY fail 3 "no database"
autostart=false
autorestart=false
startretries=0
startsecs=600
[program:again]
command=PLAY fail 4 "not yet"
autostart=false
startretries=9
startsecs=600
[program:none]
command=DIR/missing
autostart=false
[program:long]
command=PLAY slow 200
stdout_logfile=NONE
autostart=false
startsecs=600
[program:idle]
command=PLAY idle
startsecs=0
`)
	d.shows("idle", "RUNNING")
	for name, want := range map[string][2]string{
		"bad":   {"bad did not start: Exited too quickly; exit status 3 after ", "line 29\nno database"},
		"again": {"again did not start: Exited too quickly; exit status 4 after ", "line 29\nnot yet"},
		"none":  {"NO_FILE: ", ""},
		"idle":  {"ALREADY_STARTED: idle", ""},
		"zz":    {"BAD_NAME: zz", ""},
	} {
		job := d.done(`{"action":"start","target":"` + name + `"}`)
		if job.State != "failed" || !strings.HasPrefix(job.Text, want[0]) || !strings.HasSuffix(job.Tail, want[1]) ||
			want[1] == "" && job.Tail != "" {
			t.Errorf("%s: %+v", name, job)
		}
		if n := strings.Count(job.Tail, "\n"); n >= tailLines {
			t.Errorf("%s: %d lines", name, n)
		}
	}
	d.done(`{"action":"stop","target":"again"}`)
	starting := d.ask(`{"action":"start","target":"long"}`) // returns before the start completes
	d.shows("long", "STARTING")
	if job := d.done(`{"action":"stop","target":"long"}`); job.State != "done" || job.Text != "long is STOPPED" {
		t.Errorf("%+v", job)
	}
	if job := d.wait(starting); job.State != "failed" || job.Text != "long did not start: a user has stopped it" ||
		job.Tail != "" {
		t.Errorf("%+v", job)
	}
	if job := d.done(`{"action":"restart","target":"idle"}`); job.State != "done" ||
		!strings.HasPrefix(job.Text, "idle is RUNNING") {
		t.Errorf("%+v", job)
	}
	if job := d.done(`{"action":"signal","target":"idle","signal":"NOISE"}`); job.State != "failed" ||
		!strings.HasPrefix(job.Text, "BAD_SIGNAL") {
		t.Errorf("%+v", job)
	}
	if job := d.done(`{"action":"start_group","target":"bad"}`); job.State != "failed" ||
		!strings.Contains(job.Text, "bad did not start: Exited too quickly; exit status 3") {
		t.Errorf("%+v", job)
	}
	for _, name := range []string{"conciliate", "enable", "restart_cluster", "end_sync", "keep"} {
		a := d.do("POST", "/ui/api/jobs", `{"action":"`+name+`","target":"x","node":"tester"}`)
		if a.StatusCode != 400 || !strings.Contains(a.Text, name+" needs a cluster") {
			t.Errorf("%d %s", a.StatusCode, a.Text)
		}
	}
	var jobs struct{ Jobs []Job }
	if d.get("/ui/api/jobs", &jobs); len(jobs.Jobs) < 10 || jobs.Jobs[0].ID != 1 {
		t.Errorf("%+v", jobs)
	}
	d.until("the snapshot has all jobs and the event of the last failure", func(s *Snapshot) bool {
		return len(s.Jobs) == len(jobs.Jobs) && slices.ContainsFunc(s.Moments, func(m Moment) bool {
			return m.Kind == "job" && m.Level == "bad" && strings.HasPrefix(m.Text, "start group bad: ")
		})
	})
}

// An update adds, changes and removes groups.
func TestUpdateJob(t *testing.T) {
	d := newAlone(t, "[program:a]\ncommand=PLAY idle\nstartsecs=0\n[program:b]\ncommand=PLAY idle\nstartsecs=0\n")
	d.shows("b", "RUNNING")
	d.sup.Configure("[program:b]\ncommand=PLAY idle\nstartsecs=0\npriority=7\n[program:c]\ncommand=PLAY idle\nstartsecs=0\n")
	if job := d.done(`{"action":"update"}`); job.State != "done" {
		t.Errorf("%+v", job)
	}
	d.shows("c", "RUNNING")
	d.until("a is gone", func(s *Snapshot) bool { return len(s.Applications) == 2 && s.Applications[0].Name == "b" })
	d.sup.Configure("[program:b]\n")
	if job := d.done(`{"action":"update"}`); job.State != "failed" || !strings.HasPrefix(job.Text, "CANT_REREAD") {
		t.Errorf("%+v", job)
	}
}

// The numbers of running and of retained jobs are limited, and a running job is never discarded.
func TestJobBounds(t *testing.T) {
	slowtest.SkipIfShort(t)
	l := newLab(t, "")
	if _, err := l.jobs.start(by(t, "u"), JobRequest{}, nil); err == nil {
		t.Error("a job was taken before there was anybody to do it")
	}
	ctx, stop := context.WithCancel(t.Context())
	l.jobs.open(ctx)
	release := make(chan struct{})
	blocked := func(ctx context.Context) (string, error) {
		select {
		case <-release:
		case <-ctx.Done():
			return "", ctx.Err()
		}
		return "done", nil
	}
	for range maxRunning {
		if _, err := l.jobs.start(by(t, "u"), JobRequest{Action: "stop"}, blocked); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := l.jobs.start(by(t, "u"), JobRequest{Action: "stop"}, blocked); err == nil ||
		!strings.Contains(err.Error(), "10000 jobs") {
		t.Error(err)
	}
	release <- struct{}{}
	supervisortest.Until(t, "one is done", func() bool {
		return slices.ContainsFunc(l.jobs.list(), func(j Job) bool { return j.State == "done" })
	})
	for i := range 2 * maxEnded {
		job, err := l.jobs.start(by(t, "u"), JobRequest{Action: "stop"},
			func(context.Context) (string, error) { return "", errors.New("it is so") })
		if err != nil {
			t.Fatal(i, err)
		}
		supervisortest.Until(t, "it has failed", func() bool {
			return slices.ContainsFunc(l.jobs.list(), func(j Job) bool {
				return j.ID == job.ID && j.State == "failed" && j.Text == "it is so" && j.Ended >= j.Began
			})
		})
	}
	list := l.jobs.list()
	running := 0
	for _, j := range list {
		if j.State == "running" {
			running++
		}
	}
	if len(list)-running != maxEnded || running != maxRunning-1 ||
		!slices.IsSortedFunc(list, func(a, b Job) int { return int(a.ID) - int(b.ID) }) {
		t.Errorf("%d are remembered, %d of them run", len(list), running)
	}
	stop()
	l.jobs.wait() // shutting down the daemon cancels the jobs
	if _, err := l.jobs.start(by(t, "u"), JobRequest{}, nil); err == nil {
		t.Error("a job was taken at the end")
	}
}

// A client receives the states of a job in order, and never a state older than its snapshot.
func TestJobEvents(t *testing.T) {
	l := newLab(t, "")
	ctx, stop := context.WithCancel(t.Context())
	defer func() {
		stop()
		l.jobs.wait()
	}()
	l.jobs.open(ctx)
	_, from, _ := l.look(t, "")
	for range 50 {
		if _, err := l.jobs.start(by(t, "u"), JobRequest{Action: "stop", Target: "x"},
			func(context.Context) (string, error) { return "fine", nil }); err != nil {
			t.Fatal(err)
		}
	}
	l.jobs.working.Wait()
	states := map[uint64]string{}
	var notes []Moment
	events, _, _ := l.stream.read(from)
	for _, m := range events {
		switch m.event {
		case "job":
			var j Job
			decode(t, m.data, &j)
			states[j.ID] += j.State + " "
		case "moment":
			var n Moment
			decode(t, m.data, &n)
			notes = append(notes, n)
		}
	}
	for id, s := range states {
		if s != "running done " {
			t.Errorf("job %d was %s", id, s)
		}
	}
	if len(states) != 50 || len(notes) != 100 || notes[0].Text != "u asked: stop x" || notes[0].Process != "x" {
		t.Errorf("%d jobs, %d moments", len(states), len(notes))
	}
}

// by is the context of a request of a user.
func by(t *testing.T, user string) context.Context {
	return caller.With(t.Context(), caller.Caller{User: user})
}

func TestNameOf(t *testing.T) {
	for user, want := range map[caller.Caller]string{
		{Address: "10.0.0.7"}:               "a user from 10.0.0.7",
		{User: "eve", Address: "::1"}:       "eve from ::1",
		{User: "eve", Address: caller.Unix}: "eve from this machine",
	} {
		if got := nameOf(user); got != want {
			t.Errorf("%q, wanted %q", got, want)
		}
	}
}

func TestDescriptionOmitsDefaultStrategy(t *testing.T) {
	l := newLab(t, "", "shop:web")
	for strategy, want := range map[string]string{
		"CONFIG": "start application shop",
		"LOCAL":  "start application shop with the strategy LOCAL",
	} {
		if got := l.describe(JobRequest{Action: "start_application", Target: "shop", Strategy: strategy}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
