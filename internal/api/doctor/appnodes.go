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
