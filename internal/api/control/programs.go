package control

import (
	"context"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// Program is a program with replicas, as ops.replicas reports it.
type Program struct {
	Group string `xmlrpc:"group"`
	Name  string `xmlrpc:"name"`
	IsJob bool   `xmlrpc:"job"`
	// HasBareName is true if the name of the group alone stands for all its processes, as that of an app does.
	HasBareName  bool `xmlrpc:"bare_name"`
	IsOnAllNodes bool `xmlrpc:"all"`
	IsUneven     bool `xmlrpc:"uneven"`
	// IsManualTask is true if the bare name of its app does not start or restart the program.
	IsManualTask bool `xmlrpc:"manual_task"`
	// IsTask is true for every manual task, even if it has the name of its group. "all" starts no task.
	IsTask bool `xmlrpc:"task"`
	// Server is the nick of the node that responded, and Nodes has the nicks of the eligible nodes.
	Server   string    `xmlrpc:"server"`
	Nodes    []string  `xmlrpc:"nodes"`
	Replicas []Replica `xmlrpc:"replicas"`
}

// Replica is one replica of a Program.
type Replica struct {
	Name string `xmlrpc:"name"`
	// Node is empty while the replica is pending.
	Node        string `xmlrpc:"node"`
	State       string `xmlrpc:"state"`
	PID         int    `xmlrpc:"pid"`
	Reason      string `xmlrpc:"reason"`
	Description string `xmlrpc:"description"`
	IsSpare     bool   `xmlrpc:"spare"`
	// IsStoppedAsUnhealthy is true if the replica should run, but alive_action=stop has stopped it.
	IsStoppedAsUnhealthy bool `xmlrpc:"stopped_unhealthy"`
	// IsStoppedByUser is true if a user's stop keeps the replica stopped. IsStoppedByAll is true if that stop is a "stop
	// all" on the responding node.
	IsStoppedByUser bool `xmlrpc:"stopped_by_user"`
	IsStoppedByAll  bool `xmlrpc:"stopped_by_all"`

	Program *Program `xmlrpc:"-"`
}

// Namespec returns the short name of the program.
func (p *Program) Namespec() string { return shortName(p.Group, p.Name) }

// Namespec returns the short name of the replica.
func (r Replica) Namespec() string { return shortName(r.Program.Group, r.Name) }

// IsLocal reports whether the node that responded holds the replica.
func (r Replica) IsLocal() bool { return r.Node == r.Program.Server }

// Label returns the name of the replica in a line of output. The processes of replicas=all differ only by their node.
func (r Replica) Label() string {
	if r.Program.IsOnAllNodes && len(r.Program.Replicas) > 1 && r.Node != "" {
		return r.Namespec() + " on " + r.Node
	}
	return r.Namespec()
}

// isNamedBy reports whether word is the name of the replica or of its program.
func (r Replica) isNamedBy(word string) bool {
	name := process.ParseNamespec(word)
	return name.Group == r.Program.Group && (name.Process == r.Name || name.Process == r.Program.Name)
}

// Programs is the result of ops.replicas.
type Programs []Program

// Find returns the replicas that a word selects: the name of a replica or a program, "group:*", or "all" for the
// replicas of the responding node. isKnown is also true for a program that has no replicas at present.
func (all Programs) Find(word string) (found []Replica, isKnown bool) {
	name := process.ParseNamespec(word)
	for _, p := range all {
		isWhole := name.Group == p.Group && (name.WholeGroup() || name.Process == p.Name)
		isKnown = isKnown || isWhole
		for _, r := range p.Replicas {
			if isWhole || name.Group == p.Group && name.Process == r.Name || word == "all" && r.IsLocal() {
				found = append(found, r)
			}
		}
	}
	return found, isKnown || found != nil
}

// Has reports whether a word concerns any replica or replicated program.
func (all Programs) Has(word string) bool {
	_, isKnown := all.Find(word)
	return isKnown
}

// Matching returns the replicas that pass a filter.
func (all Programs) Matching(keep func(Replica) bool) (found []Replica) {
	for _, p := range all {
		for _, r := range p.Replicas {
			if keep(r) {
				found = append(found, r)
			}
		}
	}
	return found
}

// isManualTask reports whether word is the program name of a manual task.
func (all Programs) isManualTask(word string) bool {
	name := process.ParseNamespec(word).String()
	return slices.ContainsFunc(all, func(p Program) bool { return p.IsManualTask && p.Namespec() == name })
}

// namesTask reports whether word is the name of a task, or of one of its replicas.
func (all Programs) namesTask(word string) bool {
	found, _ := all.Find(word)
	return !IsSelection(word) && len(found) > 0 && found[0].isTask()
}

func (r Replica) isTask() bool { return r.Program.IsTask || r.Program.IsManualTask }

// isStopped reports whether the replica stays down until a user starts it.
func (r Replica) isStopped() bool {
	return r.State == process.Stopped.String() && !r.IsStoppedAsUnhealthy
}

// Names returns the names of all replicas, without duplicates.
func (all Programs) Names() (names []string) {
	for _, p := range all {
		for _, r := range p.Replicas {
			names = append(names, r.Namespec())
		}
	}
	return slices.Compact(names)
}

// Expand replaces the name of each program with the names of its replicas, also in an exclusion such as "!shop:web".
func (all Programs) Expand(words []string) (expanded []string) {
	for _, word := range words {
		name, isExclusion := strings.CutPrefix(word, "!")
		found, _ := all.Find(name)
		if len(found) == 0 || IsSelection(name) {
			expanded = append(expanded, word)
			continue
		}
		for _, r := range found {
			if isExclusion {
				expanded = append(expanded, "!"+r.Namespec())
			} else {
				expanded = append(expanded, r.Namespec())
			}
		}
	}
	return expanded
}

// FetchPrograms returns the replicated programs of some groups, or of all groups if there are no names. Supervisor
// responds with a fault, and has no replicas.
func FetchPrograms(ctx context.Context, call CallFunc, node string, groups []string) (Programs, error) {
	var all Programs
	err := call(ctx, node, "ops.replicas", &all, rpc.Map{{Name: "names", Value: groups}})
	if faultCode(err) != 0 {
		return nil, nil
	}
	for i := range all {
		for j := range all[i].Replicas {
			all[i].Replicas[j].Program = &all[i]
		}
	}
	return all, err
}

// FindLocal is like Find, for the replicas of the responding node. isOneOfMany says that the user has chosen other
// nodes too.
func (all Programs) FindLocal(word string, isOneOfMany bool) (found []Replica, isKnown bool) {
	found, isKnown = all.Find(word)
	for i, r := range found {
		// An idle job with one replica is listed on the node of its last run, but a user may choose any of its nodes.
		p := r.Program
		if p.IsJob && !p.IsOnAllNodes && r.PID == 0 && !isOneOfMany && slices.Contains(p.Nodes, p.Server) {
			found[i].Node = p.Server
		}
	}
	return slices.DeleteFunc(found, func(r Replica) bool { return !r.IsLocal() }), isKnown
}

// isApp reports whether a word is the bare name of an app, and not also the name of a process.
func (all Programs) isApp(word string) bool {
	return word != "all" && slices.ContainsFunc(all, func(p Program) bool { return p.HasBareName && p.Group == word })
}

// ExpandApps replaces the bare name of each app with "name:*", also in an exclusion.
func (all Programs) ExpandApps(words []string) []string {
	expanded := slices.Clone(words)
	for i, word := range words {
		if all.isApp(strings.TrimPrefix(word, "!")) {
			expanded[i] += ":*"
		}
	}
	return expanded
}

// WithoutLocalNames returns the programs whose names still apply to the whole cluster if a client has the option
// local_names. It omits each program with replicas=all that words select. For "group:*", it omits the whole group of
// such a program. The caller treats the omitted programs as ordinary processes of the server, as Supervisor's client
// does. The bare name of an app always applies to the whole cluster.
func (all Programs) WithoutLocalNames(words []string) Programs {
	hasCopyOnEachNode := map[string]bool{}
	for _, p := range all {
		hasCopyOnEachNode[p.Group] = hasCopyOnEachNode[p.Group] || p.IsOnAllNodes
	}
	return slices.DeleteFunc(slices.Clone(all), func(p Program) bool {
		if slices.Contains(words, p.Group) && all.isApp(p.Group) {
			return false
		}
		return slices.ContainsFunc(words, func(word string) bool {
			if name := process.ParseNamespec(word); name.WholeGroup() && name.Group == p.Group {
				return hasCopyOnEachNode[p.Group]
			}
			return p.IsOnAllNodes && (IsPattern(word) || Programs{p}.Has(word))
		})
	})
}
