package api

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/rpc"
)

const (
	secretSetMethod    = "ops.secret_set"
	secretImportMethod = "ops.secret_import"
	secretListMethod   = "ops.secret_list"
	secretRemoveMethod = "ops.secret_remove"
)

func (o *operations) secretMethods() []rpc.Method {
	variable := rpc.Param{Name: "variable", Kind: rpc.String, Doc: "name of the secret"}
	value := rpc.Param{Name: "value", Kind: rpc.String, Secret: true, Doc: "up to 64 KiB, without a NUL byte"}
	change := rpc.Result{Kind: rpc.Struct, Doc: "whether programs get the secret", Type: ops.SecretChange{}}
	return []rpc.Method{
		{
			Name:   secretSetMethod,
			Doc:    "Set a secret variable for all programs and commands of an app, or of a set's group. It applies from their next start.",
			Access: rpc.Act,
			Params: []rpc.Param{param.Application, variable, value},
			Result: change,
			Fn:     o.setSecret,
		},
		{
			Name:   secretImportMethod,
			Doc:    "Set all variables of a dotenv file as secrets of an app, or none of them. Other secrets stay.",
			Access: rpc.Act,
			Params: []rpc.Param{
				param.Application,
				{Name: "text", Kind: rpc.String, Secret: true, Doc: "the content of the file"},
				{Name: "path", Kind: rpc.String, Optional: true, Default: ".env", Doc: "name of the file in messages"},
			},
			Result: rpc.Result{Kind: rpc.Struct, Doc: "the names that were set", Type: ops.SecretImport{}},
			Fn:     o.importSecrets,
		},
		{
			Name:   secretListMethod,
			Doc:    "List the secrets of an app, without their values.",
			Access: rpc.Read,
			Params: []rpc.Param{param.Application},
			Result: rpc.Result{Kind: rpc.Array, Doc: "the secrets, sorted by name", Type: []ops.SecretInfo(nil)},
			Fn:     o.listSecrets,
		},
		{
			Name:   secretRemoveMethod,
			Doc:    "Remove a secret of an app. Running programs keep it until their next start.",
			Access: rpc.Act,
			Params: []rpc.Param{param.Application, variable},
			Result: change,
			Fn:     o.removeSecret,
		},
	}
}

func (o *operations) listSecrets(ctx context.Context, a rpc.Args) (any, error) {
	view, err := o.viewForSecrets(ctx, a.String(0))
	if err != nil {
		return nil, err
	}
	list := []ops.SecretInfo{}
	for _, r := range view.Settings.List(a.String(0), settings.Secret) {
		changed := time.UnixMicro(r.Clock).UTC().Format(time.RFC3339)
		list = append(list, ops.SecretInfo{Name: r.Name, Changed: changed, By: r.By.String()})
	}
	return list, nil
}

func (o *operations) setSecret(ctx context.Context, a rpc.Args) (any, error) {
	if err := auth.RequirePrivateConnection(ctx); err != nil {
		return nil, err
	}
	return o.changeSecret(ctx, settings.Record{Key: secretKey(a), Secret: secret.String(a.String(2))})
}

func (o *operations) removeSecret(ctx context.Context, a rpc.Args) (any, error) {
	return o.changeSecret(ctx, settings.Record{Key: secretKey(a), IsRemoved: true})
}

func secretKey(a rpc.Args) settings.Key {
	return settings.Key{Application: a.String(0), Kind: settings.Secret, Name: a.String(1)}
}

// DescribeChangedSecret names the secrets that a successful call has changed. It returns "" for other methods.
func DescribeChangedSecret(m *rpc.Method, a rpc.Args) string {
	switch m.Name {
	case secretSetMethod, secretRemoveMethod:
		return "secret " + secretKey(a).Name
	case secretImportMethod:
		return describeImportedSecrets(a.String(1))
	}
	return ""
}

// changeSecret checks and stores a secret or its removal.
func (o *operations) changeSecret(ctx context.Context, r settings.Record) (any, error) {
	app := r.Application
	view, receiver, err := o.admitSecretChange(ctx, app)
	if err != nil {
		return nil, err
	}
	if err := settings.CheckSecret(r); err != nil {
		return nil, rpc.NewFault(rpc.IncorrectParameters, err.Error())
	}
	_, exists := view.Settings.Get(r.Key)
	if r.IsRemoved && !exists && !o.rollouts.HasDisplacedSecret(ctx, app, r.Name) {
		return nil, rpc.NewFault(rpc.BadName, app+" has no secret "+r.Name)
	}
	covered, err := o.storeSecrets(ctx, r)
	if err != nil {
		return nil, err
	}
	change := ops.SecretChange{IsDeployed: receiver != noReceiver, Covered: covered}
	if !r.IsRemoved {
		change.Warnings = warnOfSecretsOn07(view, receiver)
	}
	return change, nil
}

// A secretReceiver says what gets the secrets of a name.
type secretReceiver int

const (
	noReceiver secretReceiver = iota
	appReceiver
	setReceiver // A set defines a group of that name.
)

// admitSecretChange returns an error unless the caller may change the secrets of a name.
func (o *operations) admitSecretChange(ctx context.Context, name string) (*cluster.View, secretReceiver, error) {
	view, err := o.viewForSecrets(ctx, name)
	if err != nil {
		return nil, noReceiver, err
	}
	receiver := noReceiver
	switch {
	case o.rollouts.IsGroupOfSet(name):
		receiver = setReceiver
	case o.isAppDeployed(view, name):
		receiver = appReceiver
	}
	return view, receiver, o.authorizeSecretChange(ctx, name, receiver)
}

// storeSecrets makes one change of the settings, which each node receives and saves as a whole, and waits until all
// nodes that are up have it on disk. It returns the names that a certificate among the secrets covers.
func (o *operations) storeSecrets(ctx context.Context, secrets ...settings.Record) (covered []string, err error) {
	var change cluster.ChangeSettings
	for _, r := range secrets {
		records := []settings.Record{r}
		if r.Name == settings.OwnCertificate {
			records, covered, err = o.prepareOwnCertificate(ctx, r)
			if err != nil {
				return nil, err
			}
		}
		change.Records = append(change.Records, records...)
	}
	_, err = o.scheduler.Ask(ctx, change)
	return covered, err
}

// isAppDeployed reports whether any node has a version of the app.
func (o *operations) isAppDeployed(view *cluster.View, app string) bool {
	for _, p := range view.ProgramsOf(app) {
		for _, offer := range p.Offers {
			if offer.Version > 0 {
				return true
			}
		}
	}
	_, isLocal := o.sup.Loaded().App(app)
	return isLocal
}

// viewForSecrets makes the checks that all methods for secrets share, and returns the state of the cluster.
func (o *operations) viewForSecrets(ctx context.Context, app string) (*cluster.View, error) {
	if !caller.IsAuthenticated(ctx) {
		return nil, rpc.NewFault(rpc.Forbidden, "secrets need a login, or root or the daemon's user on the Unix socket")
	}
	if err := config.CheckName(app); err != nil {
		return nil, rpc.NewFault(rpc.IncorrectParameters, err.Error())
	}
	return o.awaitReplicaView(ctx)
}

// authorizeSecretChange asks all nodes, because all of them store the secrets. An operator may change only those of a
// deployed app: the programs of a set can run as any user, whose rights a variable such as LD_PRELOAD would give away.
func (o *operations) authorizeSecretChange(ctx context.Context, app string, receiver secretReceiver) error {
	action := Action{Role: rpc.Admin.Role(), Processes: []string{app + ":*"}, SecretsOf: app}
	switch {
	case receiver == appReceiver:
		action.Role = rpc.Act.Role()
	case rpc.Permit(ctx, rpc.Admin) == nil:
	case receiver == setReceiver:
		return rpc.NewFault(rpc.Forbidden, "only an admin may change the secrets of "+app+", because it belongs to a set")
	default:
		return rpc.NewFault(rpc.Forbidden, "only an admin may change the secrets of "+app+" before its first deploy")
	}
	if err := Authorize(ctx, o.sup, action); err != nil {
		return err
	}
	actions := map[string]Action{}
	for identifier := range allNodes(call{view: o.nodes.View()}) {
		actions[identifier] = action
	}
	return o.authorizeOnNodes(ctx, actions)
}

// authorizeSecretsOf refuses an operator if the secrets of an app reach a local program of another user.
func authorizeSecretsOf(ctx context.Context, sup *supervisor.Supervisor, app string) error {
	if app == "" || rpc.Permit(ctx, rpc.Admin) == nil {
		return nil
	}
	for _, group := range sup.Active() {
		if group.App != app {
			continue
		}
		specs := slices.Clone(group.Specs)
		for _, program := range group.Replicated {
			// A template without a valid spec cannot start a replica.
			if spec, err := program.Spec(0, 0); err == nil {
				specs = append(specs, spec)
			}
		}
		if i := slices.IndexFunc(specs, child.RunsAsOtherUser); i >= 0 {
			return rpc.NewFault(rpc.Forbidden, fmt.Sprintf(
				"only an admin may change the secrets of %s, because its program %s runs as another user",
				app, specs[i].Program))
		}
	}
	return nil
}

// checkForwardable refuses to pass a secret on to another daemon, because that connection may be unencrypted.
func checkForwardable(method string, args rpc.Args) error {
	methods := []string{method}
	if method == "system.multicall" {
		for _, entry := range args.Array(0) {
			call, _ := entry.(rpc.Map)
			name, _ := call.Get("methodName")
			methods = append(methods, param.Text(name))
		}
	}
	for _, name := range methods {
		if ops.TraitsOf(name).CarriesSecret {
			return rpc.NewFault(rpc.IncorrectParameters, name+" cannot be forwarded: call it directly on any node")
		}
	}
	return nil
}
