package join

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
)

// nodeNames returns the names that a "nodes" option can match on this host: first its nick, then its stereotypes.
func nodeNames(cfg *config.Config) []string {
	if cfg.Supvisors == nil || len(cfg.Inet) == 0 {
		return []string{cfg.Supervisord.Identifier}
	}
	return append([]string{configfiles.LocalSite{}.Nick(cfg)}, cfg.Supvisors.Stereotypes...)
}

// checkRename returns an error if the host would lose a section, because "nodes" does not match its new name.
func (h *host) checkRename() error {
	options := doctor.NodesOptions(h.cfg)
	if len(options) == 0 {
		return nil
	}
	before, after := nodeNames(h.cfg), nodeNames(h.next)
	var lost []string
	for _, o := range options {
		// A section can be repeated with another "nodes" option.
		stays := slices.ContainsFunc(options, func(other doctor.NodesOption) bool {
			return other.Section == o.Section && other.App() == o.App() && other.Nodes.Has(after...)
		})
		// An option such as nodes=!host1 already uses the node's new name, so the user intends to exclude the section.
		isExcluded := !o.Nodes.Has(slices.Concat(before, after)...)
		if o.Nodes.Has(before...) && !stays && !isExcluded {
			lost = append(lost, "    "+o.String())
		}
	}
	if len(lost) == 0 {
		return nil
	}
	return fmt.Errorf("the name of this node would change from %[1]s to %[2]s, so it would stop using these sections:\n"+
		"%[3]s\nFirst make each match both names, as in nodes=%[1]s,%[2]s, and deploy or apply it if it is in an app or a set",
		before[0], after[0], strings.Join(lost, "\n"))
}

// localDataWarnings returns a warning for each app with local data that other nodes could run. That is possible only for
// a stored version that does not follow the rules for declared data.
func (h *host) localDataWarnings() (warnings []string) {
	if len(h.next.Apps) == 0 {
		return nil
	}
	// With both names, the advice works before and after the restart.
	own := slices.Compact([]string{nodeNames(h.cfg)[0], h.newcomer.Nick})
	isOther := func(node string) bool { return !slices.Contains(own, node) }
	options := doctor.NodesOptions(h.next)
	for _, app := range h.next.Apps {
		group, _ := h.next.Group(app.Name)
		for _, t := range group.Replicated {
			isPinned := slices.ContainsFunc(options, func(o doctor.NodesOption) bool {
				applies := o.Section == "app:"+app.Name || config.ProgramOf(o.Section) == t.Program
				return o.App() == app.Name && applies && !slices.ContainsFunc(o.Nodes, isOther)
			})
			if risk := describeLocalData(app, t); risk != "" && !isPinned {
				warnings = append(warnings, fmt.Sprintf("%s: if the app needs one copy, set sticky=true and deploy it; "+
					"to keep its code off the other nodes too, set nodes=%s in [app:%s]", risk, strings.Join(own, ","), app.Name))
				break
			}
		}
	}
	return warnings
}

// describeLocalData explains what a program of an app loses on another node. It returns "" if the program has no local
// data, or if the app is sticky as soon as it has any.
func describeLocalData(app config.App, program *config.ReplicaTemplate) string {
	option, paths := "shared", app.Shared
	if len(paths) == 0 {
		option, paths = "state_directory", program.First.Protection.State
	}
	if len(paths) == 0 || app.FollowsDataRules || app.Sticky == config.StickyAlways || app.SticksToFiles() {
		return ""
	}
	return fmt.Sprintf("each node has its own data in %s (%s), and a replica that moves leaves it behind",
		option, strings.Join(paths, ", "))
}
