package settings

import "testing"

func TestPageProblemIsStable(t *testing.T) {
	for stored, problem := range map[string]PageProblem{
		"true http://api.test/ gives status 500":   {Finding: "http://api.test/ gives status 500", MayBeAPI: true},
		"false http://shop.test/ gives status 503": {Finding: "http://shop.test/ gives status 503"},
	} {
		if record := problem.Record("shop", "web"); record.Value != stored || record.PageProblem() != problem {
			t.Errorf("%+v is stored as %q, and read as %+v", problem, record.Value, record.PageProblem())
		}
	}
}

func TestPageProblemEndings(t *testing.T) {
	for value, tt := range map[string]struct {
		problem PageProblem
		is503   bool
	}{
		"false / gives status 500": {problem: PageProblem{Finding: "/ gives status 500"}},
		"true / gives status 503":  {problem: PageProblem{Finding: "/ gives status 503", MayBeAPI: true}, is503: true},
		"false / is down (unavailable) (never served)": {
			problem: PageProblem{Finding: "/ is down", HasNeverServed: true, IsUnavailable: true}, is503: true,
		},
		"true / gives status 503 (never served)": {
			problem: PageProblem{Finding: "/ gives status 503", MayBeAPI: true, HasNeverServed: true}, is503: true,
		},
	} {
		record := tt.problem.Record("shop", "web")
		if got := record.PageProblem(); record.Value != value || got != tt.problem || got.HasStatus503() != tt.is503 {
			t.Errorf("%q: stored %q, and read %+v", value, record.Value, got)
		}
	}
}
