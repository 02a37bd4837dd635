package methodtable

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/rpc"
)

// TestCallsAfterStart checks that only methods about the daemon itself respond while the programs are being
// started.
func TestCallsAfterStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opened, admitted := make(chan struct{}), make(chan struct{})
		env := &base.Env{Opened: opened, ClientsAdmitted: admitted}
		yes := func(context.Context, rpc.Args) (any, error) { return true, nil }
		table, err := rpc.NewTable(rpc.Method{Name: "supervisor.getState", Fn: yes},
			rpc.Method{Name: "supervisor.getAllProcessInfo", Fn: yes})
		if err != nil {
			t.Fatal(err)
		}
		table.Guard = func(context.Context, *rpc.Method) error { return nil }
		callsAfterStart(table, env)
		answered := map[string]bool{}
		for _, name := range []string{"supervisor.getState", "supervisor.getAllProcessInfo"} {
			go func() {
				_, err := table.Call(t.Context(), name, nil)
				answered[name] = err == nil
			}()
			synctest.Wait()
		}
		if len(answered) > 0 {
			t.Errorf("before the pid file was written: %v", answered)
		}
		close(opened)
		synctest.Wait()
		if !answered["supervisor.getState"] || answered["supervisor.getAllProcessInfo"] {
			t.Errorf("before the programs were started: %v", answered)
		}
		close(admitted)
		synctest.Wait()
		if !answered["supervisor.getAllProcessInfo"] {
			t.Error("never answered")
		}
	})
}
