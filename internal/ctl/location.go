package ctl

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// location says where a managed process runs, as ops.locate reports it.
type location struct {
	Group string `xmlrpc:"group"`
	Name  string `xmlrpc:"name"`
	// Server is the nick of the node that responded.
	Server string `xmlrpc:"node"`
	// Running holds the nicks of the nodes on which the process is running.
	Running []string `xmlrpc:"running"`
	// Last is the node that started the process most recently, or empty if that is unknown.
	Last          string `xmlrpc:"last"`
	StartSequence int    `xmlrpc:"start_sequence"`
	// Doubt explains why Running may be incomplete. It is empty if Running is complete.
	Doubt string `xmlrpc:"doubt"`

	// movedTo has the nodes on which the process came up while a restart was stopping it.
	movedTo []string
}

// isRemote reports whether the process runs, but not on the server.
func (l location) isRemote() bool { return len(l.Running) > 0 && !slices.Contains(l.Running, l.Server) }

// logNodes returns the nodes that have the current output of the process: where it runs, or else where it ran last.
// It returns nil if that is only the server.
func (l location) logNodes() []string {
	nodes := l.Running
	if len(nodes) == 0 && l.Last != "" {
		nodes = []string{l.Last}
	}
	if slices.Equal(nodes, []string{l.Server}) {
		return nil
	}
	return nodes
}

// locations maps the short names of managed processes to their locations. A map must not be modified after its
// creation, because the controls for several nodes share it.
type locations map[string]location

// find returns the location of the process that a user has named. The result is false unless the process is managed.
func (all locations) find(name string) (location, bool) {
	l, isManaged := all[process.ParseNamespec(name).String()]
	return l, isManaged
}

// names returns the sorted names of the processes that pass a filter.
func (all locations) names(keep func(location) bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(name string) bool { return !keep(all[name]) })
}

// locate asks the server where the managed processes run. A server without a cluster has none.
func (c *control) locate(ctx context.Context) (locations, error) {
	server := c.forNode("")
	var list []location
	err := server.call(ctx, "ops.locate", &list)
	if isFault(err, rpc.UnknownMethod) {
		list, err = server.locateBySupvisors(ctx)
	}
	// During shutdown, the command itself will receive the same fault and report it.
	if isFault(err, rpc.ShutdownState) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("cannot find out where the processes run: %w", err)
	}
	return newLocations(list), nil
}

func newLocations(list []location) locations {
	all := make(locations, len(list))
	for _, l := range list {
		all[shortName(l.Group, l.Name)] = l
	}
	return all
}

// locateBySupvisors emulates ops.locate with the Supvisors API, for a server that lacks the method.
func (c *control) locateBySupvisors(ctx context.Context) ([]location, error) {
	err := c.call(ctx, "supvisors.get_api_version", nil)
	if isFault(err, rpc.UnknownMethod) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	state, err := c.callRecord(ctx, "supvisors.get_supvisors_state")
	if err != nil {
		return nil, err
	}
	server := state.text("nick_identifier")
	applications, err := c.callRecords(ctx, "supvisors.get_all_applications_info")
	if isFault(err, rpc.BadSupvisorsState) {
		return c.locateOnServer(ctx, server, "the cluster is in the state "+state.text("fsm_statename"))
	}
	if err != nil {
		return nil, err
	}
	nodes, err := c.callRecords(ctx, "supvisors.get_all_instances_info")
	if err != nil {
		return nil, err
	}
	infos, err := c.callRecords(ctx, "supvisors.get_all_process_info")
	if err != nil {
		return nil, err
	}
	nicks := map[string]string{}
	isManaged := map[string]bool{}
	for _, node := range nodes {
		nicks[node.text("identifier")] = node.text("nick_identifier")
	}
	for _, application := range applications {
		isManaged[application.text("application_name")] = application.boolean("managed")
	}
	var list []location
	for _, info := range infos {
		l := location{Group: info.text("application_name"), Name: info.text("process_name"), Server: server}
		for _, identifier := range info.strings("identifiers") {
			l.Running = append(l.Running, nicks[identifier])
		}
		switch managed, isVisible := isManaged[l.Group]; {
		case managed:
			list = append(list, l)
		case !isVisible && l.isRemote():
			// The application is hidden from users who may access only some of its programs.
			l.Doubt = "it runs on " + strings.Join(l.Running, ", ") +
				", and this login cannot see whether it is managed"
			l.Running = nil
			list = append(list, l)
		}
	}
	return list, nil
}

// locateOnServer returns locations for only the server's own processes, for a time when the cluster cannot be
// queried. Each location has Doubt set, because any of these processes may be managed.
func (c *control) locateOnServer(ctx context.Context, server, doubt string) ([]location, error) {
	infos, err := c.allProcesses(ctx)
	var list []location
	for _, info := range infos {
		l := location{Group: info.text("group"), Name: info.text("name"), Server: server, Doubt: doubt}
		if !process.State(info.number("state")).IsStopped() {
			l.Running = []string{server}
		}
		list = append(list, l)
	}
	return list, err
}

// confirmLocations refreshes the locations of the selected processes by querying the nodes that run them, or
// ran them last. The server learns of a change with a short delay, which would mislead a command that directly
// follows another. The entries for a node that does not respond stay unchanged.
func (c *control) confirmLocations(ctx context.Context, words []string) {
	var nodes []string
	for name, l := range c.locations {
		if slices.ContainsFunc(words, func(word string) bool { return selects(word, name) }) {
			nodes = append(nodes, l.logNodes()...)
		}
	}
	if len(nodes) == 0 {
		return
	}
	nodes = slices.Compact(slices.Sorted(slices.Values(nodes)))
	responses, _ := c.forNode("").callRecords(ctx, "ops.on", strings.Join(nodes, ","), "supervisor.getAllProcessInfo")
	c.locations = maps.Clone(c.locations)
	for _, response := range responses {
		node := response.text("node")
		for _, info := range response.structs("value") {
			l, isManaged := c.locations[info.namespec()]
			if !isManaged {
				continue
			}
			l.Running = slices.DeleteFunc(slices.Clone(l.Running), func(other string) bool { return other == node })
			if !process.State(info.number("state")).IsStopped() {
				l.Running = append(l.Running, node)
			}
			c.locations[info.namespec()] = l
		}
	}
}

// recordMoves records which processes have started on additional nodes since the command began. It ignores
// errors, because a restart must still start the processes that it has stopped.
func (c *control) recordMoves(ctx context.Context) {
	if len(c.locations) == 0 {
		return
	}
	now, _ := c.locate(ctx)
	current := maps.Clone(c.locations)
	for name, l := range current {
		for _, node := range now[name].Running {
			if !slices.Contains(l.Running, node) {
				l.movedTo = append(l.movedTo, node)
			}
		}
		current[name] = l
	}
	c.locations = current
}

// selects reports whether word, which is "all", "group:*" or a process name, selects the named process.
func selects(word, name string) bool {
	wanted := process.ParseNamespec(word)
	actual := process.ParseNamespec(name)
	return word == "all" || wanted == actual || wanted.WholeGroup() && wanted.Group == actual.Group
}

// forNode returns a copy of the control whose calls go to the given node. An empty name means the server.
func (c *control) forNode(node string) *control {
	other := *c
	other.node = node
	return &other
}

// notef prints an informational line on standard error, without changing the exit status.
func (c *control) notef(format string, args ...any) {
	fmt.Fprintln(c.errOut, console.Sanitize(fmt.Sprintf(format, args...)))
}
