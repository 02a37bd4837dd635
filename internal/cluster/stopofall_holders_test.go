package cluster

import "testing"

func TestStopHoldersEndWithTheirRuns(t *testing.T) {
	// n1 has restarted since its first run, n2 is still in its first run, and n3 is down.
	currentRun := func(nick string) string { return map[string]string{"n1": "second", "n2": "first"}[nick] }
	var none stopHolders
	onFirst := none.with("n1", "first", false)
	for _, c := range []struct {
		name    string
		holders stopHolders
		want    bool
	}{
		{"by name", none, false},
		{"restarted", onFirst, true},
		{"restarted and down", onFirst.with("n3", "first", false), true},
		{"another one still runs", onFirst.with("n2", "first", false), false},
		{"repeated in the new run", onFirst.with("n1", "second", false), false},
		{"restore_state", none.with("n3", "first", true), false},
		{"restore_state in a later run", onFirst.with("n1", "between", true), false},
		{"stored by 0.7", "n3", false},
		{"stored by 0.7, and repeated", stopHolders("n3").with("n3", "first", false), false},
		{"extended by 0.7", onFirst + " n3", false},
	} {
		if got := c.holders.haveEnded(currentRun); got != c.want {
			t.Errorf("%s: %q have ended: %v, want %v", c.name, c.holders, got, c.want)
		}
	}
}
