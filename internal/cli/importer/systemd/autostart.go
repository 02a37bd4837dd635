package systemd

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// installKeys are the settings of [Install] that say what starts a unit once it is enabled.
var installKeys = []string{"WantedBy", "RequiredBy", "UpheldBy"}

// setAutostart makes the program start with the daemon only if systemd starts the service at boot.
func (v *service) setAutostart() {
	g := v.graph
	install := v.section("Install").List(installKeys...)
	hasTimer := g.hasTrigger(v.name, ".timer")
	switch {
	// An earlier step has already disabled autostart, because the program cannot run as translated.
	case v.p.Has("autostart"):
	case g.atBoot[v.name] && hasTimer && !g.usesLinks && install != nil:
		v.p.Set("autostart", "false")
		install.Judge(draft.Differs, "only the timer starts the job. If the service is enabled too, set autostart=true")
	case g.atBoot[v.name] && hasTimer:
		v.p.Set("autostart", "true")
	case g.atBoot[v.name]:
		v.noteAssumedStart(install)
	case hasTimer:
		v.p.Set("autostart", "false")
	// The start by socket activation is explained in the note of the socket unit.
	case g.hasTrigger(v.name, ".socket") && !g.masked[v.name]:
	case !g.usesLinks && !v.p.OneShot && g.starters[v.name] == nil:
		// Unit files outside systemd's folders do not show how a server is started, so assume that it starts at
		// boot.
		note := v.noteDefault("autostart", "true")
		v.p.Set("autostart", "true", note)
		note.Differ("the unit has no [Install], so systemd does not start it at boot. If you start it by hand, " +
			"set autostart=false")
	default:
		v.p.Set("autostart", "false")
		v.p.Remark = "systemd does not start the unit at boot, so the program waits for supervisorctl start"
		install.Judge(draft.Differs,
			"the unit is not enabled for the boot. If the program must start with the daemon, "+
				"remove autostart=false")
	}
	v.noteOtherStarters()
}

// noteAssumedStart reports a start that depends on a unit whose file is not there.
func (v *service) noteAssumedStart(install draft.Settings) {
	starters := v.graph.starters[v.name]
	if !slices.ContainsFunc(starters,
		func(name string) bool { return v.graph.atBoot[name] && !v.graph.assumed[name] }) {
		install.Judge(draft.Differs,
			"the program starts with the daemon. If systemd does not reach that unit at boot, "+
				"add autostart=false")
	}
}

// noteOtherStarters reports the units that can start the service later, and that the daemon does not replace.
func (v *service) noteOtherStarters() {
	// A service that runs since boot is not affected by units that would start it later.
	if v.graph.atBoot[v.name] && !v.p.OneShot {
		return
	}
	var others []string
	for _, name := range v.graph.starters[v.name] {
		isBootTarget := v.graph.atBoot[name] && filepath.Ext(name) == ".target"
		isUnusedAlias := v.graph.starters[name] == nil && aliasTarget(v.graph.findFile(name)) != ""
		if !isBootTarget && !isUnusedAlias && !v.units.hasUnit(v.graph, name) {
			others = append(others, name)
		}
	}
	if others != nil {
		v.noteDefault("started by", strings.Join(others, " ")).LeaveOut("these units are not imported, and do not " +
			"start the program. Let them call supervisorctl start, or keep this unit under systemd")
	}
}

// startsWithDaemon reports whether the options of a program start it when the daemon starts.
func startsWithDaemon(p *draft.Program) bool {
	autostart := p.Option("autostart")
	return autostart == nil || autostart.Value == "true"
}
