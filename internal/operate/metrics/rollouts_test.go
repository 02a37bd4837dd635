package metrics

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

func TestRollouts(t *testing.T) {
	got := own(t, scrape(t, newMetrics(everything, silent())))
	expect(t, "supvisors_rollout_version", got, map[string]float64{
		`supvisors_rollout_version{kind="release",name="shop"}`: 7,
	})
	expect(t, "supvisors_rollout_behind", got, map[string]float64{
		`supvisors_rollout_behind{kind="release",name="shop"}`: 1,
	})
	for state, want := range map[string]float64{"degraded": 1, "done": 0} {
		series := `supvisors_rollout_state{kind="release",name="shop",state="` + state + `"}`
		if value, exists := got[series]; value != want || !exists {
			t.Errorf("%s: got %v (exists: %v), want %v", series, value, exists, want)
		}
	}
}

func TestRolloutsOfLimitedUser(t *testing.T) {
	for programs, want := range map[string][]string{"shop:*": {"release"}, "other:*": nil} {
		t.Run(programs, func(t *testing.T) {
			families, err := filteredGatherer(newMetrics(everything, silent()),
				caller.Caller{Programs: programs}).Gather()
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, f := range families {
				if f.GetName() == table[rolloutState].name {
					for _, m := range f.Metric {
						got = append(got, m.Label[0].GetValue())
					}
				}
			}
			if got = slices.Compact(got); !slices.Equal(got, want) {
				t.Errorf("got the kinds %q, want %q", got, want)
			}
		})
	}
}
