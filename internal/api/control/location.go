package control

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// Location says where a managed process runs, as ops.locate reports it.
type Location ops.ProcessLocation

// IsRemote reports whether the process runs, but not on the server.
func (l Location) IsRemote() bool { return len(l.Running) > 0 && !slices.Contains(l.Running, l.Node) }

// awaitsStart reports whether the process is down, and the cluster has already decided to start it.
func (l Location) awaitsStart() bool { return l.IsPending && len(l.Running) == 0 }

// LogNodes returns the nodes that have the current output of the process: where it runs, or else where it ran last.
// It returns nil if that is only the server.
func (l Location) LogNodes() []string {
	nodes := l.Running
	if len(nodes) == 0 && l.Last != "" {
		nodes = []string{l.Last}
	}
	if slices.Equal(nodes, []string{l.Node}) {
		return nil
	}
	return nodes
}

// Locations maps the short names of managed processes to their locations. A map must not be modified after its
// creation, because the operations for several nodes share it.
type Locations map[string]Location

// Find returns the location of the process that a user has named. The result is false unless the process is managed.
func (all Locations) Find(name string) (Location, bool) {
	l, isManaged := all[process.ParseNamespec(name).String()]
	return l, isManaged
}

// Names returns the sorted names of the processes that pass a filter.
func (all Locations) Names(keep func(Location) bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(name string) bool { return !keep(all[name]) })
}

// selectedBy returns the sorted names of the processes that "all", "group:*" or a process name selects.
func (all Locations) selectedBy(word string) []string {
	if IsSelection(word) {
		return all.Names(func(l Location) bool { return Selects(word, shortName(l.Group, l.Name)) })
	}
	if _, isManaged := all.Find(word); isManaged {
		return []string{process.ParseNamespec(word).String()}
	}
	return nil
}

// IsApplication reports whether a word is the bare name of a managed application, and not also the name of a process.
func (all Locations) IsApplication(word string) bool {
	if _, isProcess := all[word]; isProcess || word == "all" {
		return false
	}
	for _, l := range all {
		if l.Group == word {
			return true
		}
	}
	return false
}

// ExpandApplications replaces the bare name of each managed application with "name:*", also in an exclusion.
func (all Locations) ExpandApplications(words []string) []string {
	expanded, _ := all.expandApplicationsIf(words, func(string) bool { return true })
	return expanded
}

// expandApplicationsIf is like ExpandApplications, but expands only the applications for which keep returns true. It
// also returns the names of those applications, unless they appear only in an exclusion.
func (all Locations) expandApplicationsIf(words []string, keep func(string) bool) (expanded, named []string) {
	expanded = slices.Clone(words)
	for i, word := range words {
		name, isExclusion := strings.CutPrefix(word, "!")
		if !all.IsApplication(name) || !keep(name) {
			continue
		}
		expanded[i] += ":*"
		if !isExclusion {
			named = append(named, name)
		}
	}
	return expanded, named
}

// NewLocations indexes the result of ops.locate.
func NewLocations(list []Location) Locations {
	all := make(Locations, len(list))
	for _, l := range list {
		all[shortName(l.Group, l.Name)] = l
	}
	return all
}

// Locate asks the server where the managed processes run. A server without a cluster has none.
func Locate(ctx context.Context, call CallFunc) (Locations, error) {
	var list []Location
	err := call(ctx, "", "ops.locate", &list)
	// During shutdown, the next call receives the same fault and reports it.
	if code := faultCode(err); err != nil && code != rpc.ShutdownState && code != rpc.UnknownMethod {
		return nil, fmt.Errorf("cannot find out where the processes run: %w", err)
	}
	return NewLocations(list), nil
}

// processInfo is the part of Supervisor's process info that an operation needs.
type processInfo struct {
	ProcessName
	State int `xmlrpc:"state"`
}

// relocate reads the locations again, and reports whether the server has returned any. Otherwise the old ones stay.
func (o *operation) relocate(ctx context.Context) bool {
	locations, err := Locate(ctx, o.runner.Call)
	if err != nil || len(locations) == 0 {
		return false
	}
	o.locations = locations
	return true
}

// confirmLocations refreshes the locations of the selected processes by querying the nodes that run them, or
// ran them last. The server learns of a change with a short delay, which would mislead a command that directly
// follows another. The entries for a node that does not respond stay unchanged.
func (o *operation) confirmLocations(ctx context.Context, words []string) {
	o.silentNodes = nil
	var nodes []string
	for name, l := range o.locations {
		if slices.ContainsFunc(words, func(word string) bool { return Selects(word, name) }) {
			nodes = append(nodes, l.LogNodes()...)
		}
	}
	if len(nodes) == 0 {
		return
	}
	nodes = slices.Compact(slices.Sorted(slices.Values(nodes)))
	var responses []struct {
		Node  string        `xmlrpc:"node"`
		Value []processInfo `xmlrpc:"value"`
		Code  int           `xmlrpc:"code"`
		Error string        `xmlrpc:"error"`
	}
	_ = o.runner.Call(ctx, "", "ops.on", &responses, strings.Join(nodes, ","), "supervisor.getAllProcessInfo")
	o.locations = maps.Clone(o.locations)
	for _, response := range responses {
		node := response.Node
		// A node that shuts down has a fault for every call, and is about to stop its processes.
		if response.Error != "" && (response.Code == 0 || response.Code == rpc.ShutdownState) {
			o.silentNodes = append(o.silentNodes, node)
		}
		for _, info := range response.Value {
			l, isManaged := o.locations[info.Namespec()]
			if !isManaged {
				continue
			}
			l.Running = slices.DeleteFunc(slices.Clone(l.Running), func(other string) bool { return other == node })
			if !process.State(info.State).IsStopped() {
				l.Running = append(l.Running, node)
			}
			o.locations[info.Namespec()] = l
		}
	}
}

// recordMoves records which processes have started on additional nodes since the command began. It ignores
// errors, because a restart must still start the processes that it has stopped.
func (o *operation) recordMoves(ctx context.Context) {
	if len(o.locations) == 0 {
		return
	}
	now, _ := Locate(ctx, o.runner.Call)
	o.movedTo = map[string][]string{}
	for name, l := range o.locations {
		for _, node := range now[name].Running {
			if !slices.Contains(l.Running, node) {
				o.movedTo[name] = append(o.movedTo[name], node)
			}
		}
	}
}
