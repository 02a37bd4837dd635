package deploy

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/config"
)

// shopSite is a node that has the app shop beside its configuration file.
type shopSite struct{}

func (shopSite) Nick(*config.Config) string { return "n1" }

func (shopSite) Sets(*config.Config) []config.Set { return nil }

func (shopSite) Apps(head *config.Config) []config.AppSource {
	return []config.AppSource{{Name: "shop", Version: 1, Dir: head.Here, DefaultPath: "/srv/shop"}}
}

func TestLintOnNodeChecksLeases(t *testing.T) {
	const node = "[supervisord]\nfleet=true\n[inet_http_server]\nport=127.0.0.1:9001\n" +
		"[rpcinterface:supvisors]\nsupvisors_list=n1,n2,n3\n" +
		"[program:own]\ncommand=docker run db\nreplicas=1\nexclusive=true\n"
	user := "" // A daemon that is root would need the app's account, and any other warns of the option.
	if os.Geteuid() == 0 {
		user = "user=0"
	}
	for options, want := range map[string]string{
		"command=./docker run db\nexclusive=true\nreplicas=2": ":4: [program:db] command: the process that docker run starts",
		"command=./docker run db":                             "",
		"command=./db\nexclusive=true":                        "",
		"command=./db\nexclusive=true\nstopwaitsecs=600":      "600 s is longer than the lease",
		"command=./db\nexclusive=true\npre_stop=./db":         "is longer than the lease",
		"command=./db\nexclusive=true\nstopwaitsecs=12":       "raise ownership_lease",
		"command=./db\ntakeover_check=./db":                   "it is ignored",
	} {
		dir := t.TempDir()
		app := "[app:shop]\n" + user + "\n[program:db]\n" + options + "\n"
		for name, text := range map[string]string{"node.conf": node, config.AppFile: app} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		cfg, err := config.Load(filepath.Join(dir, "node.conf"), config.Flags{Site: shopSite{}}, nil)
		if err != nil {
			t.Fatal(err)
		}
		got := lintOnNode(t.Context(), "shop", files{config.AppFile: []byte(app)}, cfg, new(ops.Disclosures))
		if len(got) > 1 || want == "" && got != nil || !strings.Contains(strings.Join(got, ""), want) {
			t.Errorf("%q: got the warnings %q, want only %q", options, got, want)
		}
	}
}
