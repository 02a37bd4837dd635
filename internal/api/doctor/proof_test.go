package doctor

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/process"
)

func TestProofs(t *testing.T) {
	type run struct {
		seconds time.Duration
		end     process.Info
	}
	crash, stop := process.Info{State: process.Exited}, process.Info{State: process.Stopping}
	success := process.Info{State: process.Exited, Expected: true}
	hang := process.Info{State: process.Running, IsUnready: true}
	hang.Unhealthy.Reason = "timeout"
	for name, tt := range map[string]struct {
		schedule string
		runs     []run
		want     bool
	}{
		"early crash":           {runs: []run{{5, crash}}},
		"late crashes":          {runs: []run{{600, crash}, {2, crash}, {2, crash}}, want: true},
		"regular crashes":       {runs: []run{{90, crash}, {100, crash}}},
		"crash after a restart": {runs: []run{{600, stop}, {2, crash}}, want: true},
		"early hang":            {runs: []run{{40, hang}}},
		"late hang":             {runs: []run{{600, hang}}, want: true},
		"slow failure of a job": {schedule: "@daily", runs: []run{{600, crash}}},
		"success of a job":      {schedule: "@daily", runs: []run{{1, success}, {1, crash}}, want: true},
	} {
		log, spec, now := ProofLog{}, &process.Spec{}, time.Now()
		spec.Schedule = tt.schedule
		for _, r := range tt.runs {
			r.end.Group, r.end.Name, r.end.Version, r.end.Start = "shop", "api_0", 2, now
			now = now.Add(r.seconds * time.Second)
			log.Record(&r.end, process.Running, spec, now)
		}
		got := []Symptom{{Process: "shop:api_0", Version: 2}, {Process: "shop:api_0", Version: 3}}
		log.Annotate(got)
		if got[0].HasWorked != tt.want || got[1].HasWorked {
			t.Errorf("%s: got %+v, want %v for version 2 only", name, got, tt.want)
		}
	}
}

func TestSecretStaysProvenAcrossDeploys(t *testing.T) {
	log, start := ProofLog{}, time.Now()
	now := start.Add(20 * time.Minute)
	good := process.Info{Group: "shop", Name: "api_0", Version: 2, Start: start, State: process.Stopping}
	log.Record(&good, process.Running, &process.Spec{Program: "api"}, now)
	secrets := []SecretChange{{Name: "NEW", Time: start.Add(time.Second)}, {Name: "OLD", Time: start.Add(-time.Second)}}
	for _, version := range []int{3, 2} {
		for name, program := range map[string]string{"api_0": "api", "api_1": "api", "mail_0": "mail"} {
			failed := process.Info{Group: "shop", Name: name, Version: version, Start: now, State: process.Backoff}
			log.Record(&failed, process.Starting, &process.Spec{Program: program}, now)
			got := []Symptom{{Process: "shop:" + name, Version: version, Secrets: secrets}}
			log.Annotate(got)
			if s := got[0]; s.HasWorked || s.Secrets[0].IsUnlikely || s.Secrets[1].IsUnlikely != (program == "api") {
				t.Errorf("got %+v, want a proof only for the secret OLD and the program api", s)
			}
		}
	}
}

func TestReplicaOfSetProvesSecret(t *testing.T) {
	log, start := ProofLog{}, time.Now()
	now, spec := start.Add(20*time.Minute), &process.Spec{Program: "api", Replica: &process.Replica{}}
	log.Record(&process.Info{Group: "shop", Name: "api_0", Start: start, State: process.Stopping}, process.Running, spec, now)
	log.Record(&process.Info{Group: "shop", Name: "api_0", Start: now, State: process.Backoff}, process.Starting, spec, now)
	got := []Symptom{{Process: "shop:api_0", Secrets: []SecretChange{{Name: "DB", Time: start.Add(-time.Second)}}}}
	log.Annotate(got)
	if !got[0].Secrets[0].IsUnlikely {
		t.Error("the secret is a suspect, although the replica has run with it for 20 minutes")
	}
}

func TestRunningReplicaProvesSecret(t *testing.T) {
	for name, tt := range map[string]struct {
		// The good replica starts, and the other one fails, so long after the change of the secret.
		start, failure time.Duration
		isBlamed       bool
	}{
		"long run":  {start: time.Second, failure: 20 * time.Minute},
		"short run": {start: time.Second, failure: 30 * time.Second, isBlamed: true},
		"old value": {start: -time.Second, failure: 20 * time.Minute, isBlamed: true},
	} {
		s := newStage(t)
		s.set("shop", settings.Secret, "DB")
		s.program.Replicas[0].Info.Start = float64(s.Now.Add(tt.start).Unix())
		s.pass(tt.failure)
		s.enter(1, "n2", process.Backoff)
		if p := s.list(1)[0]; (p.Command == "supervisorctl secret set shop DB") != tt.isBlamed {
			t.Errorf("%s: got %+v, want the secret blamed: %v", name, p, tt.isBlamed)
		}
	}
}

func TestSiblingOfWithheldReplicaProvesSecret(t *testing.T) {
	for siblingStart, isBlamed := range map[time.Duration]bool{-time.Second: true, time.Second: false} {
		s := newStage(t)
		s.set("shop", settings.Secret, "DB")
		s.program.Replicas[0].Info.Start = float64(s.Now.Add(siblingStart).Unix())
		s.pass(5 * time.Second)
		withheld := s.program.Replicas[1].Info
		withheld.Gate.IsWithheld, withheld.Unhealthy = true, "its page gives status 500"
		info := toProcessInfo(withheld)
		info.Version, info.Start = 2, s.Now
		s.logs["n2"].RecordHealth(info, s.View.Settings, s.Now)
		if p := s.list(1)[0]; (p.Command == "supervisorctl secret set shop DB") != isBlamed {
			t.Errorf("got %+v, want the secret blamed: %v", p, isBlamed)
		}
	}
}

func TestWaitAtGateProvesNothing(t *testing.T) {
	for _, isAdmitted := range []bool{false, true} {
		s, proofs, spec := newStage(t), ProofLog{}, &process.Spec{Program: "api"}
		s.set("shop", settings.Secret, "DB")
		i := process.Info{Group: "shop", Name: "api_0", Version: 2, Start: s.Now.Add(time.Second), State: process.Running}
		i.Gate.IsWithheld, i.Unhealthy.Reason = true, "its page gives status 500"
		s.pass(2 * provingRun)
		proofs.Record(&i, process.Starting, spec, s.Now)
		proofs.Record(&i, process.Running, spec, s.Now)
		s.logs["n1"].RecordHealth(&i, s.View.Settings, s.Now)
		got := s.logs["n1"].List(s.Now)

		i.Gate, i.Unhealthy = process.Gate{}, process.Unhealthy{}
		if isAdmitted {
			proofs.Record(&i, process.Running, spec, s.Now)
		}
		i.State = process.Stopping
		proofs.Record(&i, process.Running, spec, s.Now.Add(2*provingRun))
		proofs.Annotate(got)
		if got[0].HasWorked != isAdmitted || got[0].Secrets[0].IsUnlikely != isAdmitted {
			t.Errorf("got %+v, want a proof: %v", got[0], isAdmitted)
		}
	}
}

func TestDeployDuringOutageBlamesNoProvenSecret(t *testing.T) {
	s := newStage(t)
	s.set("shop", settings.Secret, "DB")
	f := RequestFailures{GoodStart: s.Now.Add(time.Second), Since: s.Now.Add(20 * time.Minute), Requests: 90, Failed: 90}
	s.pass(21 * time.Minute)
	s.Rollouts[0].Clock = s.Now.UnixMicro()
	s.program.Replicas[0].Info.Start = float64(s.Now.Unix())
	if p := FailingRequests(s.program, f, s.Facts); p.Command != "supervisorctl logs shop:api" {
		t.Errorf("got %+v, want the logs", p)
	}
}

func TestRollbackThatHasHelpedBlamesNoSecret(t *testing.T) {
	for hasHelped, want := range map[bool]string{true: "doctor", false: "secret set shop DB"} {
		s := newStage(t)
		s.set("shop", settings.Secret, "DB")
		f := RequestFailures{Since: s.Now.Add(time.Minute), Requests: 66, Failed: 37, HasEndedWithVersion: hasHelped}
		s.pass(2 * time.Minute)
		s.Rollouts[0].Clock, s.Rollouts[0].IsRollback = s.Now.UnixMicro(), true
		s.program.Replicas[0].Info.Start = float64(s.Now.Unix())
		if p := FailingRequests(s.program, f, s.Facts); p.Command != "supervisorctl "+want {
			t.Errorf("got %+v, want %q", p, want)
		}
	}
}

func TestProvenVersionLeadsToLogs(t *testing.T) {
	s := newStage(t)
	s.enter(1, "n2", process.Backoff)
	for _, hasProof := range []bool{true, false} { // The problem keeps a proof that its symptoms have lost.
		s.logs["n2"][s.program.Replicas[1].Name][SymptomCrash].HasWorked = hasProof
		if p := s.list(1)[0]; p.Command != "supervisorctl logs shop:api" || p.Change == nil {
			t.Errorf("got %+v, want the logs and the last change", p)
		}
	}
}

func TestRecoveryFromFlappingLeadsToLogs(t *testing.T) {
	for name, tt := range map[string]struct {
		failedRun, currentRun time.Duration
		want                  string
	}{
		"short run":       {currentRun: 30 * time.Second, want: "rollback shop"},
		"long run":        {currentRun: 70 * time.Second, want: "logs shop:api"},
		"regular crashes": {failedRun: 50 * time.Second, currentRun: 70 * time.Second, want: "rollback shop"},
	} {
		s := newStage(t)
		s.enter(1, "n2", process.Exited)
		s.Symptoms = s.logs["n2"].List(s.Now)
		s.Symptoms[0].Started = s.Now.Add(-tt.failedRun)
		s.enter(1, "n2", process.Running)
		s.pass(tt.currentRun)
		flapping := Problem{Severity: Error, Check: Flapping, Name: "shop:api_1"}
		if p := Fold([]Problem{flapping}, s.Facts)[0]; p.Command != "supervisorctl "+tt.want {
			t.Errorf("%s: got %+v, want %q", name, p, tt.want)
		}
	}
}

func TestFullDiskLeadsToNoRollback(t *testing.T) {
	for output, want := range map[string]string{"echo: No space left on device": "logs shop:api", "panic": "rollback shop"} {
		s := newStage(t)
		s.enter(1, "n2", process.Backoff)
		s.logs["n2"][s.program.Replicas[1].Name][SymptomCrash].Output = []string{output}
		if p := s.list(1)[0]; p.Command != "supervisorctl "+want {
			t.Errorf("got %+v, want %q", p, want)
		}
	}
}

func TestFailedRollbackIsNotAdvisedAgain(t *testing.T) {
	s := newStage(t)
	r := &s.Rollouts[0]
	r.From, r.To, r.Phase, r.IsRollback, r.StartedNodes = r.To, r.From, rollout.RolledBack, true, 1
	r.From.Since = time.UnixMicro(r.Clock).Unix()
	s.enter(1, "n2", process.Backoff)
	if p := s.list(2)[0]; p.Command != "supervisorctl logs shop:api" {
		t.Errorf("got %+v, want the logs", p)
	}
}

func TestSuspectOfRequests(t *testing.T) {
	for name, tt := range map[string]struct {
		good uint64
		// A replica starts so long after the change of a secret, and serves so long.
		start, serves time.Duration
		want          string
	}{
		"never worked":   {start: -time.Second, want: "rollback shop"},
		"lucky requests": {good: 6, start: -time.Second, want: "rollback shop"},
		"has worked":     {good: 50, start: -time.Second, want: "logs shop:api"},
		"wrong secret":   {good: 50, start: time.Second, want: "secret set shop DB"},
		"proven secret":  {good: 50, start: time.Second, serves: 5 * time.Minute, want: "logs shop:api"},
	} {
		s := newStage(t)
		s.set("shop", settings.Secret, "DB")
		s.program.Replicas[0].Info.Start = float64(s.Now.Add(tt.start).Unix())
		s.pass(tt.serves + 2*time.Second)
		f := RequestFailures{Since: s.Now, Requests: 90, Failed: 30, Good: tt.good}
		if tt.serves > 0 {
			f.GoodStart = timespec.FromUnix(s.program.Replicas[0].Info.Start)
		}
		if p := FailingRequests(s.program, f, s.Facts); p.Command != "supervisorctl "+tt.want || p.Change == nil {
			t.Errorf("%s: got %+v, want %q", name, p, tt.want)
		}
	}
}

func TestEarlierMaintenanceBlamesNoDeploy(t *testing.T) {
	for name, tt := range map[string]struct {
		pageBefore int
		// onset is the time from the start of the deploy to the first failed request.
		onset       time.Duration
		isMostly503 bool
		want        string
	}{
		"the deploy saw the window":    {pageBefore: 503, onset: time.Second, isMostly503: true, want: "logs shop:api"},
		"only visitors saw the window": {pageBefore: 302, onset: -time.Second, isMostly503: true, want: "logs shop:api"},
		"broken behind the window":     {pageBefore: 503, onset: time.Second, want: "rollback shop"},
		"503 since the deploy":         {pageBefore: 200, onset: time.Second, isMostly503: true, want: "rollback shop"},
	} {
		s := newStage(t)
		r := &s.Rollouts[0]
		r.ID.StartedAt, r.Clock = s.Now.UnixMilli(), s.Now.UnixMicro()
		r.PagesBefore = rollout.PagesBefore{{Program: s.program.Name, Response: rollout.PageResponse{Status: tt.pageBefore}}}
		f := RequestFailures{Since: s.Now.Add(tt.onset), Requests: 90, Failed: 90, IsMostly503: tt.isMostly503}
		s.pass(time.Minute)
		if p := FailingRequests(s.program, f, s.Facts); p.Command != "supervisorctl "+tt.want {
			t.Errorf("%s: got %+v, want %q", name, p, tt.want)
		}
	}
}

func TestFailureDoesNotDateFromALeak(t *testing.T) {
	s := newStage(t)
	s.Previous = []Problem{{Name: "shop:api", Check: Leak, Instance: incidentPrefix, Since: s.Now.Add(-time.Hour)}}
	s.enter(1, "n2", process.Backoff)
	if got := s.list(1)[0].Since; !got.Equal(s.Now) {
		t.Errorf("got %v, want %v", got, s.Now)
	}
}
