package rollout

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestMessagesHaveFlagsFor07(t *testing.T) {
	c := New(Config{Self: "n1", NewID: func() string { return "id" }}, Saved{})
	var r Rollout
	r.MarkScopeFor07()
	for _, tt := range []struct {
		message any
		flags   []string
	}{
		{c.MessageFor("n2").Update, []string{"knows_stages", "knows_rounds", "knows_clock", "knows_partial", "knows_soaking"}},
		{r, []string{"has_scope"}},
	} {
		data, err := json.Marshal(tt.message)
		if err != nil {
			t.Fatal(err)
		}
		for _, flag := range tt.flags {
			if !strings.Contains(string(data), `"`+flag+`":true`) {
				t.Errorf("%s lacks %s", data, flag)
			}
		}
	}
}

func TestUpdateOf07KeepsAllRollouts(t *testing.T) {
	const data = `{"from": "n2",
		"rollouts": [{"subject": "set main", "nodes": ["n2"], "phase": 9}],
		"own_rollouts": [{"subject": "release blog", "nodes": ["n2"], "phase": 9}],
		"apps": [{"subject": "app shop", "nodes": ["n2"], "phase": 9}]}`
	var update Update
	if err := json.Unmarshal([]byte(data), &update); err != nil {
		t.Fatal(err)
	}
	c := New(Config{Self: "n1", NewID: func() string { return "id" }}, Saved{})
	c.Receive(update)
	if got := c.Saved().Rollouts; len(got) != 3 {
		t.Errorf("got the roll-outs %+v, want three", got)
	}
}
