package supervisor_test

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
)

func TestAwaitAppGoneEndsStrays(t *testing.T) {
	s := supervisortest.New(t, "", nil)
	s.Start()
	for _, app := range []string{"shop", "blog"} {
		hook := child.Once{Line: "sh -c 'sleep 1000 &'", Env: []string{"SUPERVISOR_GROUP_NAME=" + app}, Limit: time.Hour}
		if err := supervisortest.Children(t).RunOnce(t.Context(), hook); err != nil {
			t.Fatal(err)
		}
	}
	for _, app := range []string{"shop", "blog"} {
		if !s.HasAppProcesses(app) {
			t.Errorf("%s has no process", app)
		}
		if err := s.AwaitAppGone(t.Context(), app); err != nil || s.HasAppProcesses(app) {
			t.Errorf("%s still has a process: %v", app, err)
		}
	}
}
