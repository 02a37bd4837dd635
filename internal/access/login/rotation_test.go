package login

import "testing"

func TestTrustFollowsOnlyItsOwnRotations(t *testing.T) {
	rotating := Trust{Authority: "old"}.WithSuccessor("first").WithSuccessor("second")
	for settled, want := range map[string]string{
		"":        "old first second ",
		"old":     "old first second ",
		"foreign": "old first second ",
		"first":   "first second ",
		"second":  "second ",
	} {
		got := ""
		for _, authority := range []string{"old", "first", "second", "foreign"} {
			if rotating.SettledOn(settled).HasAuthority(authority) {
				got += authority + " "
			}
		}
		if got != want {
			t.Errorf("after a node has named %q, the client accepts %q, want %q", settled, got, want)
		}
	}
}
