package configfiles

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/cluster/node/enroll"
	"github.com/supvisors/supvisors/internal/config"
)

func TestRemovedNodeUsesNoSets(t *testing.T) {
	dir := t.TempDir()
	writeFile(t, dir, "conf", "[supervisord]\nfleet=true\nstate_dir=%(here)s/state\n"+
		"[inet_http_server]\nport=127.0.0.1:9001\n[rpcinterface:supvisors]\ncluster_identity=true\n")
	writeFile(t, dir, "state/sets/base/in-use", "1")
	writeFile(t, dir, "state/sets/base/1/a.conf", "[program:given]\ncommand=/bin/cat\n")
	install := func(files map[string][]byte, err error) map[string][]byte {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		for name, data := range files {
			writeFile(t, dir, filepath.Join("state", name), string(data))
		}
		return files
	}
	wantGroups := func(when string, want int) {
		t.Helper()
		cfg, err := Load(config.Load, filepath.Join(dir, "conf"), config.Flags{})
		if err != nil {
			t.Fatal(err)
		}
		if len(cfg.Groups) != want {
			t.Errorf("%s: got %d groups, want %d", when, len(cfg.Groups), want)
		}
	}
	host := enroll.Newcomer{Nick: "one", Identifier: "one:1"}
	files := install(enroll.CreateCluster(host, time.Hour))
	node, err := certs.NewNode(files[certs.AuthorityCert], files[certs.NodeCert], files[certs.NodeKey])
	if err != nil {
		t.Fatal(err)
	}
	removed := certs.Shared{}.WithOwnRemoval(node.Key(), certs.Member{})
	install(enroll.Files(removed, files))
	wantGroups("after the removal", 0)
	install(enroll.Files(removed, install(enroll.CreateCluster(host, time.Hour))))
	wantGroups("with a new certificate", 1)
}
