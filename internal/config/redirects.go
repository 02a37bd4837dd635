package config

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process/domain"
)

const redirectFromKey = "redirect_from"

func (p *programSpec) redirectFromOption() option {
	rule := namesOfAdmin()
	rule.text = "names that the app has"
	rule.permission = "only use the names that the app has or that its wildcards match, and not add http://"
	return option{
		name:  redirectFromKey,
		value: "www.example.com",
		kind:  exampleValue,
		text: "with domain, more names of the app, separated by commas, that get a certificate and redirect to the " +
			"first exact name of domain",
		field:           funcField{read: func() any { return p.Domains[len(p.ServedDomains()):] }},
		isReadElsewhere: true,
	}.openIf(rule)
}

// readRedirects appends the entries of redirect_from to p.Domains.
func (s section) readRedirects(p *programSpec) {
	if !s.hasSiteOption(redirectFromKey) {
		return
	}
	s.appendsLocation = false
	pos, isOwn := s.ownOptionPos(redirectFromKey)
	switch obstacle := s.findSiteOptionObstacle(); {
	case obstacle != "":
		s.warnAt(pos, redirectFromKey, obstacle)
	case p.HasDomain():
		if v, isExpanded := s.lookupExpanded(redirectFromKey); isExpanded {
			entries, err := domain.ParseRedirects(v.Text, p.Domains)
			if err != nil {
				s.failWith(pos, redirectFromKey, err)
			}
			p.Domains = append(p.Domains, entries...)
		}
	case isOwn && strings.Trim(s.text(domainKey), ", \t\n") == "":
		s.failAt(pos, redirectFromKey, "it redirects to the first name of the program: add domain, or remove redirect_from")
	}
}

// parseRedirectLine returns the entries that redirect to one of the served entries. It returns none if the option
// has no effect, or needs a variable that this node lacks.
func (a *appLoader) parseRedirectLine(line domainLine, served []domain.Entry) ([]domain.Entry, error) {
	if !a.scope.HasSiteOptions || len(served) == 0 {
		return nil, nil
	}
	return domain.ParseRedirects(a.expandNames(line.section, line.redirects.Text), served)
}

// findRedirectClash returns a name that occurs in two entries, of which at least one is in added and at least one is a
// redirect. Such a name could cause a redirect loop. The result is "" if there is no such name.
func findRedirectClash(earlier, added []domain.Entry) string {
	all := slices.Concat(earlier, added)
	for i := len(earlier); i < len(all); i++ {
		for _, other := range all[:i] {
			if other.Name == all[i].Name && (other.RedirectTo != "" || all[i].RedirectTo != "") {
				return other.Name
			}
		}
	}
	return ""
}
