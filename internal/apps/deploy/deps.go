package deploy

import (
	"context"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/api/why"
	"github.com/supvisors/supvisors/internal/cluster/discovery"
	"github.com/supvisors/supvisors/internal/cluster/node/enroll"
	"github.com/supvisors/supvisors/internal/daemon/actionlog"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// Deps holds the dependencies of the part.
type Deps struct {
	*base.Env
	*base.Hooks
	State      *state.Folder
	History    *history.Log
	Crashes    *crash.Store
	Actions    *actionlog.Recorder
	Gate       *auth.Gate
	Cluster    *clusternode.Cluster // Cluster is nil for a standalone daemon.
	Scheduler  clusternode.Scheduler
	NodeName   string
	Loader     *configfiles.Loader
	Supervisor *supervisor.Supervisor
	Children   *child.System
	Traffic    Traffic
	Data       DataKeeper
	// Enrollment admits new hosts. It is nil if the node has no certificate.
	Enrollment *enroll.Manager
	// StopCommands ends the one-off commands of an app, and waits for their end.
	StopCommands func(app string)
	// TryIngressPorts returns an error if this node cannot open a port of its [ingress] section.
	TryIngressPorts func(context.Context) error
	// ExpectApp makes the ingress forward an app's requests to other nodes while this node is still installing the app.
	ExpectApp func(app, manifestSum string)
	// CheckWildcard returns an error if this node lacks the certificate to serve a wildcard of an app over HTTPS.
	CheckWildcard func(app, wildcard string) error

	// startGate is the result of CaughtUp. It is set by Open.
	startGate <-chan struct{}
	// explainProcess and directory are set by Connect.
	explainProcess why.ProcessExplainer
	directory      *discovery.Directory
}

// Templates lets a roll-out write the target files of [template:x] sections at the right moment, and roll them back.
type Templates interface {
	// SaveTarget stores the current content of a target file in folder, or records that the file is missing. It
	// keeps an earlier copy in that folder.
	SaveTarget(target, folder string) error
	// Write restores the targets in restore from folder, loads the templates of the last reread, and updates all
	// targets. It returns the error of each template that was not applied, by template name.
	Write(ctx context.Context, restore []string, folder string) (map[string]error, error)
	// Unapplied returns, by template name, why templates are not applied: the last write failed, or the target has
	// been edited or removed since then. It changes no files.
	Unapplied() map[string]error
}

// NewPart returns a part that is ready to be opened.
func NewPart(deps Deps) *Part {
	ctx, stop := context.WithCancel(context.Background())
	local := newLocalNode(ctx, &deps)
	peers := peerClient{topology: newTopology(deps), self: deps.NodeName, cluster: deps.Cluster}
	p := &Part{driver: driver{localNode: local, peerClient: peers, deps: &deps, stop: stop}}
	p.fetcher = fetcher{peers: peers, snapshot: p.snapshot, openLocal: p.openAnyContent}
	p.commands = commandRunner{local: local, peers: peers, scheduler: deps.Scheduler, children: deps.Children}
	p.pages = p.newPageJudge()
	p.kinds = p.connectKinds()
	return p
}

// Connect supplies the results of the parts that open later because they depend on this part. It must be called
// before the daemon serves requests.
func (p *Part) Connect(explain why.ProcessExplainer, directory *discovery.Directory, templates Templates) {
	p.deps.explainProcess = explain
	p.deps.directory = directory
	p.sets.directory, p.sets.templates = directory, templates
	p.apps.directory, p.apps.templates = directory, templates
}

// CaughtUp returns a channel that is closed when the node has fetched the sets and releases that it missed. Neither
// autostart nor the cluster may start a program before then.
func (p *Part) CaughtUp() <-chan struct{} { return p.deps.startGate }
