package lint

import (
	"context"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/secret"
)

// checkWebhooks checks the URL of each [notify:x] section.
func checkWebhooks(_ context.Context, s *source) {
	for _, name := range s.doc.Sections() {
		if strings.HasPrefix(name, "notify:") {
			s.section(name).checkLogin("url")
		}
	}
}

// checkLogin warns about unescaped characters in the credentials of a URL, which would make the user name be
// parsed as the host.
func (s *section) checkLogin(key string) {
	v, _ := s.option(key)
	scheme, rest, _ := strings.Cut(strings.ToLower(v.Text), "://")
	login, _, _ := strings.Cut(rest, "/")
	hasPassword := strings.Contains(login, ":")
	if (scheme == "http" || scheme == "https") && hasPassword && secret.URL(v.Text).HasMisreadLogin() {
		s.warn(key, "the address has a /, ? or # before its @, so its beginning is read as the host: %s",
			"write %%2F, %%3F or %%23 in a password, and %%40 for an @ in a path")
	}
}
