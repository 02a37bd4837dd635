package cluster

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

// TestWhatIfEnds checks that every node predicts the same moves for the shutdown of a node, including the
// autostarts after its return.
func TestWhatIfEnds(t *testing.T) {
	const rules = `<application name="shop"><programs>
		<program name="db"><identifiers>n2,n3</identifiers><running_failure_strategy>RESTART_PROCESS</running_failure_strategy></program>
		<program name="web"><running_failure_strategy>CONTINUE</running_failure_strategy></program>
		<program name="only"><identifiers>n2</identifiers><running_failure_strategy>RESTART_PROCESS</running_failure_strategy></program></programs></application>
		<application name="pair"><programs>
		<program name="a"><start_sequence>1</start_sequence><running_failure_strategy>RESTART_APPLICATION</running_failure_strategy></program>
		<program name="b"><identifiers>n3</identifiers><start_sequence>2</start_sequence></program></programs></application>`
	names := []string{"shop:db", "shop:web", "shop:only", "pair:a", "pair:b", "loose"}
	autostart := func(names ...string) (list []process.Namespec) {
		for _, name := range names {
			list = append(list, process.ParseNamespec(name))
		}
		return list
	}
	for _, tt := range []struct {
		name    string
		request WhatIfEnds
		up      string
		want    []string
	}{
		{"it is started elsewhere", WhatIfEnds{Node: "n2"}, "shop:db loose", []string{"loose n2>", "shop:db n2>n3"}},
		{"its strategy leaves it", WhatIfEnds{Node: "n2"}, "shop:web",
			[]string{"shop:web n2> its running_failure_strategy is CONTINUE"}},
		{"no other node may run it", WhatIfEnds{Node: "n2"}, "shop:only",
			[]string{"shop:only n2> No resource available"}},
		{"its application begins anew", WhatIfEnds{Node: "n2"}, "pair:a", []string{"pair:a n2>n1", "pair:b n3>n3"}},
		{"the node that is asked", WhatIfEnds{Node: "n1"}, "shop:db loose", nil},
		{"it comes back", WhatIfEnds{
			Node:      "n2",
			Returns:   true,
			Autostart: autostart("loose", "shop:web"),
		}, "shop:web loose", []string{"loose n2>n2", "shop:web n2>n2"}},
		{"it comes back to a second copy", WhatIfEnds{
			Node:      "n2",
			Returns:   true,
			Autostart: autostart("shop:db"),
		}, "shop:db",
			[]string{"shop:db >n2 it is up on n3", "shop:db n2>n3 it also starts on n2"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := operation(t, rules, nil, names...)
			for _, name := range strings.Fields(tt.up) {
				l.process("n2", name, process.Starting, process.Running)
			}
			l.process("n3", "pair:b", process.Starting, process.Running)
			if !strings.Contains(tt.up, "pair:a") {
				l.process("n3", "pair:a", process.Starting, process.Running)
			}
			before := l.c.View()
			l.step(ClientRequest{ID: 1, Request: tt.request})
			var got []string
			for _, e := range l.effects {
				switch e := e.(type) {
				case Reply:
					for _, m := range e.Result.([]Move) {
						got = append(got, strings.TrimSpace(fmt.Sprintf("%s %s>%s %s", m.Namespec, m.From, m.To,
							m.Reason)))
					}
				case Share, Send:
					t.Errorf("%T leaks out", e)
				}
			}
			if slices.Sort(got); !slices.Equal(got, tt.want) {
				t.Errorf("got %q, want %q", got, tt.want)
			}
			if !reflect.DeepEqual(before, l.c.View()) {
				t.Error("the prediction has changed the cluster")
			}
		})
	}
}
