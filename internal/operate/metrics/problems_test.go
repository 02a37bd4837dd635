package metrics

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
)

func someProblems() doctor.List {
	return doctor.List{Time: epoch, Unknown: []string{"three"}, Problems: []doctor.Problem{
		{Severity: doctor.Error, Check: doctor.Fatal, App: "app", Name: "app:web"},
		{Severity: doctor.Error, Check: doctor.Fatal, App: "app", Name: "app:worker"},
		{Severity: doctor.Warning, Check: doctor.Disk, Node: "two"},
	}}
}

func TestProblems(t *testing.T) {
	got := own(t, scrape(t, newMetrics(everything, silent())))
	expect(t, "supvisors_problems_open", got, map[string]float64{
		`supvisors_problems_open{application="app",check="fatal",severity="error"}`: 2,
		`supvisors_problems_open{application="",check="disk",severity="warning"}`:   1,
	})
	expect(t, "supvisors_problems_complete", got, map[string]float64{"supvisors_problems_complete": 0})
}

func awaitingReturn(app string, since time.Time) doctor.Problem {
	return doctor.Problem{Severity: doctor.Error, Check: doctor.Fatal, App: app, Since: since, AwaitsPlannedReturn: true}
}

func TestPlannedOutages(t *testing.T) {
	facts := everything()
	facts.problems.Problems = []doctor.Problem{
		awaitingReturn("shop", epoch.Add(time.Minute)),
		awaitingReturn("shop", epoch),
		{Severity: doctor.Warning, Check: doctor.Degraded, App: "shop"},
		awaitingReturn("crashed", epoch),
		{Severity: doctor.Error, Check: doctor.Fatal, App: "crashed"},
		awaitingReturn("lost", epoch),
		{Severity: doctor.Error, Check: doctor.Missing, Name: "blog:db", Since: epoch, AwaitsPlannedReturn: true},
		{Severity: doctor.Error, Check: doctor.Lost, Consequences: []doctor.Problem{{Severity: doctor.Error, App: "lost"}}},
	}
	got := own(t, scrape(t, newMetrics(func() snapshot { return facts }, silent())))
	expect(t, "supvisors_application_planned", got, map[string]float64{
		`supvisors_application_planned_outage_time_seconds{application="shop"}`: 1_700_000_000.5,
		`supvisors_application_planned_outage_time_seconds{application="blog"}`: 1_700_000_000.5,
	})
}

func TestProblemsBeforeFirstList(t *testing.T) {
	withoutList := func() snapshot {
		s := everything()
		s.problems = doctor.List{}
		return s
	}
	got := own(t, scrape(t, newMetrics(withoutList, silent())))
	expect(t, "supvisors_problems_complete", got, map[string]float64{"supvisors_problems_complete": 0})
}
