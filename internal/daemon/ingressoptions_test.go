package daemon

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process/domain"
)

func TestRequireDomainOption(t *testing.T) {
	cfg := &config.Config{Apps: []config.App{{}}}
	if err := requireIngressOptions("/old", "", cfg); err != nil {
		t.Errorf("without a domain: %v", err)
	}
	cfg.Apps[0].WebPrograms = []config.WebProgram{{Name: "web"}}
	cfg.Apps[0].WebPrograms[0].Domains = []domain.Entry{{Name: "a.test"}}
	if err := requireIngressOptions("/old", "tokens_only\n", cfg); err == nil || !strings.Contains(err.Error(), "a.test") {
		t.Errorf("a binary without the ingress: %v", err)
	}
	if err := requireIngressOptions("/new", "tokens_only\ndomain\n", cfg); err != nil {
		t.Errorf("a binary with the ingress: %v", err)
	}
}

func TestRequireStaticOption(t *testing.T) {
	cfg := &config.Config{Apps: []config.App{{}}}
	if err := requireIngressOptions("/old", "domain\n", cfg); err != nil {
		t.Errorf("without the options: %v", err)
	}
	cfg.Apps[0].HasSiteOptions = true
	if requireIngressOptions("/old", "domain\n", cfg) == nil || requireIngressOptions("/new", "domain\nstatic\n", cfg) != nil {
		t.Error("only the binary that knows static may take over")
	}
}

func TestRequireWildcardOption(t *testing.T) {
	for name, isRefused := range map[string]bool{"a.test": false, "*.a.test": true} {
		cfg := &config.Config{Apps: []config.App{{WebPrograms: []config.WebProgram{{}}}}}
		cfg.Apps[0].WebPrograms[0].Domains = []domain.Entry{{Name: name}}
		if err := requireIngressOptions("/old", "domain\n", cfg); (err != nil) != isRefused {
			t.Errorf("%s with an old binary: %v", name, err)
		}
		if err := requireIngressOptions("/new", "domain\nwildcard\n", cfg); err != nil {
			t.Errorf("%s with a new binary: %v", name, err)
		}
	}
}
