package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/pattern"
)

// A NodesOption is the "nodes" option of one section.
type NodesOption struct {
	Pos     ini.Position
	Section string
	Nodes   pattern.List
}

// NodesOptions returns the "nodes" options of a node's own files, its sets and its apps.
func NodesOptions(cfg *config.Config) (all []NodesOption) {
	for i, limit := range cfg.Limits {
		if i == 0 || limit.Pos != cfg.Limits[i-1].Pos {
			all = append(all, NodesOption{Pos: limit.Pos, Section: limit.Section})
		}
		last := &all[len(all)-1]
		last.Nodes = append(last.Nodes, limit.Value)
	}
	return all
}

// App returns the name of the app whose file has the option, or "".
func (o NodesOption) App() string { return appOfFile(o.Pos.File) }

// appOfFile returns the name of the app that a configuration file belongs to, or "".
func appOfFile(path string) string {
	if app, file, _ := strings.Cut(path, "/"); file == config.AppFile {
		return app
	}
	return ""
}

func (o NodesOption) selects(i *cluster.InstanceView) bool {
	return o.Nodes.Has(append([]string{i.Nick}, i.Stereotypes...)...)
}

func (o NodesOption) String() string {
	return fmt.Sprintf("%s: [%s] nodes=%s", o.Pos, o.Section, strings.Join(o.Nodes, ","))
}

// AppsWithoutNode reports the apps, and the programs of apps, whose "nodes" option matches no node. The scheduler
// cannot report them, because no node offers them. v may be nil.
func AppsWithoutNode(cfg *config.Config, v *cluster.View) (found []Problem) {
	for _, o := range NodesOptions(cfg) {
		isAppOrProgram := o.Section == "app:"+o.App() || config.ProgramOf(o.Section) != ""
		if o.App() == "" || !isAppOrProgram {
			continue
		}
		if app, isHere := cfg.App(o.App()); isHere && !slices.Contains(app.OtherSections, o.Section) {
			continue
		}
		hasNode := o.Nodes.Has(cfg.Supervisord.Identifier)
		if v != nil && len(v.Instances) > 0 {
			hasNode = slices.ContainsFunc(v.Instances, o.selects)
		}
		if !hasNode {
			found = append(found, Problem{
				Severity: Error,
				Name:     o.App(),
				Check:    Replicas,
				Problem:  o.String() + " matches no known node, so it runs nowhere",
				Hint:     "start such a node, or correct the option and deploy the app again",
			})
		}
	}
	return found
}

// LocalDataRisk explains what a program of an app loses on another node. It returns "" if the program has no
// local data, or if that data makes the app sticky.
func LocalDataRisk(app config.App, program *config.ReplicaTemplate) string {
	option, paths := "shared", app.Shared
	if len(paths) == 0 {
		option, paths = "state_directory", program.First.Protection.State
	}
	if len(paths) == 0 || app.SticksToFiles() {
		return ""
	}
	return fmt.Sprintf("each node has its own data in %s (%s), and a replica that moves leaves it behind",
		option, strings.Join(paths, ", "))
}

// MovableData reports the apps with local data whose single replicas can run on several nodes. An app with several
// replicas of a program is left out, because it is meant to be spread. v may be nil.
func MovableData(cfg *config.Config, v *cluster.View) (found []Problem) {
	if v == nil {
		return nil
	}
	for _, app := range cfg.Apps {
		group, _ := cfg.Group(app.Name)
		risk, isSpread := "", false
		for _, p := range v.Programs {
			if p.Name.Group != app.Name || len(p.Offers) < 2 {
				continue
			}
			isSpread = isSpread || p.Desired > 1
			for _, t := range group.Replicated {
				if risk == "" && t.Program == p.Name.Process {
					risk = LocalDataRisk(app, t)
				}
			}
		}
		if risk != "" && !isSpread && !v.DataPlacement(app.Name).IsSticky() {
			found = append(found, Problem{
				Severity: Warning,
				Name:     app.Name,
				Check:    Replicas,
				Problem:  risk,
				Hint: "check that the app runs on the node that has its data, set sticky=true in [app:" + app.Name +
					"], and deploy it again",
			})
		}
	}
	return found
}
