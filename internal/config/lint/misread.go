package lint

import (
	"context"
	"strings"

	"github.com/supvisors/supvisors/internal/secret"
)

// checkWebhooks looks at the addresses of notifications.
func checkWebhooks(_ context.Context, s *source) {
	for _, name := range s.doc.Sections() {
		if strings.HasPrefix(name, "notify:") {
			s.section(name).checkLogin("url")
		}
	}
}

// checkLogin warns if the login in a web address ends early, so that requests go to a host with the name of the user.
func (s *section) checkLogin(key string) {
	v, _ := s.option(key)
	scheme, rest, _ := strings.Cut(strings.ToLower(v.Text), "://")
	login, _, _ := strings.Cut(rest, "/")
	hasPassword := strings.Contains(login, ":")
	if (scheme == "http" || scheme == "https") && hasPassword && secret.URL(v.Text).HasMisreadLogin() {
		s.warn(key, "the address has a /, ? or # before its @, so its beginning is taken for the host: %s",
			"write %%2F, %%3F or %%23 in a password, and %%40 for an @ in a path")
	}
}
