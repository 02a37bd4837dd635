package horizon

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/lib/heartbeat"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/rest/agent"
)

func TestJoinEndsUnregistrationAtNextStart(t *testing.T) {
	for _, options := range []config.Agent{{}, {AutoConfigure: true}} {
		folder, err := state.OpenFolder(t.TempDir() + "/state")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { folder.Close() })
		expect := func(when, previousVersion string, want cluster.Availability) {
			t.Helper()
			p := NewRegistration(&base.Env{
				Config:          &config.Config{Agent: &options},
				PreviousVersion: previousVersion,
				Log:             &activitylog.Log{Logger: slog.New(slog.DiscardHandler)},
				Workers:         &heartbeat.Registry{},
			}, &base.Hooks{}, folder)
			if err := errors.Join(p.Open(), p.Close()); err != nil {
				t.Fatal(err)
			}
			if got := p.Joining().Availability; got != want {
				t.Errorf("%s, with AutoConfigure %v: got %v, want %v", when, options.AutoConfigure, got, want)
			}
		}
		unregister := func() {
			if err := folder.Save(registrationFile, record{State: agent.Unconfigured.String()}); err != nil {
				t.Fatal(err)
			}
		}
		unregister()
		if err := folder.Write(statedir.JoinedFile, nil); err != nil {
			t.Fatal(err)
		}
		expect("an upgrade in place", "0.7.0", cluster.Withdrawn)
		expect("the first start after the join", "", cluster.Serving)
		unregister()
		expect("a start after a later unregistration", "", cluster.Withdrawn)
	}
}
