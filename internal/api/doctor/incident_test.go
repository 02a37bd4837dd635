package doctor

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/internal/state/history/usage"
)

// A stage plays incidents of shop:api, whose version 2 was deployed a minute ago.
type stage struct {
	Facts
	t       *testing.T
	program *cluster.ProgramView
	logs    map[string]SymptomLog
}

func newStage(t *testing.T) *stage {
	s := &stage{t: t, logs: map[string]SymptomLog{"n1": {}, "n2": {}}}
	s.View, s.Now = replicaView(), time.Unix(1e9, 0)
	s.program = s.View.Programs[0]
	s.program.Definition.Version = 2
	s.Rollouts = []rollout.Rollout{{
		Request: rollout.Request{Subject: rollout.NewSubject(rollout.App, "shop"), To: rollout.Version{Number: 2, Replaces: 1}},
		From:    rollout.Version{Number: 1},
		Phase:   rollout.Done,
		Clock:   s.Now.UnixMicro(),
	}}
	s.enter(0, "n1", process.Running)
	s.enter(1, "n2", process.Running)
	s.pass(time.Minute)
	return s
}

func (s *stage) pass(d time.Duration) { s.Now = s.Now.Add(d) }

// enter puts a replica into a state on a node, as an automatic restart does.
func (s *stage) enter(index int, node string, state process.State) {
	s.pass(time.Second)
	p, r := s.program, &s.program.Replicas[index]
	r.Identifier, r.Progress = node, cluster.ReplicaChanging
	r.Info = &cluster.ProcessInfo{Group: "shop", Name: r.Name.Process, State: state, How: "exit status 3", Restarts: 1}
	r.Info.Replica.Version = p.Definition.Version
	if state == process.Running {
		r.Progress = cluster.ReplicaReady
	}
	p.Running = len(slices.DeleteFunc(slices.Clone(p.Replicas), IsMissing))
	p.DegradedSince = timespec.Earlier(p.DegradedSince, s.Now)
	if p.Running == p.Desired {
		p.DegradedSince = time.Time{}
	}
	info := toProcessInfo(r.Info)
	info.Version, info.Start = p.Definition.Version, s.Now
	s.logs[node].RecordState(info, &process.Spec{Replica: &process.Replica{}}, s.View.Settings, s.Now)
}

func (s *stage) set(app string, kind settings.Kind, name string) {
	s.pass(time.Second)
	key := settings.Key{Application: app, Kind: kind, Name: name}
	s.View.Settings, _ = s.View.Settings.Merge([]settings.Record{{Key: key, Value: "2", Clock: s.Now.UnixMicro()}})
}

// list returns the folded problems, and fails unless there are as many as wanted.
func (s *stage) list(count int) []Problem {
	s.t.Helper()
	found := ReplicatedPrograms(s.View, s.Now)
	for _, r := range s.program.Replicas {
		found = append(found, Process(toProcessInfo(r.Info), s.Now)...)
	}
	s.Symptoms = nil
	for node, log := range s.logs {
		for _, symptom := range log.List(s.Now) {
			symptom.At = node
			s.Symptoms = append(s.Symptoms, symptom)
		}
	}
	s.Previous = Fold(found, s.Facts)
	if len(s.Previous) != count {
		s.t.Fatalf("got the problems %+v, want %d", s.Previous, count)
	}
	return s.Previous
}

func TestCrashLoopIsOneProblem(t *testing.T) {
	s := newStage(t)
	s.enter(0, "n1", process.Backoff)
	first := s.list(1)[0]
	if first.Name != "shop:api" || first.App != "shop" || first.Impact != "1 of 2 replicas serve" ||
		first.Evidence[0] != "shop:api_0 on n1: exit status 3" {
		t.Errorf("got %+v", first)
	}
	for _, node := range []string{"n1", "n2"} {
		for _, state := range []process.State{process.Starting, process.Running, process.Exited, process.Backoff, process.Fatal} {
			for index := range 2 {
				s.enter(index, node, state)
				if p := s.list(1)[0]; p.Key() != first.Key() || p.Since != first.Since || p.Command != first.Command {
					t.Errorf("in %s on %s: got %+v, want the same incident as %+v", state, node, p, first)
				}
			}
		}
	}
	s.enter(0, "n1", process.Backoff)
	s.enter(1, "n1", process.Backoff)
	if p := s.list(1)[0]; p.Severity != Error {
		t.Errorf("a retry after FATAL lowers the severity to %s", p.Severity)
	}
}

func TestRetryOfAStartRemainsAFailure(t *testing.T) {
	s := newStage(t)
	for _, state := range []process.State{process.Backoff, process.Starting, process.Backoff, process.Running} {
		s.enter(0, "n1", state)
		if p, want := s.list(1)[0], state != process.Running; p.IsFailure() != want {
			t.Errorf("in the state %s, IsFailure() = %v, want %v: %+v", state, p.IsFailure(), want, p)
		}
	}
}

func TestCrashLoopOutlastsAMove(t *testing.T) {
	s := newStage(t)
	crashOn := func(node string) {
		s.pass(40 * time.Second)
		s.enter(0, node, process.Exited)
		s.enter(0, node, process.Running)
	}
	crashOn("n1")
	began := s.Now
	crashOn("n1")
	crashOn("n1")
	s.enter(0, "n1", process.Stopping)
	s.logs["n1"].RecordRemoval(s.program.Replicas[0].Name, s.Now)
	s.enter(0, "n2", process.Running)
	for _, count := range []string{"3 failures", "4 failures", "5 failures"} {
		s.Previous = nil
		if p := s.list(1)[0]; p.Check != Flapping || p.Since.After(began) || !strings.Contains(p.Evidence[0], count) {
			t.Errorf("after %s: got %+v", count, p)
		}
		crashOn("n2")
	}
	s.pass(3 * time.Minute)
	s.list(0)
}

func TestRestartInPlaceEndsTheSeries(t *testing.T) {
	s := newStage(t)
	for _, state := range []process.State{process.Backoff, process.Running, process.Stopping, process.Starting, process.Running} {
		s.enter(0, "n1", state)
	}
	s.list(0)
}

func TestSecretIsBlamedOnlyIfFailuresBeginWithIt(t *testing.T) {
	for name, tt := range map[string]struct {
		// The first run that fails starts and ends so long after the change.
		start, end  time.Duration
		how, output string
		want        ChangeKind
	}{
		"fails with it":       {time.Second, 5 * time.Second, "exit status 3", "", ChangeSecret},
		"fails without it":    {-time.Second, 5 * time.Second, "exit status 3", "", ChangeDeploy},
		"killed without it":   {-time.Second, 5 * time.Second, "SIGKILL", "", ChangeSecret},
		"has worked with it":  {time.Second, 5 * time.Minute, "SIGKILL", "", ChangeDeploy},
		"named in the output": {time.Second, 5 * time.Minute, "exit status 3", "DB is wrong", ChangeSecret},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStage(t)
			s.set("shop", settings.Secret, "DB")
			run := &process.Info{Group: "shop", Name: "api_1", State: process.Exited, Version: 2, How: tt.how}
			run.Start = s.Now.Add(tt.start)
			s.pass(tt.end)
			s.logs["n2"].RecordState(run, &process.Spec{Replica: &process.Replica{}}, s.View.Settings, s.Now)
			s.enter(1, "n2", process.Backoff)
			s.enter(1, "n2", process.Backoff)
			s.logs["n2"][run.Namespec()][SymptomCrash].Output = []string{tt.output}
			p := s.list(1)[0]
			isBlamed := strings.Contains(p.Hint, "DB")
			if p.Change.Kind != tt.want || isBlamed != (tt.want == ChangeSecret) || !strings.Contains(p.Hint, "version 2") {
				t.Errorf("got %q with the hint %q, want %q, and no word of a good secret", p.Change.Kind, p.Hint, tt.want)
			}
		})
	}
}

func TestSecretIsBlamedOnlyIfProgramGetsIt(t *testing.T) {
	for _, isInSet := range []bool{true, false} {
		s := newStage(t)
		s.Rollouts = nil
		s.program.Definition.Version = 0
		s.program.Definition.IsInSet = isInSet
		s.set("shop", settings.Secret, "DB")
		for range 3 {
			s.enter(1, "n2", process.Backoff)
		}
		if hint := s.list(1)[0].Hint; strings.Contains(hint, "DB") != isInSet {
			t.Errorf("in a set: %v; the hint is %q", isInSet, hint)
		}
	}
}

func TestSecretBeforeBrokenSetIsNotBlamed(t *testing.T) {
	s := newStage(t)
	s.program.Definition.Version, s.program.Definition.IsInSet = 0, true
	s.set("shop", settings.Secret, "DB")
	s.pass(time.Second)
	s.Rollouts[0].Subject, s.Rollouts[0].Clock = rollout.NewSubject(rollout.Set, rollout.MainSet), s.Now.UnixMicro()
	s.enter(1, "n2", process.Backoff)
	s.enter(1, "n2", process.Fatal)
	s.program.Replicas[1].Info.Rollout = process.Rollout{Name: "set 2", Rollback: "apply --back"}
	if p := s.list(1)[0]; strings.Contains(p.Hint, "DB") || p.Command != "supervisorctl apply --back" {
		t.Errorf("got %q with the hint %q, want the advice to go back", p.Command, p.Hint)
	}
}

func TestCures(t *testing.T) {
	for name, cure := range map[string]func(*stage){
		"time":              func(s *stage) { s.pass(probation) },
		"another version":   func(s *stage) { s.program.Replicas[1].Info.Replica.Version = 1 },
		"stop":              func(s *stage) { s.program.Replicas[1].IsStopped = true },
		"restart elsewhere": func(s *stage) { s.program.Replicas[1].Info.Replica.Request = s.Now.UnixMicro() },
		"scale":             func(s *stage) { s.program.Replicas = s.program.Replicas[:1] },
		"undeploy":          func(s *stage) { s.View.Programs = nil },
	} {
		t.Run(name, func(t *testing.T) {
			s := newStage(t)
			s.enter(1, "n2", process.Backoff)
			s.enter(1, "n1", process.Running)
			s.list(1)
			cure(s)
			s.list(0)
		})
	}
}

func TestSuspects(t *testing.T) {
	const why, rollback = "why shop:api_1", "rollback shop"
	secret := func(s *stage) { s.set("shop", settings.Secret, "DB") }
	for name, tt := range map[string]struct {
		before, after func(*stage)
		kind          ChangeKind
		command       string
	}{
		"deploy":           {kind: ChangeDeploy, command: rollback},
		"first deploy":     {before: func(s *stage) { s.Rollouts[0].To.Replaces = 0 }, kind: ChangeDeploy, command: why},
		"rollback":         {before: func(s *stage) { s.Rollouts[0].IsRollback = true }, kind: ChangeDeploy, command: why},
		"old changes":      {before: func(s *stage) { secret(s); s.pass(2 * time.Hour) }, command: why},
		"secret":           {before: secret, kind: ChangeSecret, command: "secret set shop DB"},
		"corrected secret": {before: secret, after: secret, kind: ChangeSecret, command: "restart --rolling shop:api"},
		"later secret":     {after: secret, kind: ChangeDeploy, command: rollback},
		"another app":      {before: func(s *stage) { s.set("blog", settings.Secret, "DB") }, kind: ChangeDeploy, command: rollback},
		"secret after one crash": {
			before: func(s *stage) { s.enter(1, "n2", process.Exited); s.enter(1, "n2", process.Running); secret(s) },
			kind:   ChangeSecret, command: "secret set shop DB",
		},
		"scale": {
			before: func(s *stage) { s.set("shop", settings.Count, "api"); s.program.IsScaled = true },
			kind:   ChangeScale, command: "scale shop:api=1",
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStage(t)
			if tt.before != nil {
				tt.before(s)
			}
			s.enter(1, "n2", process.Backoff)
			s.enter(1, "n2", process.Fatal)
			if tt.after != nil {
				tt.after(s)
			}
			p := s.list(1)[0]
			var kind ChangeKind
			if p.Change != nil {
				kind = p.Change.Kind
			}
			if kind != tt.kind || p.Command != "supervisorctl "+tt.command {
				t.Errorf("got %q and %q, want %q and %q", kind, p.Command, tt.kind, tt.command)
			}
		})
	}
}

func TestRollbackAfterFailedDeployNamesVersion(t *testing.T) {
	s := newStage(t)
	r := &s.Rollouts[0]
	r.From, r.Phase = r.To, rollout.RolledBack
	r.From.Since = time.UnixMicro(r.Clock).Unix()
	r.To.Number++
	s.enter(1, "n2", process.Backoff)
	s.enter(1, "n2", process.Fatal)
	if got, want := s.list(2)[0].Command, "supervisorctl rollback shop 1"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestMigrationOfFailedDeployIsSuspect(t *testing.T) {
	s := newStage(t)
	r := &s.Rollouts[0]
	r.From, r.Phase = r.To, rollout.RolledBack
	r.From.Since = time.UnixMicro(r.Clock).Unix()
	r.To.Number++
	r.ID.StartedAt, r.Times.PrepareOnce = time.UnixMicro(r.Clock).UnixMilli(), 1
	s.enter(1, "n2", process.Backoff)
	s.enter(1, "n2", process.Fatal)
	p := s.list(2)[0]
	const want = "the failed deploy of version 3 of shop has run prepare_once"
	if p.Command != "supervisorctl logs shop" || p.Change == nil || p.Change.Summary != want {
		t.Errorf("got the command %q and the change %+v", p.Command, p.Change)
	}
}

func TestMissingAndHungReplicasBlameNoDeploy(t *testing.T) {
	s := newStage(t)
	s.enter(1, "n2", process.Starting)
	s.list(0)
	s.pass(DegradedDelay)
	if p := s.list(1)[0]; p.Check != Degraded || p.Severity != Error || p.Change != nil {
		t.Errorf("missing: got %+v", p)
	}
	s.enter(1, "n2", process.Running)
	s.program.Replicas[1].Info.Unhealthy = "timeout"
	info := toProcessInfo(s.program.Replicas[1].Info)
	info.Version = 2
	s.logs["n2"].RecordHealth(info, s.View.Settings, s.Now)
	if p := s.list(1)[0]; p.Check != Unhealthy || p.Change != nil || p.Command != "supervisorctl restart shop:api_1" {
		t.Errorf("hung: got %+v", p)
	}
}

func TestFailedAliveCheck(t *testing.T) {
	s := newStage(t)
	enter := func(state process.State) {
		info := &process.Info{Group: "db", Name: "db", State: state, Cause: process.Cause{Kind: caller.ReasonNotAlive}}
		s.logs["n1"].RecordState(info, &process.Spec{}, s.View.Settings, s.Now)
	}
	enter(process.Stopping)
	enter(process.Running)
	if p := s.list(1)[0]; p.Name != "db" || p.Check != Unhealthy || !p.Urgent {
		t.Errorf("got %+v", p)
	}
	s.pass(probation)
	s.list(0)
	enter(process.Stopping)
	enter(process.Stopped)
	s.pass(time.Hour)
	s.list(1)
	enter(process.Starting)
	s.list(0)
}

func TestFailedDeploy(t *testing.T) {
	s := newStage(t)
	s.set("shop", settings.Secret, "DB")
	r := &s.Rollouts[0]
	r.FromClock, r.Clock = r.Clock, s.Now.UnixMicro()
	r.Phase, s.program.IsRollingOut = rollout.Changing, true
	s.enter(0, "n1", process.Backoff)
	s.enter(0, "n1", process.Fatal)
	s.list(0)
	r.Phase, r.Reason = rollout.RollingBack, "api_0 is FATAL"
	if p := s.list(1)[0]; p.Check != Deploy || p.Severity != Warning || !strings.Contains(p.Problem, r.Reason) ||
		!strings.Contains(strings.Join(p.Evidence, ""), "secret DB") {
		t.Errorf("got %+v", p)
	}
	s.program.Definition.Version = 1
	s.enter(0, "n1", process.Running)
	for _, r.Phase = range []rollout.Phase{rollout.RolledBack, rollout.Preparing} {
		s.list(1)
	}
	r.Phase = rollout.Done
	s.list(0)
	r.Phase, r.FromClock = rollout.RolledBack, r.Clock+1 // A user has cancelled the roll-out.
	s.list(0)
}

func TestFailedFirstDeploy(t *testing.T) {
	s := newStage(t)
	r := &s.Rollouts[0]
	output := []string{"Traceback", "  import redis", "ImportError: redis"}
	r.From.Number = 0
	r.Reason = "api_0 is BACKOFF\nlast output: ImportError: redis" + crash.Quote("shop:api_0", output) + "\ninstall it"
	r.Phase = rollout.RolledBack
	if p := s.list(1)[0]; !slices.Equal(p.Evidence, output) || !strings.HasSuffix(p.Hint, "install it") {
		t.Errorf("got the evidence %q and the hint %q, want %q and the advice", p.Evidence, p.Hint, output)
	}
}

func TestMemoryGrowth(t *testing.T) {
	for name, tt := range map[string]struct {
		mb     func(minute float64) float64
		isLeak bool
	}{
		"leak":               {mb: func(m float64) float64 { return 50 + 15*m }, isLeak: true},
		"leak with peaks":    {mb: func(m float64) float64 { return 15*m + 400*math.Mod(m, 3) }, isLeak: true},
		"garbage collection": {mb: func(m float64) float64 { return 100 + 400*math.Mod(m, 3) }},
		"warm-up":            {mb: func(m float64) float64 { return 2000 * (1 - math.Exp(-m/5)) }},
		"one step":           {mb: func(m float64) float64 { return 100 + 500*math.Floor(m/12) }},
		"little":             {mb: func(m float64) float64 { return 10 + m }},
		"small share":        {mb: func(m float64) float64 { return 8000 + 15*m }},
	} {
		var series usage.Series
		for minute := range 21 {
			series.Memory = append(series.Memory, tt.mb(float64(minute)))
		}
		h := usage.History{From: 1e9, Step: 60, Programs: map[string]usage.Series{"db": series}}
		s, isLeak := MemoryGrowth(&process.Info{Group: "db", Name: "db", Start: time.Unix(1e9, 0)}, h)
		if isLeak != tt.isLeak {
			t.Errorf("%s: got %v, want %v", name, isLeak, tt.isLeak)
		} else if isLeak {
			want(t, Fold(nil, Facts{View: &cluster.View{}, Symptoms: []Symptom{s}, Now: s.Last}),
				"warning leak db: it may leak memory: "+s.Text)
		}
	}
}

func TestExcerptKeepsTheException(t *testing.T) {
	got := Excerpt([]string{"Traceback", "\x1b[31mKeyError: 'DB'", "1", "2", "3", "", "4", "5", "Worker failed to boot"})
	if want := []string{"KeyError: 'DB'", "3", "4", "5", "Worker failed to boot"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestExcerptKeepsTheFirstLineOfShortOutput(t *testing.T) {
	const cause = "flag provided but not defined: -prot"
	for usageLines, want := range map[int]string{3: cause, 20: cause, longOutputLines: "usage"} {
		got := Excerpt(append([]string{"", cause}, slices.Repeat([]string{"usage"}, usageLines)...))
		if got[0] != want || len(got) > excerptLines {
			t.Errorf("with %d lines of usage: got %q, want an excerpt that begins with %q", usageLines, got, want)
		}
	}
}

func TestMovingReplicaKeepsSeverityAndOutput(t *testing.T) {
	s := newStage(t)
	s.enter(0, "n1", process.Backoff)
	s.enter(0, "n1", process.Fatal)
	crash := s.logs["n1"][s.program.Replicas[0].Name][SymptomCrash]
	crash.HasReport, crash.Output = true, []string{"login refused"}
	s.list(1)
	for _, state := range []process.State{process.Starting, process.Backoff} {
		s.enter(0, "n2", state)
		if p := s.list(1)[0]; p.Severity != Error || !p.HasFailures || !slices.Contains(p.Evidence, "login refused") {
			t.Errorf("%s: got %+v, want an error that quotes the output", state, p)
		}
	}
}

func TestLostLeasesAreNoCrashes(t *testing.T) {
	s := newStage(t)
	replica := s.program.Replicas[0].Info
	stop := toProcessInfo(replica)
	stop.State, stop.Version = process.Stopping, 2
	stop.Cause = process.Cause{Kind: caller.ReasonNoLease, Why: "no lease"}
	s.logs["n1"].RecordState(stop, &process.Spec{Replica: &process.Replica{}}, s.View.Settings, s.Now)
	s.list(0)
	replica.FlappingUntil = float64(s.Now.Add(time.Minute).Unix())
	p := s.list(1)[0]
	if p.Hint != LostLeaseHint || p.Change != nil || !strings.Contains(p.Problem, "losing its lease") ||
		!strings.HasSuffix(p.Headline(), "no lease") {
		t.Errorf("got %+v, want a problem that blames the lease", p)
	}
}
