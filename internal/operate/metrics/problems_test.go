package metrics

import (
	"testing"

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

func TestProblemsBeforeFirstList(t *testing.T) {
	withoutList := func() snapshot {
		s := everything()
		s.problems = doctor.List{}
		return s
	}
	got := own(t, scrape(t, newMetrics(withoutList, silent())))
	expect(t, "supvisors_problems_complete", got, map[string]float64{"supvisors_problems_complete": 0})
}
