package clustertest

import (
	"fmt"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
)

// show implements the script command "show". Depending on args, it formats the nodes' view of the whole
// cluster, of the nodes only, or of one application.
func (s *scriptRunner) show(args []string) (string, error) {
	var b strings.Builder
	if len(args) == 0 || args[0] == "nodes" {
		for _, n := range s.world.nodes {
			fmt.Fprintf(&b, "%s%s\n", indent, showNode(n))
		}
	}
	if len(args) == 1 && args[0] == "nodes" {
		return s.names.Replace(b.String()), nil
	}
	// Nodes with identical views of the applications share one block of output.
	var views []string
	seenBy := map[string][]string{}
	for _, n := range s.world.liveNodes() {
		v := showApplications(n.core.View(), args)
		if seenBy[v] == nil {
			views = append(views, v)
		}
		seenBy[v] = append(seenBy[v], n.label)
	}
	for _, v := range views {
		if len(views) > 1 {
			fmt.Fprintf(&b, "%sas seen by %s:\n", indent, strings.Join(seenBy[v], " "))
		}
		b.WriteString(v)
	}
	return s.names.Replace(b.String()), nil
}

func showNode(n *Node) string {
	switch {
	case n.core == nil:
		return n.label + " is down"
	case n.frozen:
		return n.label + " is frozen"
	}
	v := n.core.View()
	m := v.Self.Modes
	parts := []string{fmt.Sprintf("%s %s", n.label, m.State)}
	add := func(show bool, format string, args ...any) {
		if show {
			parts = append(parts, fmt.Sprintf(format, args...))
		}
	}
	add(m.Master == "", "no Master")
	add(m.Master != "", "Master %s", m.Master)
	add(m.Degraded, "degraded")
	add(m.Starting, "starting")
	add(m.Stopping, "stopping")
	add(v.Self.Load > 0, "load %d", v.Self.Load)
	add(v.Self.State != cluster.InstanceRunning && v.Self.Problem != "", "%s", v.Self.Problem)
	for _, other := range v.Instances {
		add(other.State != cluster.InstanceRunning, "sees %s %s", other.Nick, other.State)
		add(other.Availability != cluster.Serving, "sees %s %s", other.Nick, other.Availability)
	}
	return strings.Join(parts, ", ")
}

func showApplications(v *cluster.View, names []string) string {
	var b strings.Builder
	for _, app := range v.Applications {
		if len(names) > 0 && names[0] != app.Name {
			continue
		}
		fmt.Fprintf(&b, "%s%s %s", indent, app.Name, app.State)
		if app.Major {
			b.WriteString(" with a major failure")
		}
		if app.Minor {
			b.WriteString(" with a minor failure")
		}
		sep := ": "
		for _, p := range app.Processes {
			fmt.Fprintf(&b, "%s%s %s", sep, p.Namespec.Process, p.Shown)
			sep = ", "
			if len(p.Running) > 0 {
				fmt.Fprintf(&b, " on %s", strings.Join(p.Running, " and "))
			}
			if p.Reason != "" {
				fmt.Fprintf(&b, " (%s)", p.Reason)
			}
		}
		b.WriteString("\n")
	}
	return b.String()
}
