package deploy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rpc"
)

var (
	errFirstNeedsAdmin    = rpc.NewFault(rpc.Forbidden, "the first version of an app requires the admin role")
	errUndeployNeedsAdmin = rpc.NewFault(rpc.Forbidden, "undeploy requires the admin role")
)

// requireLogin returns a FORBIDDEN fault unless the caller has logged in, or is root or the daemon's user on the
// Unix socket.
func requireLogin(ctx context.Context) error {
	if !caller.IsAuthenticated(ctx) {
		return rpc.NewFault(rpc.Forbidden,
			"this command needs a login: add a user to the daemon, or use its Unix socket as root or as its user")
	}
	return nil
}

// checkAppScope returns a FORBIDDEN fault unless the caller may access all programs of an app.
func checkAppScope(ctx context.Context, name string) error {
	if !caller.From(ctx).MayAccessAll(name) {
		return rpc.NewFault(rpc.Forbidden, "this user needs access to all programs of the app "+name)
	}
	return nil
}

// authorizeApp returns a FORBIDDEN fault unless the caller is at least an operator of an app.
func authorizeApp(ctx context.Context, name string) error {
	if fault := rpc.Permit(ctx, rpc.Act); fault != nil {
		return fault
	}
	return cmp.Or(checkAppScope(ctx, name), requireLogin(ctx))
}

// isAdmin reports whether a client had the role admin, for all programs, on the node that it called.
func isAdmin(client caller.Caller) bool {
	ctx := auth.WithRoleLimit(caller.With(context.Background(), client))
	return client.Programs == "" && rpc.Permit(ctx, rpc.Admin) == nil
}

// isAdminHere is like isAdmin for this node, whose own user sections may be stricter.
func (l *localNode) isAdminHere(client caller.Caller) bool {
	client, err := l.Gate.Admit(client)
	return err == nil && isAdmin(client)
}

// checkLimits returns an error unless the client is an admin, or a manifest stays within that of an admin.
func (a *apps) checkLimits(ctx context.Context, client caller.Caller, name, adminSum string, manifest files) error {
	switch {
	case a.local.isAdminHere(client):
		return nil
	case adminSum == "":
		return errors.New(errFirstNeedsAdmin.Text)
	}
	limits, err := a.fetchManifest(ctx, name, adminSum, "")
	if err != nil {
		return err
	}
	return config.CheckOperatorChange(config.AppManifest(limits), config.AppManifest(manifest))
}

// authorizeVersion applies checkLimits to the author of a stored version. The node may have missed the preflight.
func (a *apps) authorizeVersion(ctx context.Context, t rollout.Task) error {
	name, author := t.Rollout.Subject.Name(), t.Rollout.AuthorOf(t.Version)
	manifest, err := a.readManifest(name, t.Version.App.ManifestSum)
	if err != nil {
		return err
	}
	if err := a.checkLimits(ctx, author, name, limitingSum(t), manifest); err != nil {
		return fmt.Errorf("it was deployed by %s: %w", author, err)
	}
	return nil
}

// limitingSum returns the checksum of the manifest that limits the author of a task's version, if the author is no admin
// on this node.
func limitingSum(t rollout.Task) string {
	if isAdmin(t.Rollout.AuthorOf(t.Version)) { // If this node lowers the role, the version must not set its own limits.
		return t.Inventory.Committed.App.AdminSum
	}
	return t.Version.App.AdminSum
}

// operatorsOf returns the sorted names of the non-admin users, tokens and proxy logins that may deploy an app.
func (a *apps) operatorsOf(name string) (operators []string) {
	cfg := a.local.Supervisor.Loaded()
	if cfg.ProxyLogin != nil && len(cfg.ProxyLogin.Operate) > 0 {
		operators = append(operators, "[proxy_login]")
	}
	users := slices.Clone(cfg.Users)
	if tokens := a.local.Gate.Tokens; tokens != nil {
		for _, token := range tokens.List() {
			users = append(users, config.User{Name: "token:" + token.Name, Role: token.Role, Programs: token.Programs})
		}
	}
	for _, u := range users {
		client := caller.Caller{Programs: strings.Join(u.Programs, ",")}
		if rpc.AccessOf(u.Role) == rpc.Act && u.AppliesTo(a.local.NodeName) && client.MayAccessAll(name) {
			operators = append(operators, u.Name)
		}
	}
	slices.Sort(operators)
	return operators
}

// sharedUsers reports, for the doctor command, each system user that apps with different operators share.
// unprotectedHost covers the daemon's own user.
func (a *apps) sharedUsers() (problems []doctor.Problem) {
	all := a.local.Supervisor.Loaded().Apps
	isChecked := map[int]bool{}
	for _, app := range all {
		if isChecked[app.UID] {
			continue
		}
		isChecked[app.UID] = true
		var names []string
		for _, other := range all {
			if slices.Contains(other.Users, app.UID) {
				names = append(names, other.Name)
			}
		}
		operators := a.operatorsOf(app.Name)
		if !slices.ContainsFunc(names, func(name string) bool { return !slices.Equal(a.operatorsOf(name), operators) }) {
			continue
		}
		problems = append(problems, doctor.Problem{
			Severity: doctor.Warning,
			Check:    doctor.Access,
			Problem: "the apps " + listNames(names) + " have different operators but share the user " + app.User +
				", so each can read the secrets and change the files of the others",
			Hint:     "remove user from their files and deploy them as an admin: each app then gets its own account",
			Instance: "user " + app.User,
		})
	}
	return problems
}

// unprotectedHost reports, for the doctor command, the apps whose operators can act with the rights of the daemon.
func (a *apps) unprotectedHost() []doctor.Problem {
	var names []string
	for _, app := range a.local.Supervisor.Loaded().Apps {
		if app.UID <= 0 && len(a.operatorsOf(app.Name)) > 0 {
			names = append(names, app.Name)
		}
	}
	if names == nil {
		return nil
	}
	return []doctor.Problem{{
		Severity: doctor.Warning,
		Check:    doctor.Access,
		Problem: "the limits for operators do not protect this host: whoever may deploy " + listNames(names) +
			" runs code as the daemon's user",
		Hint:     "run the daemon as root, and do not set user=root in [app:NAME]",
		Instance: "operators",
	}}
}
