package check

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/rules"
)

// checkAutostarts reports cluster-managed programs that every node would also start because of autostart. It
// skips programs with the nodes option, which may exist only on this node.
func (p *checker) checkAutostarts(cfg *config.Config, set *rules.Set) {
	doc := cfg.Document()
	sections := map[ini.Position]string{}
	for _, section := range doc.Sections() {
		sections[doc.Header(section)] = section
	}
	for _, spec := range configfiles.ManagedAutostarts(cfg, set) {
		pos := cfg.ProgramSection(spec.Program)
		if _, isLimited := doc.Lookup(sections[pos], ini.NodesKey); isLimited {
			continue
		}
		text := fmt.Sprintf("the cluster manages %s, but each node that has this program also starts it: "+
			"add autostart=false", spec.Group)
		// The finding is a warning only for a program in a deployed set, which other nodes are known to have
		// too.
		level := slog.LevelInfo
		if slices.ContainsFunc(cfg.Sets, func(s config.Set) bool { return s.Dir == filepath.Dir(pos.File) }) {
			level = slog.LevelWarn
		}
		p.report(level, config.Problem{Pos: pos, Section: sections[pos], Key: "autostart", Text: text}.String())
	}
}
