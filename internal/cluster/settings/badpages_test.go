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
