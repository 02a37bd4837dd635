package api

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
)

func TestWarnOfSecretsOn07(t *testing.T) {
	view := &cluster.View{Instances: []*cluster.InstanceView{{}, {}}}
	for i, nick := range []string{"n1", "n2"} {
		view.Instances[i].Nick = nick
		view.Instances[i].Modes.Protocol = cluster.CurrentProtocol
	}
	if got := warnOfSecretsOn07(view, setReceiver); got != nil {
		t.Errorf("without an old node: %q", got)
	}
	view.Instances[1].Modes.Protocol = cluster.PreviousProtocol
	if got := warnOfSecretsOn07(view, setReceiver); len(got) != 1 || !strings.Contains(got[0], " on n2,") {
		t.Errorf("for a set: %q", got)
	}
	if got := warnOfSecretsOn07(view, appReceiver); got != nil {
		t.Errorf("for an app: %q", got)
	}
}
