package daemon

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

func TestRequireLoginOptions(t *testing.T) {
	open := &config.Config{Inet: []config.InetServer{{}}}
	if err := requireLoginOptions("/old", "", open); err != nil {
		t.Errorf("without such options: %v", err)
	}
	for option, cfg := range map[string]*config.Config{
		"tokens_only":   {Inet: []config.InetServer{{TokensOnly: true}}},
		"[proxy_login]": {ProxyLogin: &config.ProxyLogin{}},
	} {
		if err := requireLoginOptions("/old", "", open, cfg); err == nil || !strings.Contains(err.Error(), option) {
			t.Errorf("a binary without %s: %v", option, err)
		}
		if err := requireLoginOptions("/new", "tokens_only\n[proxy_login]\n", cfg); err != nil {
			t.Errorf("a binary with %s: %v", option, err)
		}
	}
}
