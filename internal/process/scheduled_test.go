package process

import (
	"encoding/json"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"
)

// job configures a process that runs at the start of every hour. The tests begin three minutes before a run.
func job(change func(*Spec)) func(*Spec) {
	return func(s *Spec) {
		s.Schedule, s.Timezone, s.StartSecs, s.Autorestart = "0 * * * *", "UTC", 0, RestartNever
		if change != nil {
			change(s)
		}
	}
}

// TestJobStories checks complete job lifecycles: each state with its time, and the time of the next run.
func TestJobStories(t *testing.T) {
	every := func(s *Spec) { s.Schedule = "@every 10m" }
	overlaps := func(o Overlap) func(*Spec) { return func(s *Spec) { s.Overlap = o } }
	const minute = time.Minute
	at := func(text string) time.Time {
		when, err := time.Parse("15:04:05", text)
		if err != nil {
			t.Fatal(err)
		}
		return when.AddDate(epoch.Year(), int(epoch.Month())-1, epoch.Day()-1)
	}
	for _, tt := range []struct {
		name   string
		change func(*Spec)
		// events may include a time.Time, which advances the clock to that time and fires any due timers.
		events []any
		want   string
		next   string
	}{
		{"each hour", nil, []any{DoSchedule{}, at("05:30:00"), exit(0), at("06:10:00")},
			"05:00 RUNNING, 05:30 EXITED, 06:00 RUNNING", "07:00"},
		{"each ten minutes, from the begin on", every, []any{DoSchedule{}, at("05:08:00"), exit(0), at("05:18:00")},
			"05:07 RUNNING, 05:08 EXITED, 05:17 RUNNING", "05:27"},
		{"also at once", every, []any{
			DoSchedule{},
			DoAutoStart{},
			at("04:58:00"),
			exit(0),
			at("05:08:00"),
		}, "04:57 RUNNING, 04:58 EXITED, 05:07 RUNNING", "05:17"},
		{"nobody has begun the schedule", nil, []any{at("06:00:00")}, "", ""},
		{"a failed run", nil, []any{DoSchedule{}, at("05:00:00"), exit(3), at("06:00:00")},
			"05:00 RUNNING, 05:00 EXITED, 06:00 RUNNING", "07:00"},
		{"FATAL", func(s *Spec) { s.StartSecs, s.StartRetries = 1, 0 },
			[]any{DoSchedule{}, at("05:00:00"), exit(1), at("06:00:00")},
			"05:00 STARTING, 05:00 FATAL, 06:00 STARTING", "07:00"},

		{"stopped between runs", nil, []any{
			DoSchedule{},
			at("05:00:00"),
			exit(0),
			DoStop{},
			at("09:00:00"),
		}, "05:00 RUNNING, 05:00 EXITED", ""},
		{"stopped before the first run", nil, []any{DoSchedule{}, DoStop{}, at("09:00:00")}, "", ""},
		{"stopped in a run", nil, []any{
			DoSchedule{},
			at("05:00:00"),
			DoStop{},
			exit(0),
			at("09:00:00"),
		}, "05:00 RUNNING, 05:00 STOPPING, 05:00 STOPPED", ""},
		{"stopped and started", nil, []any{
			DoSchedule{},
			DoStop{},
			at("05:10:00"),
			DoStart{},
			exit(0),
			at("06:00:00"),
		}, "05:10 RUNNING, 05:10 EXITED, 06:00 RUNNING", "07:00"},
		{"started while it runs for another process", nil, []any{
			DoStart{Needed: true},
			at("04:58:00"),
			DoStart{},
			exit(0),
			at("05:00:00"),
		}, "04:57 RUNNING, 04:58 EXITED, 05:00 RUNNING", "06:00"},
		{"started while it stops, also for another process", nil, []any{
			DoSchedule{},
			at("05:00:00"),
			DoStop{},
			DoStart{},
			DoStart{Needed: true},
			exit(0),
			at("05:10:00"),
			exit(0),
		},
			"05:00 RUNNING, 05:00 STOPPING, 05:00 STOPPED, 05:00 RUNNING, 05:10 EXITED", "06:00"},
		{"started between runs", every, []any{
			DoSchedule{},
			at("05:00:00"),
			DoStart{},
			exit(0),
			at("05:07:00"),
		}, "05:00 RUNNING, 05:00 EXITED, 05:07 RUNNING", "05:17"},
		{"stopped by alive_action", func(s *Spec) { s.AliveAction = AliveStop }, []any{
			DoSchedule{},
			at("05:00:00"),
			NotAlive{},
			exit(0),
			at("06:00:00"),
		},
			"05:00 RUNNING, 05:00 STOPPING, 05:00 STOPPED, 06:00 RUNNING", "07:00"},
		{"disabled", nil, []any{
			DoSchedule{},
			SetDisabled{true},
			at("06:30:00"),
			SetDisabled{false},
			at("07:00:00"),
		}, "07:00 RUNNING", "08:00"},
		{"disabled before it began", nil, []any{SetDisabled{true}, DoSchedule{}, at("06:30:00")}, "", ""},
		{"the daemon ends", nil, []any{DoSchedule{}, SetHeld{true}, at("06:30:00"), DoStop{}}, "", "05:00"},
		{"it did not end", nil, []any{
			DoSchedule{},
			SetHeld{true},
			at("06:30:00"),
			SetHeld{false},
		}, "06:30 RUNNING", "07:00"},
		{"another schedule", nil, []any{
			DoSchedule{},
			SetSpec{&Spec{Name: "p", Job: Job{Schedule: "30 * * * *", Timezone: "UTC"}}},
			at("05:30:00"),
		}, "05:30 RUNNING", "06:30"},
		{"no schedule any more", nil, []any{DoSchedule{}, SetSpec{&Spec{Name: "p"}}, at("05:30:00")}, "", ""},

		{"skip", overlaps(OverlapSkip), []any{DoSchedule{}, at("06:10:00"), exit(0), at("07:00:00")},
			"05:00 RUNNING, 06:10 EXITED, 07:00 RUNNING", "08:00"},
		{"wait, once", overlaps(OverlapWait), []any{
			DoSchedule{},
			at("07:10:00"),
			exit(0),
			at("07:20:00"),
			exit(0),
			at("07:30:00"),
		},
			"05:00 RUNNING, 07:10 EXITED, 07:10 RUNNING, 07:20 EXITED", "08:00"},
		{"stopped while one waits", overlaps(OverlapWait), []any{
			DoSchedule{},
			at("06:10:00"),
			DoStop{},
			exit(0),
			at("07:00:00"),
		},
			"05:00 RUNNING, 06:10 STOPPING, 06:10 STOPPED", ""},
		{"replace", overlaps(OverlapReplace), []any{
			DoSchedule{},
			at("06:00:00"),
			minute / 10,
			death(syscall.SIGTERM),
			at("06:30:00"),
		},
			"05:00 RUNNING, 06:00 STOPPING, 06:00 STOPPED, 06:00 RUNNING", "07:00"},
		{"stopped while it is replaced", overlaps(OverlapReplace), []any{
			DoSchedule{},
			at("06:00:00"),
			DoStop{},
			exit(0),
			at("07:00:00"),
		},
			"05:00 RUNNING, 06:00 STOPPING, 06:00 STOPPED", ""},

		{"the daemon starts later", nil, []any{
			PlanSchedule{},
			at("05:10:00"),
			DoSchedule{},
			exit(0),
			at("05:20:00"),
		}, "05:10 RUNNING, 05:10 EXITED", "06:00"},
		{"started before the daemon has", nil, []any{PlanSchedule{}, DoStart{}, exit(0), at("05:10:00")},
			"04:57 RUNNING, 04:57 EXITED, 05:00 RUNNING", "06:00"},
		{"the daemon does not start", nil, []any{PlanSchedule{}, at("06:10:00")}, "", "05:00"},
		{"missed", nil, []any{DoSchedule{at("04:00:00")}, at("04:58:00")}, "", "05:00"},
		{"missed, and caught up", func(s *Spec) { s.CatchUp = true },
			[]any{DoSchedule{at("01:00:00")}, exit(0), at("05:00:00")},
			"04:57 RUNNING, 04:57 EXITED, 05:00 RUNNING", "06:00"},
		{"nothing was missed", func(s *Spec) { s.CatchUp = true }, []any{DoSchedule{at("05:00:00")}, at("04:58:00")},
			"", "05:00"},
		{"an interval goes on", func(s *Spec) {
			s.Schedule, s.CatchUp = "@every 10m", true
		}, []any{DoSchedule{at("04:59:00")}, at("05:01:00")}, "04:59 RUNNING", "05:09"},

		{"the clock jumps over a time", nil, []any{DoSchedule{}, 2 * time.Hour, ClockSet{2 * time.Hour}},
			"06:57 RUNNING", "07:00"},
		{"the clock is set back before a run", nil, []any{
			DoSchedule{},
			-minute,
			ClockSet{-minute},
			at("05:00:00"),
		}, "05:00 RUNNING", "06:00"},
		{"the clock is set back after a run", nil, []any{
			DoSchedule{},
			at("05:01:00"),
			exit(0),
			-2 * minute,
			ClockSet{-2 * minute},
			at("05:30:00"),
		},
			"05:00 RUNNING, 05:01 EXITED", "06:00"},
		{"the clock was days ahead", nil, []any{
			DoSchedule{},
			at("05:00:00"),
			exit(0),
			-72 * time.Hour,
			ClockSet{-72 * time.Hour},
		},
			"05:00 RUNNING, 05:00 EXITED", "06:00"},
		{"an interval and a clock that is set", every, []any{
			DoSchedule{},
			time.Hour,
			ClockSet{time.Hour},
			-2 * time.Hour,
			ClockSet{-2 * time.Hour},
			10 * minute,
			TimerFired{},
		},
			"04:07 RUNNING", "04:17"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := newStage(t, job(tt.change))
			var got []string
			play := func(ev Event) {
				for events := []Event{ev}; len(events) > 0; events = events[1:] {
					effects, _ := s.m.Step(s.now, events[0])
					for _, e := range effects {
						switch e := e.(type) {
						case Spawn:
							events = append(events, ChildSpawned{12})
						case Changed:
							if to := e.Change.Info.State; to != Starting && to != Backoff ||
								to == Starting && s.m.spec.StartSecs > 0 {
								got = append(got, s.now.Format("15:04 ")+to.String())
							}
						}
					}
				}
			}
			for _, ev := range tt.events {
				switch ev := ev.(type) {
				case time.Duration:
					s.now = s.now.Add(ev)
				case Event:
					play(ev)
				case time.Time:
					for next := s.m.timer; !next.IsZero() && !next.After(ev); next = s.m.timer {
						if next.After(s.now) {
							s.now = next
						}
						play(TimerFired{})
					}
					s.now = ev
				}
			}
			if g := strings.Join(got, ", "); g != tt.want {
				t.Errorf("got  %s\nwant %s", g, tt.want)
			}
			next := ""
			if at := s.m.Info().NextRun; !at.IsZero() {
				next = at.Format("15:04")
			}
			if next != tt.next {
				t.Errorf("next run %q, want %q", next, tt.next)
			}
		})
	}
}

// TestStopOfAJob checks that the first stop between two runs succeeds, because it deactivates the schedule.
func TestStopOfAJob(t *testing.T) {
	s := newStage(t, job(nil))
	s.play(DoSchedule{})
	for _, want := range []error{nil, ErrNotRunning} {
		if _, err := s.m.Step(s.now, DoStop{}); err != want {
			t.Errorf("stop: %v, want %v", err, want)
		}
	}
}

// TestTimeLimit checks that runs are stopped at time_limit, however they react to the stop signal.
func TestTimeLimit(t *testing.T) {
	limited := func(change func(*Spec)) func(*Spec) {
		return func(s *Spec) {
			s.StartSecs, s.TimeLimit, s.StopWaitSecs, s.Autorestart = 0, time.Minute, 5, RestartNever
			if change != nil {
				change(s)
			}
		}
	}
	begin := []any{DoStart{}, ChildSpawned{12}, time.Minute, TimerFired{}}
	for _, tt := range []struct {
		name   string
		change func(*Spec)
		events []any
		state  State
		last   string
	}{
		{"it is told to end", nil, nil, Running,
			`WARN "p has run for 60 seconds, and is stopped (time_limit)", DEBUG "killing p (pid 12) with signal SIGTERM", kill SIGTERM, timer 2s`},
		{"it does", nil, []any{exit(0)}, Exited,
			`→EXITED, WARN "exited: p (exit status 0; not expected)", crash, timer off`},
		{"it does not", nil, []any{5 * time.Second, TimerFired{}}, Running,
			`WARN "killing 'p' (12) with SIGKILL", DEBUG "killing p (pid 12) with signal SIGKILL", kill SIGKILL, INFO "waiting for p to stop", timer 2s`},
		{"commands stop it", func(s *Spec) {
			s.Hooks = [HookKinds]string{PreStop: "a", StopCommand: "b"}
		}, []any{HookEnded{PreStop, ""}}, Running, `run stop_command`},
		{"a command does not", func(s *Spec) {
			s.Hooks = [HookKinds]string{StopCommand: "b"}
		}, []any{HookEnded{StopCommand, "x"}}, Running,
			`WARN "stop_command of 'p' failed: x", DEBUG "killing p (pid 12) with signal SIGTERM", kill SIGTERM`},
		{"a user stops it, too", nil, []any{DoStop{}}, Stopping, `→STOPPING`},
		{"and it has ended", nil, []any{DoStop{}, death(syscall.SIGTERM)}, Stopped,
			`→STOPPED, WARN "stopped: p (terminated by SIGTERM)", timer off`},
		{"nobody answers for it any more", nil, []any{NotAlive{AliveCheck, "x"}}, Running, `-`},
		{"it is started again", func(s *Spec) { s.Autorestart = RestartUnexpected }, []any{exit(0)}, Starting,
			`→EXITED, WARN "exited: p (exit status 0; not expected)", crash, →STARTING, spawn, timer off`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := newStage(t, limited(tt.change))
			if last := s.play(append(begin[:len(begin):len(begin)], tt.events...)...); s.m.State() != tt.state ||
				last != tt.last {
				t.Errorf("in %s\n got %s\nwant %s (in %s)", s.m.State(), last, tt.last, tt.state)
			}
			if info := s.m.Info(); info.State == Exited &&
				(info.SpawnErr != "time_limit: stopped after 60 seconds" || info.Expected || info.ExitStatus != -1) {
				t.Errorf("%+v", info)
			}
		})
	}
	s := newStage(t, limited(nil))
	if s.play(DoStart{}, ChildSpawned{12}, time.Minute-1, exit(0)); s.m.State() != Exited || !s.m.Info().Expected {
		t.Errorf("just in time: %+v", s.m.Info())
	}
}

// TestLastRun checks that the result of the last run stays available during the next run.
func TestLastRun(t *testing.T) {
	s := newStage(t, job(nil))
	s.play(DoStart{}, ChildSpawned{12}, time.Minute, exit(3), time.Minute, DoStart{}, ChildSpawned{13})
	if got, want := fmt.Sprint(s.m.Info().LastRun), fmt.Sprint(Run{epoch.Add(time.Minute), time.Minute,
		true}); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if s.play(time.Second, exit(0)); s.m.Info().LastRun.Failed {
		t.Error("a run that has done its work")
	}
}

// TestJobIsSaved saves and restores jobs as in an upgrade: between runs, with a queued run, and with a run over
// its time limit.
func TestJobIsSaved(t *testing.T) {
	for _, events := range [][]any{
		{DoSchedule{}},
		{DoSchedule{}, DoStart{}, ChildSpawned{12}, time.Minute, exit(3)},
		{DoSchedule{}, DoStart{}, ChildSpawned{12}, 4 * time.Minute, TimerFired{}},
		{DoStart{}, ChildSpawned{12}, time.Hour, TimerFired{}},
	} {
		kept := newStage(t, job(func(s *Spec) { s.Overlap, s.TimeLimit = OverlapWait, time.Hour }))
		kept.play(events...)
		text, err := json.Marshal(kept.m.Save(kept.now))
		if err != nil {
			t.Fatal(err)
		}
		var saved Snapshot
		if err := json.Unmarshal(text, &saved); err != nil {
			t.Fatal(err)
		}
		moved := &stage{t, Restore(kept.m.Spec(), saved, kept.now), kept.now}
		moved.m.Resume()
		for _, ev := range []any{TimerFired{}, exit(0), 3 * time.Minute, TimerFired{}} {
			if got, want := moved.play(ev), kept.play(ev); got != want {
				t.Errorf("%v after %v\n got %s\nwant %s", ev, events, got, want)
			}
			if got, want := moved.m.Info(), kept.m.Info(); got != want {
				t.Errorf("%v after %v\n got %+v\nwant %+v", ev, events, got, want)
			}
		}
	}
}

// TestMissedRuns checks that a late run is only logged if it causes other runs to be missed.
func TestMissedRuns(t *testing.T) {
	const text = "a run of 'p' is %s late; the runs that were due since then are skipped"
	for _, c := range []struct {
		schedule string
		late     time.Duration
		want     string
	}{
		{"@every 10m", 9 * time.Minute, ""},
		{"@every 10m", 25 * time.Minute, "25m0s"},
		{"@every 1s", 900 * time.Millisecond, ""},
		{"@every 1s", 2500 * time.Millisecond, "2.5s"},
		{"0 * * * *", 59 * time.Minute, ""},
		{"0 * * * *", time.Hour, "1h0m0s"},
	} {
		s := newStage(t, job(func(spec *Spec) { spec.Schedule = c.schedule }))
		s.play(DoSchedule{})
		s.now = s.m.Info().NextRun.Add(c.late)
		effects, _ := s.m.Step(s.now, TimerFired{})
		got := ""
		for _, e := range effects {
			if log, ok := e.(Log); ok && strings.HasPrefix(log.Text, "a run of") {
				got += log.Text
			}
		}
		if want := strings.Replace(text, "%s", c.want, 1); got != want && (c.want != "" || got != "") {
			t.Errorf("%s, %v late: %q", c.schedule, c.late, got)
		}
	}
}

// TestScheduleIsTheCause checks that the schedule is recorded as the cause of starts and stops that no user
// requested.
func TestScheduleIsTheCause(t *testing.T) {
	s := newStage(t, func(s *Spec) { s.Schedule, s.Overlap, s.StartSecs = "@every 1m", OverlapReplace, 0 })
	s.play(DoSchedule{}, time.Minute, TimerFired{}, ChildSpawned{12})
	if i := s.m.Info(); i.State != Running || i.Cause.Why != "started by its schedule" {
		t.Errorf("the first run is %s: %q", i.State, i.Cause.Why)
	}
	s.play(time.Minute, TimerFired{})
	if i := s.m.Info(); i.State != Stopping || i.Cause.Why != "its next run is due" {
		t.Errorf("the first run is %s: %q", i.State, i.Cause.Why)
	}
	s.play(exit(0), ChildSpawned{13})
	if i := s.m.Info(); i.State != Running || i.Cause.Why != "started by its schedule" {
		t.Errorf("the second run is %s: %q", i.State, i.Cause.Why)
	}
}
