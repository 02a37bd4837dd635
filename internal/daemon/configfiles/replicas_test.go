package configfiles

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
)

const (
	webReplicas = "[program:web]\nreplicas=2\ncommand=/bin/cat\n"
	clusterNode = `[supervisord]
fleet=true
state_dir=%(here)s/state
[inet_http_server]
port=127.0.0.1:9001
[rpcinterface:supvisors]
rules_files=%(here)s/rules.xml
[program:other]
command=/bin/cat
`
)

func webRule(selector string) string {
	return `<root><application name="web"><programs><program ` + selector + `/></programs></application></root>`
}

func writeFile(t *testing.T, dir, name, text string) {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// openRules returns the rules of a node with the given configuration. They match no process.
func openRules(t *testing.T, text string) *RulesFiles {
	t.Helper()
	dir := t.TempDir()
	writeFile(t, dir, "s.conf", text)
	writeFile(t, dir, "rules.xml", webRule(`name="web_admin"`))
	return startRules(t, dir, nil, nil)
}

func TestProgramRuleConflictsWithReplicas(t *testing.T) {
	for _, selector := range []string{`name="web"`, `name="web_17"`, `pattern="web_"`} {
		files := openRules(t, webReplicas+clusterNode)
		before := files.Set()
		writeFile(t, files.Config.Here, "rules.xml", webRule(selector))
		_, startErr := Load(config.Load, files.Config.Path, config.Flags{})
		partial, err := files.Loader.RereadPartly()
		if err == nil {
			partial, err = partial.WithNumprocs("other", 1)
		}
		if err != nil || len(partial.Groups) != 1 {
			t.Fatalf("%s: got %+v, %v, want only the other group", selector, partial, err)
		}
		errs := map[string]error{"start": startErr, "reread": partial.GroupError("web"), "reload": files.Reload()}
		for step, err := range errs {
			if err == nil || !strings.Contains(err.Error(), "s.conf:2") || !strings.Contains(err.Error(), "rules.xml:1") {
				t.Errorf("%s: %s returned %v, want both places", selector, step, err)
			}
		}
		if files.Set() != before {
			t.Errorf("%s: the conflicting rules are in force", selector)
		}
	}
}

func TestSetCanReplaceReplicasWithRule(t *testing.T) {
	files := openRules(t, clusterNode)
	writeFile(t, files.Config.Here, "rules.xml", "<root/>")
	set := filepath.Join(statedir.Current(files.Config), SetsFolder, "shop")
	writeFile(t, set, "1/web.conf", webReplicas)
	writeFile(t, set, "2/web.conf", webReplicas)
	writeFile(t, set, "2/web.xml", webRule(`name="web"`))
	writeFile(t, set, InUseFile, "1")
	writeFile(t, set, ProposedFile, "2")
	if files.Reload() == nil {
		t.Error("a set with both replicas and a rule was accepted")
	}
	writeFile(t, set, "2/web.conf", "[program:web]\ncommand=/bin/cat\n")
	if err := files.Reload(); err != nil {
		t.Error(err)
	}
	if cfg, err := files.Loader.Reread(); err != nil || len(cfg.ReplicaTemplates()) != 1 {
		t.Errorf("the set in use lost its replicas during the roll-out: %v", err)
	}
}
