package systemd

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// bootTargets are the targets that a running system has reached.
const bootTargets = `default.target multi-user.target graphical.target basic.target sysinit.target timers.target
	sockets.target paths.target network.target network-online.target local-fs.target remote-fs.target getty.target`

// eventTargets are the targets that systemd reaches only on an event, such as a shutdown.
const eventTargets = `shutdown.target reboot.target poweroff.target halt.target kexec.target final.target umount.target
	exit.target sleep.target suspend* hibernate.target hybrid-sleep.target rescue.target emergency.target
	system-update* graphical-session*`

// These limits stop the endless expansion of template units that want new instances of each other.
const (
	maxUnitName   = 255 // as in systemd
	maxGraphUnits = 5000
)

// A graph records which systemd units start which others. It covers all units in its folders, imported or not.
type graph struct {
	folders []string
	// usesLinks is set if links in folders such as multi-user.target.wants determine which units are enabled.
	// Otherwise the units are not installed, as in a repository, and a unit counts as enabled if its [Install]
	// section names a target.
	usesLinks bool
	known     map[string]bool     // the units that were looked for
	masked    map[string]bool     // the units that are empty or linked to /dev/null
	wants     map[string][]string // the units that start together with a unit
	starters  map[string][]string // the units that can start a unit in any way
	triggers  map[string][]string // the timers and sockets of a service
	atBoot    map[string]bool     // the units that start at boot
	// assumed holds the units that have no file, but count as started because uninstalled units refer to them.
	assumed map[string]bool
}

// readGraph reads the units and the links in some folders. It skips what it cannot read, as systemd does.
func readGraph(folders []string) *graph {
	g := &graph{
		folders: folders, known: map[string]bool{}, masked: map[string]bool{}, atBoot: map[string]bool{},
		assumed: map[string]bool{}, wants: map[string][]string{}, starters: map[string][]string{},
		triggers: map[string][]string{},
	}
	_, g.usesLinks = cutFolder(filepath.Join(folders[0], "unit"), homeFolders)
	var names []string
	for _, folder := range folders {
		entries, _ := os.ReadDir(folder)
		for _, entry := range entries {
			names = append(names, entry.Name())
			if !isLinkFolder(entry.Name()) {
				continue
			}
			g.usesLinks = true
			links, _ := os.ReadDir(filepath.Join(folder, entry.Name()))
			for _, link := range links {
				g.addWant(strings.TrimSuffix(entry.Name(), filepath.Ext(entry.Name())), link.Name())
				names = append(names, link.Name())
			}
		}
	}
	for _, name := range names {
		g.add(name)
	}
	for target := range strings.FieldsSeq(bootTargets) {
		g.markAtBoot(target)
	}
	return g
}

// addWithPartners adds a unit, and the timer and socket with the same name. They are looked up by name, because
// instances of a template do not appear in folder listings.
func (g *graph) addWithPartners(name string) {
	stem := strings.TrimSuffix(name, filepath.Ext(name))
	for _, name := range []string{name, stem + ".timer", stem + ".socket"} {
		g.add(name)
	}
}

// add reads a unit, and all units that it starts.
func (g *graph) add(name string) {
	isUnit := draft.Among(filepath.Ext(name), ".service .timer .socket .target .path") && !strings.Contains(name, "/")
	if !isUnit || g.known[name] || strings.Contains(name, "@.") {
		return
	}
	if len(name) > maxUnitName || len(g.known) >= maxGraphUnits {
		return
	}
	g.known[name] = true
	file := g.findFile(name)
	if file == "" {
		return
	}
	if isMasked(file) {
		g.masked[name] = true
		delete(g.atBoot, name)
		return
	}
	if real := aliasTarget(file); real != "" {
		g.addWant(name, filepath.Base(real))
		g.add(filepath.Base(real))
		return
	}
	if !draft.IsFile(file) {
		return
	}
	if u, err := readUnit(filepath.Join(g.folders[0], name)); err == nil {
		g.addEdges(u)
	}
}

// findFile returns the file that systemd uses for a unit, or "".
func (g *graph) findFile(name string) string { return findUnitFile(filepath.Join(g.folders[0], name)) }

func (g *graph) addEdges(u *unit) {
	for _, name := range u.listedUnits("Unit", "Wants", "Requires", "BindsTo", "Upholds") {
		g.addWant(u.name, name)
		g.add(name)
	}
	for _, name := range u.listedUnits("Unit", "OnFailure", "OnSuccess") {
		g.starters[name] = append(g.starters[name], u.name)
	}
	if draft.Among(u.kind(), ".timer .socket .path") {
		name := u.triggered()
		g.starters[name] = append(g.starters[name], u.name)
		g.triggers[name] = append(g.triggers[name], u.name)
		g.add(name)
	}
	if g.usesLinks {
		return
	}
	for _, owner := range u.listedUnits("Install", installKeys...) {
		g.addWant(owner, u.name)
		if g.findFile(owner) == "" && !draft.Among(owner, bootTargets+" "+eventTargets) {
			g.assumed[owner] = true
			g.markAtBoot(owner)
		}
	}
}

func (g *graph) addWant(owner, name string) {
	if slices.Contains(g.wants[owner], name) {
		return
	}
	g.wants[owner] = append(g.wants[owner], name)
	g.starters[name] = append(g.starters[name], owner)
	if g.atBoot[owner] {
		g.markAtBoot(name)
	}
}

func (g *graph) markAtBoot(name string) {
	if g.atBoot[name] || g.masked[name] {
		return
	}
	g.atBoot[name] = true
	for _, wanted := range g.wants[name] {
		g.markAtBoot(wanted)
	}
}

// startedInstances returns the instances of a template that start at boot, or that have a trigger that does.
func (g *graph) startedInstances(template string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(g.known)), func(name string) bool {
		return templateOf(name) != template || !g.atBoot[name] && !g.hasTrigger(name, ".timer .socket")
	})
}

// hasTrigger reports whether a timer or socket of the given kinds starts at boot and activates the service.
func (g *graph) hasTrigger(service, kinds string) bool {
	return slices.ContainsFunc(g.triggers[service], func(name string) bool {
		return g.atBoot[name] && draft.Among(filepath.Ext(name), kinds)
	})
}
