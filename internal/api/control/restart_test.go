package control

import (
	"testing"
)

func TestNoReplicaWaitsAfterLastTurn(t *testing.T) {
	web := &Program{Group: "shop", Name: "web"}
	before := []Replica{{Name: "web_0", PID: 10, Program: web}}
	now := []Replica{{Name: "web_0", PID: 20, State: "RUNNING", Program: web}}
	const want = "1 of 1 replicas have restarted; waiting for the restart to finish"
	if got := describeTurns(before, now, false, nil); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestNoteNamesTheSoak(t *testing.T) {
	web := &Program{Group: "shop", Name: "web"}
	before := []Replica{{Name: "web_0", PID: 10, Program: web}, {Name: "web_1", PID: 11, Program: web}}
	for secondPID, want := range map[int]string{
		11: "1 of 2 replicas have restarted; the next one waits for the soak, and then for any update lock",
		21: "2 of 2 replicas have restarted; waiting for the soak to end",
	} {
		now := []Replica{
			{Name: "web_0", PID: 20, State: "RUNNING", Program: web},
			{Name: "web_1", PID: secondPID, State: "RUNNING", Program: web},
		}
		if got := describeTurns(before, now, true, nil); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestDescribeTurns(t *testing.T) {
	web := &Program{Group: "shop", Name: "web"}
	before := []Replica{{Name: "web_0", PID: 10, Program: web}, {Name: "web_1", PID: 11, Program: web}}
	for state, want := range map[string]string{
		"RUNNING": "1 of 2 replicas have restarted; " +
			"the next one waits until enough replicas serve (max_unavailable) and no update lock is held",
		"STARTING": "1 of 2 replicas have restarted; web_1 gets no answer",
		"STOPPING": "1 of 2 replicas have restarted; shop:web_1 is STOPPING (it is stopping on n1)",
	} {
		now := []Replica{
			{Name: "web_0", PID: 20, State: "RUNNING", Program: web},
			{Name: "web_1", PID: 11, State: state, Reason: "it is stopping on n1", Program: web},
			{Name: "web_2", State: "STOPPED", Program: web},
		}
		explain := func(r Replica) string { return r.Name + " gets no answer" }
		if got := describeTurns(before, now, false, explain); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
