package deploy

import (
	"slices"

	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// An app that declares data is sticky, unless its file says sticky=false. If that would take the app off nodes on which
// it runs, or on which its file asks for replicas, the user must choose.

// hasProtectedData reports whether a version declares data, and was deployed under the rules for such data.
func hasProtectedData(app config.App) bool { return app.FollowsDataRules && appdir.DeclaresData(app) }

// isStickyByData reports whether a version is sticky because it declares data, without its file saying so.
func isStickyByData(app config.App) bool {
	return app.Sticky == config.StickyAuto && hasProtectedData(app)
}

// dropsData reports whether used is sticky only because it declares data, and the version next declares none.
func dropsData(used, next config.App) bool {
	return isStickyByData(used) && next.Sticky != config.StickyAlways && !appdir.DeclaresData(next)
}

// checkStickyChoice returns a fault if an app that is about to become sticky by its data uses several nodes, or would
// do so otherwise. present lists the nodes that may have its data now.
func (t *draftOrder) checkStickyChoice(eligible, present []string) error {
	refuse := func(reason, addition string) error {
		return failedFault("sticky: %s declares data, which each node keeps for itself, and %s: "+
			"set sticky=true in [app:%[1]s] to run it on one node%[3]s, or sticky=false if each node may have its own data",
			t.Subject.Name(), reason, addition)
	}
	if len(present) > 1 && t.mustShareFirst() {
		return failedFault("sticky: %s declares data, which each node keeps for itself, and runs on %s: %s. "+
			"Keep sticky=false if each node may have its own data",
			t.Subject.Name(), listNames(present), t.adviseSharingFirst(present))
	}
	if len(present) > 1 {
		return refuse("runs on "+listNames(present), t.adviseOnDataNode(present))
	}
	if program := t.findSpreadProgram(eligible); program != "" {
		return refuse("would use several nodes for [program:"+program+"]", "")
	}
	return nil
}

// mustShareFirst reports whether several nodes have written data, and some of it has yet to move to the shared folder.
// Neither the option nodes nor data move can take the app off a node with such files.
func (t *draftOrder) mustShareFirst() bool {
	writers := t.findWriters()
	return len(writers) > 1 &&
		slices.ContainsFunc(writers, func(node string) bool { return t.preflights[node].Replicas.MovesFiles })
}

// adviseSharingFirst returns a clause that says how an app becomes sticky if a node that it leaves has unshared
// files.
func (t *draftOrder) adviseSharingFirst(present []string) string {
	return "to run it on one node, first deploy with sticky=false in [app:" + t.Subject.Name() + "], " +
		"and with nodes= excluding none of its present nodes, so that each moves its files to shared/; " +
		"then deploy with sticky=true" + t.adviseOnDataNode(present)
}

// adviseOnDataNode returns a clause, with its separator, that says how to choose among the nodes of an app.
func (t *draftOrder) adviseOnDataNode(present []string) string {
	writers := t.findWriters()
	if len(writers) > 1 {
		return ", with nodes= for the one of " + listNames(writers) + " whose data counts"
	}
	return ", with nodes=" + append(writers, present...)[0] + " for that deploy"
}

// findSpreadProgram returns a program that would have replicas on several nodes, or that no node can run together with
// the other programs. It returns "" if there is none.
func (t *draftOrder) findSpreadProgram(eligible []string) string {
	var programs []process.ReplicatedProgram
	nodesOf := map[string][]string{}
	for _, node := range eligible {
		for _, p := range t.preflights[node].Replicas.Programs {
			if nodesOf[p.Program] == nil {
				programs = append(programs, p)
			}
			nodesOf[p.Program] = append(nodesOf[p.Program], node)
		}
	}
	common := slices.Clone(eligible)
	for _, p := range programs {
		nodes := nodesOf[p.Program]
		common = slices.DeleteFunc(common, func(node string) bool { return !slices.Contains(nodes, node) })
		if len(common) == 0 || len(nodes) > 1 && (p.Count > 1 || p.IsOnAllNodes) {
			return p.Program
		}
	}
	return ""
}
