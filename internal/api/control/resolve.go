package control

import (
	"cmp"
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/process"
)

// selection holds what the names of a request stand for.
type selection struct {
	// replicas has the replicated programs that the request may concern, as they were when it began.
	replicas Programs
	// namedApps lists the apps and the other groups with replicas that the user has given by their bare name.
	namedApps []string
	// namedApplications is like namedApps for the applications with rules.
	namedApplications []string
	// unnamedJobs holds the scheduled jobs that the user did not name. A start only resumes their schedule.
	unnamedJobs map[string]bool
}

func (s selection) isUnnamedJob(name string) bool {
	return s.unnamedJobs[process.ParseNamespec(name).String()]
}

// isInNamedApp reports whether a word selects replicas of a group that the user has given by its bare name.
func (s selection) isInNamedApp(word string) bool {
	return word != "all" && slices.Contains(s.namedApps, process.ParseNamespec(word).Group) && s.replicas.Has(word)
}

// selectsOnlyReplicas reports whether word is a "group:*" that stands for the bare name of a group with replicas. That
// name selects none of the group's other processes.
func (o *operation) selectsOnlyReplicas(word string) bool {
	return o.isInNamedApp(word) && o.skipsTasksOf(word)
}

// resolve sets o.selection, and returns the names of the request without patterns and bare names of apps or
// applications. It returns no names if it refuses the request.
func (o *operation) resolve(ctx context.Context, verb ops.Verb) (names []string, err error) {
	if err := o.loadReplicas(ctx, verb); err != nil {
		return nil, err
	}
	o.namedApps = slices.DeleteFunc(slices.Clone(o.request.Typed), func(word string) bool { return !o.replicas.isApp(word) })
	names = o.expandApplications(verb, o.replicas.ExpandApps(o.request.Names))
	// The methods for a group and for all processes leave out jobs themselves.
	isOneByOne := len(o.locations) > 0 || len(o.replicas) > 0 || o.request.IsRolling || o.runner.MayStart != nil
	mayCoverJobs := slices.ContainsFunc(o.request.Typed, IsPattern) || len(o.namedApps)+len(o.namedApplications) > 0 ||
		isOneByOne && slices.ContainsFunc(o.request.Typed, IsSelection)
	if mayCoverJobs && (verb == ops.Start || verb == ops.Restart) {
		o.unnamedJobs, err = UnnamedJobs(ctx, o.runner.Call, o.node, o.typedProcesses())
	}
	if err == nil && !o.request.IsLocal && !o.runner.NamesApplications && slices.ContainsFunc(names, IsPattern) {
		names, err = o.expandPatterns(ctx, verb, names)
	}
	if err == nil && o.refusesSoak(names) {
		return nil, nil
	}
	return names, err
}

// expandPatterns returns the names of the processes that names and patterns select.
func (o *operation) expandPatterns(ctx context.Context, verb ops.Verb, names []string) ([]string, error) {
	known, err := localNames(ctx, o.runner.Call, o.node)
	// Managed processes and replicas on other nodes are added, because the server may lack them.
	isElsewhere := func(l Location) bool {
		mayStartLater := l.IsPending || l.IsDesired
		return l.IsRemote() || verb == ops.Stop && mayStartLater || slices.Contains(o.namedApplications, l.Group)
	}
	for _, name := range append(o.locations.Names(isElsewhere), o.replicas.Names()...) {
		if !o.isOnOneNode() && !slices.Contains(known, name) {
			known = append(known, name)
		}
	}
	names = slices.DeleteFunc(SelectNames(known, o.replicas.Expand(names)), func(name string) bool {
		isInGroup := slices.Contains(o.namedApps, process.ParseNamespec(name).Group)
		return isInGroup && !o.replicas.Has(name) && !o.isSelectedByName(name)
	})
	if verb == ops.Start || verb == ops.Restart {
		names = o.dropUnnamedTasks(names)
		names = slices.DeleteFunc(names, func(name string) bool { return o.isKeptForUsers(name, verb == ops.Restart) })
	}
	return names, err
}

// isOnOneNode reports whether the operation leaves the processes of other nodes alone.
func (o *operation) isOnOneNode() bool { return o.node != "" || o.request.IsLocal }

func (o *operation) loadReplicas(ctx context.Context, verb ops.Verb) (err error) {
	words := o.request.Names
	isAll := slices.Contains(words, "all")
	// Supervisor's methods for all processes cover the replicas of the node. But none of them restarts, and none can
	// skip a managed process or run a task that the user has named too.
	maySkip := func(l Location) bool {
		return l.isFinishedStep() || o.routeOf(startAction, shortName(l.Group, l.Name)).rejection != ""
	}
	if isAll && verb != ops.Restart && (verb != ops.Start || len(words) == 1 && len(o.locations.Names(maySkip)) == 0) {
		return nil
	}
	var groups []string
	if !isAll && !slices.ContainsFunc(words, IsPattern) {
		for _, word := range words {
			groups = append(groups, process.ParseNamespec(word).Group)
		}
	}
	o.replicas, err = FetchPrograms(ctx, o.runner.Call, o.node, groups)
	if o.runner.HasLocalNames {
		o.replicas = o.replicas.WithoutLocalNames(words)
	}
	return err
}

// UnnamedJobs returns the set of the scheduled jobs that are not among words. Supervisor has no jobs.
func UnnamedJobs(ctx context.Context, call CallFunc, node string, words []string) (map[string]bool, error) {
	var jobs []ProcessName
	if err := call(ctx, node, "ops.getJobs", &jobs); err != nil && faultCode(err) == 0 {
		return nil, err
	}
	unnamed := map[string]bool{}
	for _, job := range jobs {
		unnamed[job.Namespec()] = true
	}
	for _, word := range words {
		delete(unnamed, process.ParseNamespec(word).String())
	}
	return unnamed, nil
}

// localNames returns the names of the node's processes, in the order of status.
func localNames(ctx context.Context, call CallFunc, node string) (names []string, err error) {
	var infos []ProcessName
	err = call(ctx, node, "supervisor.getAllProcessInfo", &infos)
	for _, info := range infos {
		names = append(names, info.Namespec())
	}
	return names, err
}

// LocalMembers returns the node's processes that "all" or "group:*" selects, in the order of their priority. It omits
// the given replicas.
func LocalMembers(ctx context.Context, call CallFunc, node, word string, replicas Programs) ([]string, error) {
	list, err := localNames(ctx, call, node)
	if err != nil {
		return nil, err
	}
	list = slices.DeleteFunc(list, func(name string) bool { return !Selects(word, name) || replicas.Has(name) })
	var configured []struct {
		ProcessName
		GroupPriority int `xmlrpc:"group_prio"`
		Priority      int `xmlrpc:"process_prio"`
	}
	if err := call(ctx, node, "supervisor.getAllConfigInfo", &configured); err != nil {
		return nil, err
	}
	priority := map[string][]int{}
	for _, info := range configured {
		priority[info.Namespec()] = []int{info.GroupPriority, info.Priority}
	}
	slices.SortStableFunc(list, func(a, b string) int { return slices.Compare(priority[a], priority[b]) })
	return list, nil
}

// members returns the processes other than replicas that word selects, in start order. "all" selects the processes of
// one node, and "group:*" selects those of the group on any node.
func (o *operation) members(ctx context.Context, word string) ([]string, error) {
	switch {
	case o.selectsOnlyReplicas(word):
		return nil, nil
	case IsSelection(word):
	case o.replicas.Has(word):
		return nil, nil
	default:
		return []string{word}, nil
	}
	list, err := LocalMembers(ctx, o.runner.Call, o.node, word, o.replicas)
	if err != nil || word == "all" {
		return list, err
	}
	for _, name := range o.locations.Names(Location.IsRemote) {
		if !o.isOnOneNode() && Selects(word, name) && !slices.Contains(list, name) {
			list = append(list, name)
		}
	}
	if len(list) == 0 && !o.replicas.Has(word) {
		o.reportNoGroup(stopAction, process.ParseNamespec(word).Group)
	}
	slices.SortStableFunc(list, func(a, b string) int {
		return cmp.Compare(o.locations[a].StartSequence, o.locations[b].StartSequence)
	})
	return list, nil
}
