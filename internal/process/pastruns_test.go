package process

import (
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process/schedule"
)

// jobRunner plays the timer of an hourly job whose runs end at once. It records when they begin.
type jobRunner struct {
	m    *Machine
	now  time.Time
	runs []string
}

func newJobRunner(t *testing.T, change func(*Spec)) *jobRunner {
	return &jobRunner{m: newStage(t, job(change)).m, now: onFirstOfMarch(11, 50)}
}

func onFirstOfMarch(hour, minute int) time.Time {
	return time.Date(2027, 3, 1, hour, minute, 0, 0, time.UTC)
}

func (r *jobRunner) step(ev Event) {
	effects, _ := r.m.Step(r.now, ev)
	if hasEffect[Spawn](effects) {
		r.runs = append(r.runs, r.now.UTC().Format("15:04"))
		r.step(ChildSpawned{PID: 12})
		r.step(exit(0))
	}
}

func (r *jobRunner) runUntil(end time.Time) {
	for next := r.m.timer; !next.IsZero() && !next.After(end); next = r.m.timer {
		r.now = next
		r.step(TimerFired{})
	}
	r.now = end
}

func (r *jobRunner) setClock(by time.Duration) {
	r.now = r.now.Add(by)
	r.step(ClockSet{By: by})
}

func TestClockIsSetBack(t *testing.T) {
	for _, tt := range []struct {
		name string
		// play begins at 14:10, after the runs of 12:00, 13:00 and 14:00.
		play func(r *jobRunner)
		want []string
	}{
		{"by two hours", func(r *jobRunner) { r.setClock(-2 * time.Hour) }, []string{"15:00", "16:00", "17:00"}},
		{"by three hours", func(r *jobRunner) { r.setClock(-3 * time.Hour) }, []string{"15:00", "16:00", "17:00"}},
		{"by more", func(r *jobRunner) { r.setClock(-4 * time.Hour) },
			[]string{"11:00", "12:00", "13:00", "14:00", "15:00", "16:00", "17:00"}},
		{"after it was briefly ahead", func(r *jobRunner) {
			r.setClock(2 * time.Hour)
			r.setClock(-2 * time.Hour)
		}, []string{"16:10", "15:00", "17:00"}},
		{"while the job is paused", func(r *jobRunner) {
			r.step(DoStop{})
			r.setClock(-2 * time.Hour)
			r.step(DoSchedule{})
		}, []string{"15:00", "16:00", "17:00"}},
		{"while the daemon is down", func(r *jobRunner) {
			due := r.m.Info().NextRun
			r.m = NewMachine(r.m.Spec())
			r.now = r.now.Add(-2 * time.Hour)
			r.step(DoSchedule{Due: due})
		}, []string{"15:00", "16:00", "17:00"}},
		{"by more while the daemon is down", func(r *jobRunner) {
			due := r.m.Info().NextRun
			r.m = NewMachine(r.m.Spec())
			r.now = r.now.Add(-4 * time.Hour)
			r.step(DoSchedule{Due: due})
		}, []string{"11:00", "12:00", "13:00", "14:00", "15:00", "16:00", "17:00"}},
		{"after a restart that has found no due time", func(r *jobRunner) {
			r.m = NewMachine(r.m.Spec())
			r.step(DoSchedule{})
			r.setClock(-2 * time.Hour)
		}, []string{"15:00", "16:00", "17:00"}},
		{"after an upgrade in place", func(r *jobRunner) {
			r.m = Restore(r.m.Spec(), r.m.Save(r.now), r.now)
			r.setClock(-2 * time.Hour)
		}, []string{"15:00", "16:00", "17:00"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := newJobRunner(t, nil)
			r.step(DoSchedule{})
			r.runUntil(onFirstOfMarch(14, 10))
			r.runs = nil
			tt.play(r)
			r.runUntil(onFirstOfMarch(17, 10))
			if !slices.Equal(r.runs, tt.want) {
				t.Errorf("got the runs %v, want %v", r.runs, tt.want)
			}
		})
	}
}

func TestRunsOfOtherNodesAreNotRepeated(t *testing.T) {
	r := newJobRunner(t, nil)
	r.m.SetOwnership(Ownership{Leased: true, Job: ClusterJob{LastBegun: onFirstOfMarch(14, 0).Unix()}})
	r.step(DoSchedule{})
	if got, want := r.m.Info().NextRun, onFirstOfMarch(15, 0); !got.Equal(want) {
		t.Errorf("the next run is at %v, want %v", got, want)
	}
}

func TestJobFollowsZoneOfCluster(t *testing.T) {
	for option, want := range map[string]time.Time{"": onFirstOfMarch(18, 0), "Europe/Paris": onFirstOfMarch(26, 0)} {
		r := newJobRunner(t, func(s *Spec) { s.Schedule, s.Timezone = "0 3 * * *", option })
		r.step(DoSchedule{})
		r.m.SetOwnership(Ownership{Leased: true, Job: ClusterJob{Zone: schedule.HostZone{Name: "Asia/Tokyo"}}})
		r.step(LeaseChecked{})
		if got := r.m.Info().NextRun; !got.Equal(want) {
			t.Errorf("with schedule_timezone=%s, the next run is at %v, want %v", option, got, want)
		}
	}
}
