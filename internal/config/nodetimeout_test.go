package config

import (
	"testing"
	"time"
)

func TestNodeTimeout(t *testing.T) {
	for text, want := range map[string]time.Duration{"0.5": time.Second / 2, "1": time.Second, "3600": time.Hour} {
		if got := mustLoad(t, node+alone+"node_timeout="+text+"\n").Supvisors.NodeTimeout; got != want {
			t.Errorf("node_timeout=%s gives %v, want %v", text, got, want)
		}
	}
	for _, text := range []string{"", "0", "0.49", "-1", "3601", "nan", "inf", "100ms"} {
		wrong, _ := problems(t, node+alone+"node_timeout="+text+"\n")
		same(t, "node_timeout="+text, wrong, []string{`6: [rpcinterface:supvisors] node_timeout: "` + text +
			`" is not a valid timeout. Use a number of seconds from 0.5 to 3600, such as 1.5`})
	}
}

func TestNodeTimeoutWinsOverInactivityTicks(t *testing.T) {
	text := node + alone + "inactivity_ticks=30\nnode_timeout=1\n"
	_, warnings := problems(t, text)
	same(t, "warnings", warnings, []string{"6: [rpcinterface:supvisors] inactivity_ticks: " +
		"it has no effect, because node_timeout is set. Remove one of the two"})
	if got := mustLoad(t, text).Supvisors.InactivityTicks; got != defaultInactivityTicks {
		t.Errorf("InactivityTicks is %d, want the default", got)
	}
}
