package api_test

import (
	"context"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/apitest"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/why"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rpc"
)

// fixedLister is a Lister whose list never changes.
type fixedLister struct {
	doctor.Lister
	list doctor.List
}

func (l fixedLister) Refresh(context.Context) doctor.List { return l.list }

func TestWhyAndAppsKnowAFailedFirstDeploy(t *testing.T) {
	failed := rollout.Rollout{Phase: rollout.RolledBack, Reason: "prepare_once: exit status 1"}
	failed.Subject = rollout.NewSubject(rollout.App, "shop")
	view := &cluster.View{}
	list := doctor.List{Problems: doctor.Fold(nil, doctor.Facts{View: view, Rollouts: []rollout.Rollout{failed}})}
	apps, err := api.ListApps(view, list, caller.Caller{}, []string{"shop"})
	if err != nil || apps[0].State != "degraded" || apps[0].Health != "down" || len(apps[0].Problems) != 1 {
		t.Errorf("apps: got %+v, %v", apps, err)
	}

	_, _, log := apitest.NewScriptedDaemon(t)
	d := apitest.NewDaemon(t, "", func(d *apitest.Daemon) { d.Deps.History, d.Deps.Problems = log, fixedLister{list: list} })
	var w why.Why
	value, err := d.Call("ops.why", "shop")
	if err != nil || rpc.Assign(&w, value) != nil || !strings.Contains(w.Text, failed.Reason) {
		t.Errorf("why: got %v, %v", value, err)
	}
	if strings.Contains(w.Text, "supervisorctl why shop") {
		t.Errorf("why recommends itself:\n%s", w.Text)
	}
	if _, err := d.Call("ops.why", "blog"); err == nil {
		t.Error("why explains an unknown name")
	}
}
