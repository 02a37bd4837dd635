package lint

import (
	"context"
	"log/slog"
	"net"
	"path/filepath"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/shellword"
)

// checkLogins finds ports without a login, and passwords that other users can read.
func checkLogins(_ context.Context, s *source) {
	users := s.doc.Has("proxy_login")
	for _, name := range s.doc.Sections() {
		user, ok := strings.CutPrefix(name, "user:")
		if !ok {
			continue
		}
		users = true
		sec := s.section(name)
		if v, ok := sec.option("password"); ok && v.Text != "" && !strings.HasPrefix(v.Text, "$2") {
			sec.note("password",
				"the password of %s is not securely hashed: replace it with the line that supervisorctl passwd prints",
				user)
		}
	}
	for _, e := range s.servers() {
		tokens, isWritten := e.option("tokens_only")
		if !isWritten {
			tokens, _ = s.section("rpcinterface:supvisors").option("cluster_identity")
		}
		isTokensOnly, _ := ini.Bool(tokens.Text)
		if _, protected := e.option("username"); e.path != "" || protected || users || isTokensOnly {
			continue
		}
		v, _ := s.section("supervisord").option("edit_programs")
		if on, _ := ini.Bool(v.Text); on {
			s.section("supervisord").report(slog.LevelWarn, "edit_programs",
				"editing stays off, because [%s] has no login: add username and password, or a section [user:NAME]",
				e.name)
		}
		if isLoopback(e.host) {
			continue
		}
		level := slog.LevelWarn
		// A private address or a host name is probably behind a firewall.
		if ip := net.ParseIP(e.host); ip == nil || ip.IsPrivate() || ip.IsLinkLocalUnicast() {
			level = slog.LevelInfo
		}
		e.report(level, "port",
			"every client that reaches this port may do everything: add username and password, "+
				"or a section [user:NAME]")
	}
	s.checkReadableSecrets()
}

// secrets lists the options whose values are secret.
var secrets = []string{"password", "read_only_password", "cluster_secret"}

// checkReadableSecrets reports world-readable configuration files that contain a secret, once per file.
func (s *source) checkReadableSecrets() {
	reported := map[string]bool{}
	for _, name := range s.doc.Sections() {
		sec := s.section(name)
		for _, key := range secrets {
			v, ok := sec.option(key)
			if !ok || v.Text == "" || strings.HasPrefix(v.Text, "$2") || reported[v.Pos.File] {
				continue
			}
			file := v.Pos.File
			if !filepath.IsAbs(file) {
				file = filepath.Join(s.here, file)
			}
			if info, err := s.stat(file); err == nil && info.Mode()&0o004 != 0 {
				reported[v.Pos.File] = true
				sec.note(key, "every user of this machine can read it: run chmod o-r %s", shellword.Quote(file))
			}
		}
	}
}
