package process

import (
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

var update = flag.Bool("update", false, "rewrite testdata")

// epoch is the start time of the tests. It has no monotonic clock reading, which the machine must not depend
// on.
var epoch = time.Date(2026, 11, 21, 4, 57, 0, 0, time.UTC)

// exit and death return the ChildExited events for an exit code and for a fatal signal.
func exit(code int) ChildExited            { return ChildExited{Status: syscall.WaitStatus(code << 8)} }
func death(sig syscall.Signal) ChildExited { return ChildExited{Status: syscall.WaitStatus(sig)} }
func dumped(sig syscall.Signal) ChildExited {
	return ChildExited{Status: syscall.WaitStatus(sig) | 0x80}
}

func testSpec() *Spec {
	return &Spec{
		Program: "prog", Group: "g", Name: "p", StartSecs: 1, StartRetries: 3, ExitCodes: []int{0},
		Autorestart: RestartUnexpected, StopSignal: syscall.SIGTERM, StopWaitSecs: 10,
	}
}

// stage is a test harness that holds a Machine and a fake clock.
type stage struct {
	t   *testing.T
	m   *Machine
	now time.Time
}

func newStage(t *testing.T, change func(*Spec)) *stage {
	spec := testSpec()
	if change != nil {
		change(spec)
	}
	return &stage{t, NewMachine(spec), epoch}
}

// step applies an event and returns its effects as one line. If logs is true, the line includes quoted log
// messages.
func (s *stage) step(ev Event, logs bool) string {
	effects, err := s.m.Step(s.now, ev)
	var out []string
	for _, e := range effects {
		switch e := e.(type) {
		case Spawn:
			out = append(out, "spawn")
		case StartNeeds:
			out = append(out, "start needs")
		case CheckNeeds:
			out = append(out, "check needs")
		case RunHook:
			text := "run " + e.Hook.String()
			if e.Hook == PostStop {
				text += fmt.Sprintf(" (%d, %v)", e.Status, e.Expected)
			}
			out = append(out, text)
		case ClaimLease:
			out = append(out, "ask for the lease")
		case ClaimAddresses:
			out = append(out, "claim")
		case ReleaseAddresses:
			out = append(out, "release")
		case KillHook:
			out = append(out, "end "+e.Hook.String())
		case Kill:
			who := "kill "
			if e.Group {
				who = "kill group "
			}
			out = append(out, who+SignalName(e.Signal))
		case SetTimer:
			if e.At.IsZero() {
				out = append(out, "timer off")
			} else {
				out = append(out, fmt.Sprint("timer ", e.At.Sub(s.now)))
			}
		case Crashed:
			out = append(out, "crash")
		case HealthChanged:
			out = append(out, fmt.Sprintf("unhealthy %q", e.Info.Unhealthy.Reason))
		case Changed:
			out = append(out, "→"+e.Change.Info.State.String())
		case Log:
			if logs {
				out = append(out, fmt.Sprintf("%s %q", e.Level, e.Text))
			}
		}
	}
	if err != nil {
		out = append(out, "refused: "+err.Error())
	}
	if len(out) == 0 {
		return "-"
	}
	return strings.Join(out, ", ")
}

// play applies events, advancing the clock by any durations between them. It returns the effects of the last
// event.
func (s *stage) play(events ...any) (last string) {
	for _, ev := range events {
		switch ev := ev.(type) {
		case time.Duration:
			s.now = s.now.Add(ev)
		case Event:
			last = s.step(ev, true)
		}
	}
	return last
}

// roads lists the events that lead a new machine to each state. In BACKOFF, EXITED and STOPPING, the timer is
// still pending.
var roads = []struct {
	state State
	road  []any
}{
	{Stopped, nil},
	{Starting, []any{DoStart{}, ChildSpawned{12}}},
	{Running, []any{DoStart{}, ChildSpawned{12}, time.Second, TimerFired{}}},
	{Backoff, []any{DoStart{}, ChildNotSpawned{Reason: "no luck"}}},
	{Stopping, []any{DoStart{}, ChildSpawned{12}, time.Second, TimerFired{}, DoStop{}}},
	{Exited, []any{DoStart{}, ChildSpawned{12}, time.Second, TimerFired{}, time.Second, exit(0)}},
	{Fatal, []any{DoStart{}, ChildNotSpawned{Reason: "no luck"}, DoGiveUp{}}},
	{Unknown, []any{DoStart{}, ChildSpawned{12}, time.Second, TimerFired{}, DoStop{}, SignalRefused{"EPERM"}}},
}

// columns lists the events to try in each state. TimerFired is tried both on time and too early.
var columns = []struct {
	name   string
	events []any
}{
	{"DoStart", []any{DoStart{}}},
	{"DoAutoStart", []any{DoAutoStart{}}},
	{"DoStop", []any{DoStop{}}},
	{"DoGiveUp", []any{DoGiveUp{}}},
	{"DoFail", []any{DoFail{"NO_FILE: x"}}},
	{"DoSignal", []any{DoSignal{syscall.SIGHUP}}},
	{"ChildSpawned", []any{ChildSpawned{13}}},
	{"ChildNotSpawned", []any{ChildNotSpawned{Reason: "reason"}}},
	{"ChildExited", []any{exit(3)}},
	{"ChildExited later", []any{time.Minute, exit(0)}},
	{"SignalRefused", []any{SignalRefused{"EPERM"}}},
	{"NeedsChecked missing", []any{NeedsChecked{Missing: "db (FATAL)", Culprit: "db"}}},
	{"NeedsChecked", []any{NeedsChecked{}}},
	{"AddressesClaimed", []any{AddressesClaimed{}}},
	{"UsersStopped", []any{UsersStopped{}}},
	{"HookEnded pre_start", []any{HookEnded{PreStart, ""}}},
	{"HookEnded failed", []any{HookEnded{PreStart, "exit status 7"}}},
	{"HookEnded pre_stop", []any{HookEnded{PreStop, ""}}},
	{"HookEnded post_stop", []any{HookEnded{PostStop, ""}}},
	{"HookEnded stop_command", []any{HookEnded{StopCommand, "exit status 1"}}},
	{"ReadyChecked refused", []any{ReadyChecked{Err: "refused"}}},
	{"ReadyChecked", []any{ReadyChecked{}}},
	{"NotAlive", []any{NotAlive{AliveCheck, "no answer"}}},
	{"Alive", []any{Alive{AliveCheck}}},
	{"DoRestart", []any{DoRestart{Why: "a file has changed"}}},
	{"SetStatus", []any{SetStatus{"loading"}}},
	{"ExtendTime", []any{ExtendTime{time.Hour}}},
	{"TimerFired early", []any{time.Millisecond, TimerFired{}}},
	{"TimerFired", []any{time.Minute, TimerFired{}}},
	{"DoSchedule", []any{DoSchedule{}}},
	{"PlanSchedule", []any{PlanSchedule{}}},
	{"DoRun", []any{DoRun{}}},
	{"ClockSet", []any{ClockSet{time.Hour}}},
	{"SetDisabled", []any{SetDisabled{true}}},
	{"SetHeld", []any{SetHeld{true}}},
	{"SetExtraArgs", []any{SetExtraArgs{"-x"}}},
	{"SetSpec", []any{SetSpec{&Spec{Name: "p", StopWaitSecs: 1}}}},
}

// TestEveryCell plays every event in every state and compares with testdata/table.txt.
func TestEveryCell(t *testing.T) {
	covered := make(map[kind]bool)
	var got strings.Builder
	for _, r := range roads {
		fmt.Fprintf(&got, "%s\n", r.state)
		for _, c := range columns {
			s := newStage(t, nil)
			s.play(r.road...)
			if s.m.State() != r.state {
				t.Fatalf("the road to %s leads to %s", r.state, s.m.State())
			}
			fmt.Fprintf(&got, "  %-18s %s\n", c.name, s.play(c.events...))
			covered[c.events[len(c.events)-1].(Event).kind()] = true
		}
	}
	if len(roads) != len(stateNames) || len(covered) != int(kindCount) {
		t.Errorf("%d of %d states and %d of %d events are played", len(roads), len(stateNames), len(covered), kindCount)
	}
	golden(t, "testdata/table.txt", got.String())
}

// golden compares got with a golden file, or updates the file.
func golden(t *testing.T, file, got string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestTableIsFull(t *testing.T) {
	for state := range stateNames {
		for k, cell := range table[state] {
			if cell == nil {
				t.Errorf("%s × event %d is not decided", state, k)
			}
		}
	}
}

// TestStories checks complete process lifecycles. Each line has a delay, an event and the expected effects.
func TestStories(t *testing.T) {
	tests := []struct {
		name   string
		change func(*Spec)
		events []any
		state  State
		last   string
	}{
		{"startsecs 0 is RUNNING at once", func(s *Spec) { s.StartSecs = 0 }, []any{DoStart{}, ChildSpawned{12}},
			Running,
			`INFO "spawned: 'p' with pid 12", →RUNNING, INFO "success: p entered RUNNING state, process has stayed up for > than 0 seconds (startsecs)"`},
		{"the timer of startsecs counts from the start", nil,
			[]any{DoStart{}, 300 * time.Millisecond, ChildSpawned{12}}, Starting,
			`INFO "spawned: 'p' with pid 12", timer 700ms`},
		{"an exit on the dot of startsecs is a success", nil, []any{DoStart{}, ChildSpawned{12}, time.Second, exit(0)},
			Exited,
			`→RUNNING, INFO "success: p entered RUNNING state, process has stayed up for > than 1 seconds (startsecs)", →EXITED, INFO "exited: p (exit status 0; expected)", timer off`},
		{"an exit just before is not", nil, []any{DoStart{}, ChildSpawned{12}, time.Second - 1, exit(0)}, Backoff,
			`→BACKOFF, WARN "exited: p (exit status 0; not expected)", crash, timer 1s`},
		{"no retries", func(s *Spec) { s.StartRetries = 0 }, []any{DoStart{}, ChildSpawned{12}, exit(1)}, Fatal,
			`→BACKOFF, WARN "exited: p (exit status 1; not expected)", crash, →FATAL, INFO "gave up: p entered FATAL state, too many start retries too quickly", timer off`},
		{"the second wait is longer", nil,
			[]any{DoStart{}, ChildNotSpawned{Reason: "a"}, time.Second, TimerFired{}, ChildNotSpawned{Reason: "b"}},
			Backoff,
			`INFO "spawnerr: b", →BACKOFF, timer 2s`},
		{"a success forgets the failures", nil,
			[]any{
				DoStart{},
				ChildNotSpawned{Reason: "a"},
				time.Second,
				TimerFired{},
				ChildSpawned{12},
				time.Second,
				TimerFired{},
				time.Second,
				exit(0),
				DoStart{},
				ChildNotSpawned{Reason: "b"},
			}, Backoff,
			`INFO "spawnerr: b", →BACKOFF, timer 1s`},
		{"a stop forgets the failures", nil,
			[]any{DoStart{}, ChildNotSpawned{Reason: "a"}, DoStop{}, DoStart{}, ChildNotSpawned{Reason: "b"}}, Backoff,
			`INFO "spawnerr: b", →BACKOFF, timer 1s`},
		{"an unexpected exit restarts at once", nil,
			[]any{DoStart{}, ChildSpawned{12}, time.Second, TimerFired{}, time.Minute, exit(3)}, Starting,
			`→EXITED, WARN "exited: p (exit status 3; not expected)", crash, →STARTING, spawn`},
		{"death by signal is unexpected", func(s *Spec) { s.Autorestart = RestartNever },
			[]any{DoStart{}, ChildSpawned{12}, time.Second, TimerFired{}, dumped(syscall.SIGSEGV)}, Exited,
			`→EXITED, WARN "exited: p (terminated by SIGSEGV (core dumped); not expected)", crash`},
		{"a quick end without startsecs waits for its second", func(s *Spec) { s.StartSecs = 0 },
			[]any{DoStart{}, ChildSpawned{12}, 200 * time.Millisecond, exit(1)}, Exited,
			`→EXITED, WARN "exited: p (exit status 1; not expected)", crash, timer 800ms`},
		{"DoStart does not wait for it", func(s *Spec) { s.StartSecs = 0 },
			[]any{DoStart{}, ChildSpawned{12}, 200 * time.Millisecond, exit(1), DoStart{}}, Starting,
			`→STARTING, spawn, timer off`},
		{"DoStop cancels it", func(s *Spec) { s.StartSecs = 0 },
			[]any{DoStart{}, ChildSpawned{12}, 200 * time.Millisecond, exit(1), DoStop{}}, Exited,
			`timer off, refused: not running`},
		{"SetSpec may cancel it", func(s *Spec) { s.StartSecs = 0 },
			[]any{DoStart{}, ChildSpawned{12}, exit(1), SetSpec{&Spec{Name: "p"}}}, Exited, `timer off`},
		{"disabling stops the retries", nil, []any{
			DoStart{},
			ChildNotSpawned{Reason: "a"},
			SetDisabled{true},
			time.Hour,
			TimerFired{},
		}, Backoff, `-`},
		{"enabling resumes them", nil,
			[]any{
				DoStart{},
				ChildNotSpawned{Reason: "a"},
				SetDisabled{true},
				time.Hour,
				SetDisabled{false},
			}, Backoff, `timer -59m59s`},
		{"holding stops restarts", nil,
			[]any{
				SetHeld{false},
				DoStart{},
				ChildSpawned{12},
				time.Second,
				TimerFired{},
				SetHeld{true},
				exit(1),
			}, Exited,
			`→EXITED, WARN "exited: p (exit status 1; not expected)", crash`},
		{"no start while disabled", nil, []any{SetDisabled{true}, DoStart{}}, Stopped, `refused: disabled`},
		{"no start while held", nil, []any{SetHeld{true}, DoStart{}}, Stopped, `refused: starts are held back`},
		{"autostart only once", nil, []any{
			DoAutoStart{},
			ChildSpawned{12},
			DoStop{},
			exit(0),
			DoAutoStart{},
		}, Stopped, `-`},
		{"stopasgroup", func(s *Spec) { s.StopAsGroup = true }, []any{DoStart{}, ChildSpawned{12}, DoStop{}}, Stopping,
			`DEBUG "killing p (pid 12) process group with signal SIGTERM", →STOPPING, kill group SIGTERM, INFO "waiting for p to stop", timer 2s`},
		{"killasgroup", func(s *Spec) { s.KillAsGroup, s.StopWaitSecs = true, 1 },
			[]any{DoStart{}, ChildSpawned{12}, DoStop{}, time.Second, TimerFired{}}, Stopping,
			`WARN "killing 'p' (12) with SIGKILL", DEBUG "killing p (pid 12) process group with signal SIGKILL", kill group SIGKILL, timer 1s`},
		{"the wait is reported every two seconds", nil,
			[]any{
				DoStart{},
				ChildSpawned{12},
				DoStop{},
				2 * time.Second,
				TimerFired{},
			}, Stopping, `INFO "waiting for p to stop", timer 2s`},
		{"a stop with an expected code is no warning", nil, []any{DoStart{}, ChildSpawned{12}, DoStop{}, exit(0)},
			Stopped,
			`→STOPPED, INFO "stopped: p (exit status 0)", timer off`},
		{"a stop by signal is one", nil, []any{DoStart{}, ChildSpawned{12}, DoStop{}, death(syscall.SIGTERM)}, Stopped,
			`→STOPPED, WARN "stopped: p (terminated by SIGTERM)", timer off`},
		{"a stop before there is a child", nil, []any{DoStart{}, DoStop{}}, Stopped,
			`→STOPPED, INFO "start of p was cancelled"`},
		{"no signal before there is a child", nil, []any{DoStart{}, DoSignal{syscall.SIGHUP}}, Starting,
			`refused: not running`},
		{"no exit before there is a child", nil, []any{DoStart{}, exit(0)}, Starting,
			`ERROR+4 "stray event process.ChildExited{Status:0x0, Why:\"\", Ago:0, IsFenced:false} ` +
				`for 'p' in state STARTING"`},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			s := newStage(t, tt.change)
			last := s.play(tt.events...)
			if s.m.State() != tt.state || last != tt.last {
				t.Errorf("in %s\n got %s\nwant %s (in %s)", s.m.State(), last, tt.last, tt.state)
			}
		})
	}
}

// TestChanges checks the data for event listeners: the pid of an exited child, and the number of retries.
func TestChanges(t *testing.T) {
	s := newStage(t, func(s *Spec) { s.StartRetries = 1 })
	var got []string
	for _, ev := range []Event{
		DoStart{},
		ChildSpawned{7},
		exit(1),
		TimerFired{},
		ChildSpawned{8},
		TimerFired{},
		exit(2),
		ChildSpawned{9},
		TimerFired{},
		DoStop{},
		exit(0),
		DoStart{},
		ChildNotSpawned{Reason: "x"},
		TimerFired{},
		ChildNotSpawned{Reason: "y"},
	} {
		if _, timer := ev.(TimerFired); timer {
			s.now = s.now.Add(time.Second)
		}
		effects, _ := s.m.Step(s.now, ev)
		for _, e := range effects {
			if c, ok := e.(Changed); ok {
				c := c.Change
				got = append(got, fmt.Sprintf("%s→%s pid:%d tries:%d expected:%v now:%d", c.From, c.Info.State, c.PID,
					c.Tries, c.Info.Expected, c.Info.PID))
			}
		}
	}
	want := []string{
		"STOPPED→STARTING pid:0 tries:0 expected:false now:0",
		"STARTING→BACKOFF pid:0 tries:1 expected:false now:0",
		"BACKOFF→STARTING pid:0 tries:1 expected:false now:0",
		"STARTING→RUNNING pid:8 tries:0 expected:false now:8",
		"RUNNING→EXITED pid:8 tries:0 expected:false now:0",
		"EXITED→STARTING pid:0 tries:0 expected:false now:0",
		"STARTING→RUNNING pid:9 tries:0 expected:false now:9",
		"RUNNING→STOPPING pid:9 tries:0 expected:false now:9",
		"STOPPING→STOPPED pid:9 tries:0 expected:true now:0",
		"STOPPED→STARTING pid:0 tries:0 expected:false now:0",
		"STARTING→BACKOFF pid:0 tries:1 expected:false now:0",
		"BACKOFF→STARTING pid:0 tries:1 expected:false now:0",
		"STARTING→BACKOFF pid:0 tries:2 expected:false now:0",
		"BACKOFF→FATAL pid:0 tries:0 expected:false now:0",
	}
	if g, w := strings.Join(got, "\n"), strings.Join(want, "\n"); g != w {
		t.Errorf("got\n%s\nwant\n%s", g, w)
	}
}

func TestInfo(t *testing.T) {
	s := newStage(t, nil)
	s.play(SetExtraArgs{"-x"}, DoStart{}, ChildNotSpawned{Reason: "why"})
	want := Info{
		Group:        "g",
		Name:         "p",
		Program:      "prog",
		State:        Backoff,
		Start:        epoch,
		SpawnErr:     "why",
		SpawnErrKind: SpawnErrOther,
		Backoff:      1,
		NextRetry:    epoch.Add(time.Second),
		ExtraArgs:    "-x",
	}
	if got := s.m.Info(); got != want {
		t.Errorf("in BACKOFF\n got %+v\nwant %+v", got, want)
	}
	s.play(time.Second, TimerFired{}, ChildSpawned{5}, time.Second, TimerFired{}, time.Second, DoStop{}, 10*time.Second,
		TimerFired{})
	want = Info{
		Group:     "g",
		Name:      "p",
		Program:   "prog",
		State:     Stopping,
		PID:       5,
		Start:     epoch.Add(time.Second),
		Killing:   true,
		Restarts:  1,
		Repairs:   1,
		ExtraArgs: "-x",
	}
	if got := s.m.Info(); got != want {
		t.Errorf("in STOPPING\n got %+v\nwant %+v", got, want)
	}
	s.play(death(syscall.SIGKILL))
	want.State, want.PID, want.Killing, want.ExitStatus, want.How, want.Stop = Stopped, 0, false, -1, "terminated by SIGKILL, as it did not end within 10 s (stopwaitsecs)", s.now
	want.ShellStatus = 137
	if got := s.m.Info(); got != want {
		t.Errorf("in STOPPED\n got %+v\nwant %+v", got, want)
	}
}

// TestHugeAndNegativeSeconds uses timeouts that are negative or would overflow a time.Duration.
func TestHugeAndNegativeSeconds(t *testing.T) {
	for _, large := range []int64{10_000_000_000, 1 << 62, math.MaxInt64} {
		n := int(min(large, math.MaxInt))
		s := newStage(t, func(s *Spec) { s.StopWaitSecs, s.StartSecs, s.StartRetries = n, n, n })
		s.play(DoStart{}, ChildSpawned{12}, 1000*time.Hour, TimerFired{})
		if s.m.State() != Starting {
			t.Errorf("startsecs=%d: %s after 1000 hours", n, s.m.State())
		}
		if s.play(DoStop{}, 1000*time.Hour, TimerFired{}); s.m.Info().Killing {
			t.Errorf("stopwaitsecs=%d: killed after 1000 hours", n)
		}
	}
	for _, n := range []int{-1, math.MinInt} {
		s := newStage(t, func(s *Spec) { s.StopWaitSecs, s.StartSecs, s.StartRetries = n, n, n })
		if s.play(DoStart{}, ChildSpawned{12}); s.m.State() != Running {
			t.Errorf("startsecs=%d: %s", n, s.m.State())
		}
		if s.play(DoStop{}, TimerFired{}); !s.m.Info().Killing {
			t.Errorf("stopwaitsecs=%d: not killed", n)
		}
	}
}

func TestRejectionsAreDistinguishable(t *testing.T) {
	s := newStage(t, nil)
	s.play(DoStart{}, ChildSpawned{12})
	if _, err := s.m.Step(s.now, DoStart{}); !errors.Is(err, ErrAlreadyStarted) {
		t.Errorf("start of a starting process: %v", err)
	}
	s.play(DoStop{})
	s.play(SignalRefused{"EPERM"})
	if _, err := s.m.Step(s.now, DoStart{}); !errors.Is(err, ErrUnknownState) {
		t.Errorf("start of an unknown process: %v", err)
	}
}
