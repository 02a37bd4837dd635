package doctor

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// ProgramsWithoutNode reports the programs outside apps whose "nodes" option selects no node that has their section.
// They are only warnings, because several clusters may share the file.
func ProgramsWithoutNode(cfg *config.Config, v *cluster.View) (found []Problem) {
	if len(cfg.Limits) == 0 || !areAllMembersRunning(v) {
		return nil
	}
	isConfigured := configuredPrograms(v)
	for _, o := range NodesOptions(cfg) {
		program := config.ProgramOf(o.Section)
		if program == "" || o.App() != "" || isConfigured[program] {
			continue
		}
		if isHere := cfg.ProgramSection(program) != (ini.Position{}); isHere {
			continue
		}
		p := Problem{Severity: Warning, Name: program, Check: Placement, Shared: true}
		switch selected := strings.Join(selectOtherNodes(v, o), ", "); {
		case selected == "":
			p.Problem = o.String() + " matches no known node, so it runs nowhere"
			p.Hint = "start such a node, or correct the option; supervisorctl nodes shows the names"
		case isInSet(cfg, o.Pos): // The check Behind reports the nodes that lack a set.
			continue
		default:
			p.Problem = fmt.Sprintf("%s: the program is not configured on %s, so it runs nowhere", o, selected)
			p.Hint = adviseCopy(selected)
		}
		found = append(found, p)
	}
	return found
}

// ReplicasWithoutFailover reports the replicated programs that only the local node has in its files, although no
// "nodes" option keeps them from the other nodes.
func ReplicasWithoutFailover(cfg *config.Config, v *cluster.View) (found []Problem) {
	if !areAllMembersRunning(v) {
		return nil
	}
	for _, t := range cfg.ReplicaTemplates() {
		p := v.Program(t.Name())
		if p == nil || t.Version > 0 || isInSet(cfg, t.Pos) {
			continue
		}
		isOnlyHere := len(p.Offers) == 1 && p.Offers[0].Identifier == v.Self.Identifier
		if !isOnlyHere || len(p.Replicas) == 0 {
			continue
		}
		others := selectOtherNodes(v, findNodesOptions(cfg, p.Name)...)
		if len(others) == 0 {
			continue
		}
		problem := Problem{
			Severity: Warning,
			Name:     p.Name.String(),
			App:      p.Name.Group,
			Check:    Replicas,
			Problem:  "only " + v.Self.Nick + " has this program in its files, so its replicas have no failover",
			Hint: adviseCopy(strings.Join(others, ", ")) + "; if it belongs on one node, set nodes=" + v.Self.Nick +
				" in " + t.Pos.File,
			Instance: "one node",
		}
		for _, r := range p.Replicas {
			problem.Processes = append(problem.Processes, r.Name.String())
		}
		found = append(found, problem)
	}
	return found
}

func adviseCopy(nicks string) string {
	return "copy the section to " + nicks + ", and run supervisorctl update there"
}

// areAllMembersRunning reports whether the view has the programs and the stereotypes of all members.
func areAllMembersRunning(v *cluster.View) bool {
	// The local node does not count, because a standalone daemon starts its scheduler only for replicas.
	isAbsent := func(i *cluster.InstanceView) bool {
		return i != v.Self && IsMember(i) && i.State != cluster.InstanceRunning
	}
	return IsMember(v.Self) && !slices.ContainsFunc(v.Instances, isAbsent)
}

// IsMember reports whether a node belongs to the cluster, whether it is up or down.
func IsMember(i *cluster.InstanceView) bool {
	return i.Availability.IsMember() && i.DownReason.Kind != cluster.WasRevoked
}

func isInSet(cfg *config.Config, pos ini.Position) bool {
	return slices.ContainsFunc(cfg.Sets, func(s config.Set) bool { return s.Dir == filepath.Dir(pos.File) })
}

// configuredPrograms returns the names of the programs that any node has outside its apps.
func configuredPrograms(v *cluster.View) map[string]bool {
	names := map[string]bool{}
	for _, p := range v.Programs {
		if p.Definition.Version == 0 {
			names[p.Name.Process] = true
		}
	}
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			if !p.IsReplica && len(p.Infos) > 0 {
				names[p.Infos[0].Info.Program] = true
			}
		}
	}
	return names
}

// findNodesOptions returns the "nodes" options of a program outside an app, and of its group.
func findNodesOptions(cfg *config.Config, program process.Namespec) []NodesOption {
	return slices.DeleteFunc(NodesOptions(cfg), func(o NodesOption) bool {
		applies := config.ProgramOf(o.Section) == program.Process || o.Section == "group:"+program.Group
		return !applies || o.App() != ""
	})
}

// selectOtherNodes returns the nicks of the members that all the options select, without the local node.
func selectOtherNodes(v *cluster.View, options ...NodesOption) (selected []string) {
	for _, i := range v.Instances {
		excludes := func(o NodesOption) bool { return !o.selects(i) }
		if i != v.Self && IsMember(i) && !slices.ContainsFunc(options, excludes) {
			selected = append(selected, i.Nick)
		}
	}
	return selected
}
