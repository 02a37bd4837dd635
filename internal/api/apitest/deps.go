package apitest

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/drain"
	"github.com/supvisors/supvisors/internal/api/edit"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/methods"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/discovery"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/state/history/catalog"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
	"github.com/supvisors/supvisors/rules"
)

// Deps returns all dependencies of a standalone daemon that runs sup. The daemon has no replicas, apps or problems,
// and its history is in memory. Methods that would change apps, certificates or members must not be called.
func Deps(t *testing.T, sup *supervisortest.Supervisor) api.Deps {
	t.Helper()
	logger := slog.New(slog.DiscardHandler)
	log, err := history.Open("", history.Limits{}, logger)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(log.Close)
	crashes, replicas := crash.Open("", logger), catalog.Open("", logger)
	t.Cleanup(crashes.Close)
	t.Cleanup(replicas.Close)
	cfg := sup.Loaded()
	return api.Deps{
		Supervisor:        sup.Supervisor,
		Scheduler:         noReplicas{},
		SupervisorVersion: "4.3.0",
		PID:               4711,
		UnsavedChanges:    func() []ops.Change { return nil },
		StoredChanges:     func() []ops.Change { return nil },
		HasUnsavedTokens:  func() bool { return false },
		Log:               sup.Log,
		Binary:            func() api.Binary { return api.Binary{} },
		Upgrade:           func(context.Context, string) error { return errors.ErrUnsupported },
		History:           log,
		Crashes:           crashes,
		Catalog:           replicas,
		Directory:         discovery.New("", sup.Processes, nil, noReplicas{}.View),
		Problems:          noProblems{},
		Examine:           noProblems{}.Refresh,
		Receivers:         struct{ api.Receivers }{},
		Running:           cfg,
		ReadConfig:        func(string) (*config.Config, error) { return sup.Loaded(), nil },
		CheckRestart:      func() error { return nil },
		Editor:            edit.New(edit.Config{Supervisor: sup.Supervisor}),
		Tokens:            auth.NewTokens(nil, func([]auth.Token) error { return nil }),
		Members:           noAuthority{},
		AppMethods:        methods.Declarations(),
		Rollouts:          noRollouts{},
		CatchUp:           func() string { return "" },
		AppData:           struct{ api.AppData }{},
		Certificates:      struct{ api.Certificates }{},
		Traffic:           struct{ api.Traffic }{},
		AppliedIngress:    func() (config.Ingress, string) { return cfg.Ingress, "" },
	}
}

// AddCluster turns deps into the dependencies of a node of the cluster c, in which no process needs a lease and every
// node admits every caller. The methods that drain or remove nodes must not be called.
func AddCluster(deps *api.Deps, c api.Cluster, options cluster.Config) {
	deps.IsClustered = true
	deps.ClusterDeps = api.ClusterDeps{
		Cluster:         c,
		Options:         &options,
		Owners:          noLeases{},
		Membership:      struct{ drain.Membership }{},
		AuthorizeOnPeer: func(context.Context, string, any) error { return nil },
		CheckRestarts:   func(context.Context) error { return nil },
		Statistics:      stats.New(stats.Config{Host: true, Period: 5 * time.Second}),
		ReloadRules:     func() error { return nil },
		RulesProblems:   func() *[]rules.Problem { return &[]rules.Problem{} },
		RulesPaths:      func() []string { return nil },
	}
}

type noReplicas struct{ api.Scheduler }

func (noReplicas) View() *cluster.View { return &cluster.View{} }

type noProblems struct{ doctor.Lister }

func (noProblems) Refresh(context.Context) doctor.List { return doctor.List{} }
func (noProblems) Latest() doctor.List                 { return doctor.List{} }

type noAuthority struct{ api.Members }

func (noAuthority) Certificates() (string, certs.Shared) { return "", certs.Shared{} }

type noRollouts struct{ api.Rollouts }

func (noRollouts) OldestAppVersionSince(string) int64 { return 0 }

func (noRollouts) IsGroupOfSet(string) bool { return false }

func (noRollouts) ReviewSoleAccess(context.Context, []process.Namespec) {}

func (noRollouts) BeginSiteCheck(context.Context, []process.Namespec) api.SiteCheck {
	return func(context.Context, process.Namespec) (api.SiteResult, error) { return api.SiteResult{}, nil }
}

type noLeases struct{ api.Owners }

func (noLeases) NoMajority() string                           { return "" }
func (noLeases) Ownership(process.Namespec) process.Ownership { return process.Ownership{} }
