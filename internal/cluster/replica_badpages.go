package cluster

import "github.com/supvisors/supvisors/internal/cluster/settings"

// FindBadPage returns the record of a front page that has failed a site check, and has not served since. The record does
// not apply while the program is stopped, or has no front page.
func (v *View) FindBadPage(p *ProgramView) (_ settings.Record, stands bool) {
	record, exists := v.Settings.Get(settings.BadPageKey(p.Name.Group, p.Name.Process))
	if !exists || p.Desired == 0 {
		return settings.Record{}, false
	}
	_, hasPage := p.Definition.FrontPage()
	return record, hasPage
}
