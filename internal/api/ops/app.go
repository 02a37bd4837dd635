package ops

import (
	"slices"

	"github.com/supvisors/supvisors/internal/lib/git"
)

// App is an application with replicas or managed processes in the result of ops.apps.
type App struct {
	Name string `xmlrpc:"name"`
	// Version is 0 for an application that was not deployed as an app.
	Version int `xmlrpc:"version"`
	// Commit is the Git commit of the version, or nil if it is unknown.
	Commit *git.Commit `xmlrpc:"commit,omitempty"`
	// Deployed is the Unix time of the first roll-out of the version, or 0 if it is unknown.
	Deployed int64 `xmlrpc:"deployed,omitempty"`
	// Health is the first that applies of deploying, down, degraded, stopped and ok.
	Health string `xmlrpc:"health,omitempty"`
	// State is like Health, but has degraded in place of down.
	State    string       `xmlrpc:"state"`
	Programs []AppProgram `xmlrpc:"programs"`
	// Data is the Data.Summary of a sticky app.
	Data string `xmlrpc:"data,omitempty"`
	// DataWithAbsence is the result of Data.SummaryWithAbsence, which says why the data node is down. It is "" unless a
	// user took the data node down.
	DataWithAbsence string `xmlrpc:"data_with_absence,omitempty"`
	// SpreadNote is the result of ExplainNoSpread. It is "" unless a sticky app has replicas that could use other nodes.
	SpreadNote string `xmlrpc:"spread_note,omitempty"`
	// StickyNote names a file and the option disposable. It is "" unless written files have made the app sticky.
	StickyNote string `xmlrpc:"sticky_note,omitempty"`
	// Problems has the open problems of the application, the most severe first.
	Problems []Problem `xmlrpc:"problems,omitempty"`
	// Unknown has the nicks of the nodes whose own findings are not known.
	Unknown []string `xmlrpc:"unknown,omitempty"`
}

// HasOnlyManaged reports whether the application has managed processes, and no program with replicas.
func (a App) HasOnlyManaged() bool {
	return len(a.Programs) > 0 && !slices.ContainsFunc(a.Programs, func(p AppProgram) bool { return !p.IsManaged })
}

// HasManaged reports whether the application has managed processes.
func (a App) HasManaged() bool {
	return slices.ContainsFunc(a.Programs, func(p AppProgram) bool { return p.IsManaged })
}

// IsFailing reports whether the application is degraded or down, unless it has only managed processes and none of them
// should run, now or by a schedule.
func (a App) IsFailing() bool {
	shouldRun := func(p AppProgram) bool { return p.Desired > 0 || p.NextRun != 0 }
	return a.State == "degraded" && (!a.HasOnlyManaged() || slices.ContainsFunc(a.Programs, shouldRun))
}

// AppProgram is a program of an App. Stopped replicas and jobs count neither as desired nor as running.
type AppProgram struct {
	Name     string       `xmlrpc:"name"`
	Desired  int          `xmlrpc:"desired"`
	Running  int          `xmlrpc:"running"`
	Replicas []AppReplica `xmlrpc:"replicas"`
	// IsManaged is true if the program stands for one managed process. Replicas then has its current copies.
	IsManaged bool `xmlrpc:"managed,omitempty"`
	// Unhealthy counts the running replicas that fail a health check.
	Unhealthy int `xmlrpc:"unhealthy"`
	// Health and Problem are the results of doctor.List.Health.
	Health  string `xmlrpc:"health"`
	Problem string `xmlrpc:"problem,omitempty"`
	// NextRun is the Unix time of a job's next run, or 0.
	NextRun int64 `xmlrpc:"next_run,omitempty"`
	// Domains and Traffic are nil for a program without a domain.
	Domains []Domain `xmlrpc:"domains,omitempty"`
	Traffic *Traffic `xmlrpc:"traffic,omitempty"`
}

// AppReplica is a replica of an AppProgram.
type AppReplica struct {
	Name string `xmlrpc:"name"`
	// Node is the nick of the node that holds the replica, or "" while the replica is pending.
	Node    string `xmlrpc:"node"`
	State   string `xmlrpc:"state"`
	PID     int    `xmlrpc:"pid"`
	Port    int    `xmlrpc:"port"`
	Version int    `xmlrpc:"version"`
	// Reason says why the replica does not run, is unhealthy or is outdated, or how the last run of a job has failed.
	Reason string `xmlrpc:"reason"`
	// IsSpare marks the extra replica of a deploy, a restart or a drain, which is neither desired nor counted as running.
	IsSpare bool `xmlrpc:"spare,omitempty"`
}

// ScaledProgram is an element of the result of ops.scale.
type ScaledProgram struct {
	Name string `xmlrpc:"name"`
	// Before and Count are the number of replicas before and after the call.
	Before int `xmlrpc:"before"`
	Count  int `xmlrpc:"count"`
}

// ReplicaMove is an element of the result of ops.rebalance. From and To are nicks of nodes.
type ReplicaMove struct {
	Name string `xmlrpc:"name"`
	From string `xmlrpc:"from"`
	To   string `xmlrpc:"to"`
	// Warnings names the files that the app has written on the former node, and a bad page on the new one.
	Warnings []string `xmlrpc:"warnings,omitempty"`
}
