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
	Group         string   `xmlrpc:"group"`
	Name          string   `xmlrpc:"name"`
	Server        string   `xmlrpc:"node"`    // the nick of the node that answered
	Running       []string `xmlrpc:"running"` // the nicks of the nodes on which the process is up
	Last          string   `xmlrpc:"last"`    // the node that started it most recently; "" if unknown
	StartSequence int      `xmlrpc:"start_sequence"`
	Doubt         string   `xmlrpc:"doubt"` // why Running may be incomplete; "" if it is complete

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

// locations has the managed processes by their short names. A map is never changed after it was made, because the
// controls for several nodes share it.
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
	server := c.on("")
	var list []location
	err := server.call(ctx, "ops.locate", &list)
	if isFault(err, rpc.UnknownMethod) {
		list, err = server.locateBySupvisors(ctx)
	}
	if isFault(err, rpc.ShutdownState) { // the server refuses the command itself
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

// locateBySupvisors does the work of ops.locate for a server that lacks the method.
func (c *control) locateBySupvisors(ctx context.Context) ([]location, error) {
	err := c.call(ctx, "supvisors.get_api_version", nil)
	if isFault(err, rpc.UnknownMethod) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	state, err := c.record(ctx, "supvisors.get_supvisors_state")
	if err != nil {
		return nil, err
	}
	server := state.text("nick_identifier")
	applications, err := c.records(ctx, "supvisors.get_all_applications_info")
	if isFault(err, rpc.BadSupvisorsState) {
		return c.locateOnServer(ctx, server, "the cluster is in the state "+state.text("fsm_statename"))
	}
	if err != nil {
		return nil, err
	}
	nodes, err := c.records(ctx, "supvisors.get_all_instances_info")
	if err != nil {
		return nil, err
	}
	infos, err := c.records(ctx, "supvisors.get_all_process_info")
	if err != nil {
		return nil, err
	}
	nicks := map[string]string{}
	isManaged := map[string]bool{}
	for _, node := range nodes {
		nicks[node.text("identifier")] = node.text("nick_identifier")
	}
	for _, application := range applications {
		isManaged[application.text("application_name")] = application.truth("managed")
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
		case !isVisible && l.isRemote(): // the user has only some programs of the application
			l.Doubt = "it runs on " + strings.Join(l.Running, ", ") +
				", and this login cannot see whether it is managed"
			l.Running = nil
			list = append(list, l)
		}
	}
	return list, nil
}

// locateOnServer returns what the server knows without its cluster. Any of its processes may be managed.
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

// confirmLocations asks the nodes that run the selected processes, or ran them last, for their present state. The
// server hears of a change a moment late, which would mislead a command that follows another at once. A node that does
// not answer keeps its copies.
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
	answers, _ := c.on("").records(ctx, "ops.on", strings.Join(nodes, ","), "supervisor.getAllProcessInfo")
	c.locations = maps.Clone(c.locations)
	for _, answer := range answers {
		node := answer.text("node")
		for _, info := range answer.structs("value") {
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

// noteMoves notes the processes that have come up on further nodes since the command began. If the server cannot tell,
// nothing is noted: a restart must not leave stopped what it has stopped.
func (c *control) noteMoves(ctx context.Context) {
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

// selects reports whether a word of Supervisor's commands (all, group:* or a name) stands for a process.
func selects(word, name string) bool {
	wanted := process.ParseNamespec(word)
	actual := process.ParseNamespec(name)
	return word == "all" || wanted == actual || wanted.WholeGroup() && wanted.Group == actual.Group
}

// on returns a copy of the control whose calls go to a node; "" is the server.
func (c *control) on(node string) *control {
	other := *c
	other.node = node
	return &other
}

// notef writes advice on standard error. It leaves the exit status alone.
func (c *control) notef(format string, args ...any) {
	fmt.Fprintln(c.errOut, console.Sanitize(fmt.Sprintf(format, args...)))
}
