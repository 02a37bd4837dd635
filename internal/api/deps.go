package api

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"reflect"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/drain"
	"github.com/supvisors/supvisors/internal/api/edit"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/supvisors"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/discovery"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/state/history/catalog"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
	"github.com/supvisors/supvisors/rpc"
	"github.com/supvisors/supvisors/rules"
)

// Deps holds the dependencies of the RPC methods. Every field is required, unless it has the tag optional. [Table]
// returns an error for a missing field, so no method can disappear because its dependency was forgotten.
type Deps struct {
	// IsClustered is true if the configuration has a section [rpcinterface:supvisors]. It alone decides which methods
	// the daemon has. ClusterDeps must be set in a cluster, and must be the zero value otherwise.
	IsClustered bool `deps:"optional"`
	ClusterDeps `deps:"optional"`

	Supervisor *supervisor.Supervisor
	// Scheduler places the replicas, also on a standalone daemon.
	Scheduler Scheduler
	// SupervisorVersion is the version of Supervisor that the daemon emulates. getSupervisorVersion returns it.
	SupervisorVersion string
	// PID is the process ID of the daemon.
	PID int
	Log *activitylog.Log
	// TailfLimit is the number of existing bytes that a followed log starts with. 0 selects Supervisor's
	// default of 1024.
	TailfLimit int64 `deps:"optional"`
	// Binary describes the executable that the daemon is running.
	Binary func() Binary
	// Upgrade requests an in-place upgrade to the binary at path. An empty path selects the path from which the
	// daemon was started. Upgrade returns nil once the checks have passed and the upgrade will be attempted.
	Upgrade func(ctx context.Context, path string) error

	// UnsavedChanges returns the lasting changes that this node could not write to disk, and HasUnsavedTokens reports
	// whether a change to the tokens is among them. Neither blocks. StoredChanges reads the shared changes from disk.
	UnsavedChanges   func() []ops.Change
	StoredChanges    func() []ops.Change
	HasUnsavedTokens func() bool
	// StateDir is the state folder, whose free space ops.host reports. It is "" if the daemon has none.
	StateDir string `deps:"optional"`
	// History is the log of past events.
	History *history.Log
	// Crashes stores the crash reports.
	Crashes *crash.Store
	// Catalog lists the replicas that the node has run.
	Catalog *catalog.Catalog
	// Marks records when the lines of logs without timestamps were written. It is nil if the times are unknown.
	Marks *logfile.TimeIndex `deps:"optional"`
	// Directory lists the network endpoints of the services in the cluster.
	Directory *discovery.Directory
	// Problems lists the problems of the whole cluster.
	Problems doctor.Lister
	// Examine runs the checks of ops.doctor on this node and its cluster.
	Examine func(context.Context) doctor.List
	// Receivers tests notification receivers.
	Receivers Receivers

	// Running is the configuration with which the daemon started.
	Running *config.Config
	// ReadConfig parses a configuration file as the daemon would. An empty name selects the daemon's own file.
	ReadConfig func(file string) (*config.Config, error)
	// CheckRestart returns an error if the daemon could not restart with its current files.
	CheckRestart func() error
	// Editor shows and edits program sections.
	Editor *edit.Editor
	// Tokens stores the API tokens for scripts.
	Tokens *auth.Tokens
	// Members manages which nodes may belong to the cluster.
	Members Members

	// AppMethods are the methods of internal/apps/methods, which the core does not import.
	AppMethods []rpc.Method
	// Rollouts knows the versions of apps, and checks their front pages.
	Rollouts Rollouts
	// CatchUp returns a message while the programs wait for a roll-out that this node has missed, and "" otherwise.
	CatchUp func() string
	// AppData manages the data of apps.
	AppData AppData
	// Certificates describes domains.
	Certificates Certificates
	// Traffic describes the requests to domains.
	Traffic Traffic
	// AppliedIngress returns the [ingress] section in force, and the obstacle to a later one, if any.
	AppliedIngress func() (options config.Ingress, obstacle string)
}

// ClusterDeps holds the dependencies that only a node of a cluster has.
type ClusterDeps struct {
	Cluster Cluster
	// Options is the configuration of the cluster.
	Options *cluster.Config
	// Owners gives access to the leases of processes with the policy QUORUM.
	Owners Owners
	// Membership drains or removes this node.
	Membership drain.Membership
	// AuthorizeOnPeer asks another node whether the caller may perform an Action there.
	AuthorizeOnPeer func(ctx context.Context, identifier string, action any) error
	// CheckRestarts returns an error if any node could not restart with its current files.
	CheckRestarts func(context.Context) error
	// Statistics collects the resource usage of this node.
	Statistics *stats.Collector
	// Level is the log level that supvisors.change_log_level changes. If it is nil, the level of Log is used.
	Level *slog.LevelVar `deps:"optional"`
	// Disabilities persists which programs are disabled. If it is nil, that state is lost at a restart.
	Disabilities *supvisors.Disabilities `deps:"optional"`

	// ReloadRules rereads and applies the rules files whenever the configuration is reread.
	ReloadRules func() error
	// RulesProblems returns the problems that were found when the rules files were last read.
	RulesProblems func() *[]rules.Problem
	// RulesPaths returns the rules files that were last read, including those of sets.
	RulesPaths func() []string
}

// check returns an error that names each required field that is not set.
func (d Deps) check() error {
	err := checkRequiredFields(d)
	switch {
	case d.IsClustered:
		return errors.Join(err, checkRequiredFields(d.ClusterDeps))
	case !reflect.ValueOf(d.ClusterDeps).IsZero():
		return errors.Join(err, errors.New("api.Deps.IsClustered is false, but ClusterDeps is set"))
	}
	return err
}

// checkRequiredFields uses reflection, so that a new field of the struct deps is required without an entry in a list.
func checkRequiredFields(deps any) (err error) {
	for field, value := range reflect.ValueOf(deps).Fields() {
		if value.IsZero() && field.Tag.Get("deps") != "optional" {
			err = errors.Join(err, fmt.Errorf("api.Deps.%s is not set", field.Name))
		}
	}
	return err
}

// Cluster is the interface through which the RPC methods read the cluster state and send requests to the
// cluster.
type Cluster interface {
	View() *cluster.View
	Ask(ctx context.Context, r cluster.Request) (any, error)
	ReadRules(ctx context.Context) error
	Clock() node.Clock
	Request(ctx context.Context, method, identifier, path string, body []byte) (*http.Response, error)
	Call(ctx context.Context, identifier, method string, args ...any) (any, error)
}
