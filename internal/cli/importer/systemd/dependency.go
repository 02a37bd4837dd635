package systemd

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// bootUnits lists the systemd targets that are already reached before the daemon starts any program.
const bootUnits = "network.target basic.target sysinit.target local-fs.target syslog.target sockets.target"

func (t *Units) addDependencies(u *unit) {
	for _, s := range u.section("Unit").Named("Requires", "Requisite", "BindsTo", "PartOf", "Wants", "After") {
		s.Keep("the dependency is up before the program starts")
		for _, name := range u.words(s) {
			other := t.findUnit(u, name)
			isOwnPart := other != nil && (other.kind() != ".service" || other.stem() == u.stem())
			switch {
			case isOwnPart || draft.Among(name, bootUnits):
			case UnitOf(name) == "":
				s.LeaveOut("the daemon does not support units of the type %s. To wait for %s, "+
					"add it to Wants and After in the unit of the daemon", filepath.Ext(name), name)
			case other == nil || other.program == nil || u.program == nil:
				s.LeaveOut("%s is not among the imported programs. Import it too, or name it in the unit of the "+
					"daemon", name)
			case s.Name == "Requires" && u.service.canRunFirst(other.service):
				u.service.runFirst(other.service, s)
			default:
				u.service.addDependency(s, other.service)
			}
		}
	}
}

func (v *service) addDependency(s *draft.Setting, other *service) {
	p, target := v.p, other.p
	if other.runsAgain() && draft.Among(s.Name, "Requires BindsTo Wants") {
		s.Differ("systemd runs %s again before each start of this program, but the daemon runs it only once. To "+
			"repeat it, write its command as pre_start", target.Name)
	}
	key := "depends_on"
	switch s.Name {
	case "Wants":
		if !startsWithDaemon(target) {
			s.LeaveOut("%s does not start with the daemon. Add depends_on if the program needs it", target.Name)
		}
		return
	case "After":
		if v.listsService(other, "Requires", "Requisite", "BindsTo", "PartOf") {
			s.Keep("depends_on already sets the start order")
			return
		}
		if !startsWithDaemon(target) {
			s.LeaveOut("depends_on would also start %s. Add it if the program needs that", target.Name)
			return
		}
		s.Differ(draft.AlsoStarts, target.Name)
	case "BindsTo":
		key = "restart_with"
	case "PartOf":
		key = "restart_with"
		s.Differ(draft.AlsoStarts, target.Name)
	default:
		if s.Name == "Requisite" && !startsWithDaemon(target) {
			s.Differ(draft.AlsoStarts, target.Name)
		}
		if !target.OneShot {
			s.Differ("a stop of %s does not stop this program. For that, use restart_with", target.Name)
		}
	}
	known := slices.IndexFunc(p.Needs, func(d draft.Dependency) bool { return d.Target == target })
	if known >= 0 && key == "restart_with" {
		p.Needs[known].Key = key
	} else if known >= 0 {
		key = p.Needs[known].Key
	}
	p.Needs = append(p.Needs, draft.Dependency{Key: key, Target: target, From: s, Exited: target.OneShot})
}

// listsService reports whether any of the given keys in [Unit] names the other service.
func (v *service) listsService(other *service, keys ...string) bool {
	return slices.Contains(v.listedUnits("Unit", keys...), other.name)
}

// runsAgain reports whether the service is inactive after its run, so that each start of a dependent repeats it.
func (v *service) runsAgain() bool { return v.p.OneShot && !v.Last("RemainAfterExit").IsTrue() }

// canRunFirst reports whether the command of a required service has the same effect as pre_start of this one. That
// needs a service that consists only of commands, that nothing else starts, and that has the same user, environment
// and limits.
func (v *service) canRunFirst(other *service) bool {
	if !other.runsAgain() || !v.listsService(other, "After") ||
		!slices.Equal(other.graph.starters[other.name], []string{v.name}) {
		return false
	}
	for _, s := range other.section("Unit", "Service") {
		isHook := strings.HasPrefix(s.Name, "Exec") && s.Name != "ExecStart"
		if isHook || s.Section == "Unit" && !draft.Among(s.Name, "Description Documentation") {
			return false
		}
	}
	return slices.Equal(v.executionSettings(), other.executionSettings())
}

// executionSettings returns the lines of [Service] that are not commands, in the order of their names.
func (v *service) executionSettings() (lines []string) {
	byName := func(a, b *draft.Setting) int { return strings.Compare(a.Name, b.Name) }
	for _, s := range slices.SortedStableFunc(slices.Values(v.Settings), byName) {
		if !strings.HasPrefix(s.Name, "Exec") {
			lines = append(lines, s.Name+"="+v.expand(s.Value, nil))
		}
	}
	return lines
}

// runFirst puts the commands of a required service before those of pre_start.
func (v *service) runFirst(other *service, from *draft.Setting) {
	v.beforeStart = slices.Concat(other.start, v.beforeStart)
	v.p.Set("pre_start", chain(v.beforeStart), from)
	v.setHookTimeout()
	other.p.Remark = "pre_start of " + draft.OneLine(v.p.Name) + " runs this command too"
}
