package doctor

import (
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

func TestProxyLoginNeedsSecret(t *testing.T) {
	cfg := &config.Config{ProxyLogin: &config.ProxyLogin{}}
	if got := Exposures(cfg, cfg, "one", false); len(got) != 1 || got[0].Severity != Error {
		t.Errorf("without a secret: got %v, want one error", got)
	}
	if got := Exposures(cfg, cfg, "one", true); len(got) != 2 {
		t.Errorf("in a cluster that has no secret either: got %v, want two errors", got)
	}
	cfg.ProxyLogin.Secret = "s"
	if got := Exposures(cfg, cfg, "one", false); got != nil {
		t.Errorf("with a secret: got %v, want nothing", got)
	}
}
