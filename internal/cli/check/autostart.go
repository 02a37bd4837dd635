package check

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/rules"
)

// autostarts reports managed programs that each node of a cluster would start by itself. It leaves out programs with
// the option nodes, which may exist on this node only.
func (p *problems) autostarts(cfg *config.Config, set *rules.Set) {
	doc := cfg.Document()
	sections := map[ini.Position]string{}
	for _, section := range doc.Sections() {
		sections[doc.Header(section)] = section
	}
	for _, spec := range base.ManagedAutostarts(cfg, set) {
		pos := cfg.ProgramSection(spec.Program)
		if _, isLimited := doc.Lookup(sections[pos], ini.NodesKey); isLimited {
			continue
		}
		text := fmt.Sprintf("the cluster manages %s, but each node that has this program also starts it: "+
			"add autostart=false", spec.Group)
		level := slog.LevelInfo // Only a set shows that other nodes have the program too.
		if slices.ContainsFunc(cfg.Sets, func(s config.Set) bool { return s.Dir == filepath.Dir(pos.File) }) {
			level = slog.LevelWarn
		}
		p.tell(level, config.Problem{Pos: pos, Section: sections[pos], Key: "autostart", Text: text}.String())
	}
}
