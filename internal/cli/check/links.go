package check

import (
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/config"
)

// links warns of paths that lead through a link which the daemon will not follow.
func (p *problems) links(cfg *config.Config) {
	for _, refused := range doctor.RefusedPaths(cfg) {
		value, _, _ := config.Lookup(cfg.Document(), refused.Section, refused.Option)
		text := refused.Err.Error()
		p.warn([]config.Problem{{Pos: value.Pos, Section: refused.Section, Key: refused.Option, Text: text}})
	}
}
