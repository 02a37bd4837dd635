package check

import (
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/config"
)

// checkLinks warns about configured paths that contain a symbolic link that the daemon refuses to follow.
func (p *checker) checkLinks(cfg *config.Config) {
	for _, refused := range doctor.RefusedPaths(cfg) {
		value, _, _ := config.Lookup(cfg.Document(), refused.Section, refused.Option)
		text := refused.Err.Error()
		p.reportWarnings([]config.Problem{{Pos: value.Pos, Section: refused.Section, Key: refused.Option, Text: text}})
	}
}
