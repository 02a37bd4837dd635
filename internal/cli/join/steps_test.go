package join

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/cluster/node/enroll"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
)

func TestTemporaryStateFolderIsReplaced(t *testing.T) {
	dir := writeHost(t, "[supervisord]\npidfile=%(here)s/conf.d/pid\n")
	t.Setenv("TMPDIR", filepath.Join(dir, "conf.d"))
	cfg, err := config.LoadUnchecked(filepath.Join(dir, "main.conf"), config.Flags{})
	if err != nil {
		t.Fatal(err)
	}
	lasting, err := statedir.Lasting(cfg) // It is empty for a user who has no lasting folder.
	if err != nil {
		t.Fatal(err)
	}
	settings, err := new(command).missingSettings(cfg, false)
	want := setting{section: daemonSection, key: "state_dir", value: lasting}
	if err != nil || slices.Contains(settings, want) != (lasting != "") {
		t.Errorf("got %v (%v), want the state_dir %q", settings, err, lasting)
	}
}

// A node that has joined may have the CA key too, but "cluster init" must not take it for the first node.
func TestInitRefusesHolderThatHasJoined(t *testing.T) {
	dir := writeHost(t, daemon+port)
	if status, out := initHost(dir, "--name", "n2"); status != 0 {
		t.Fatal(out)
	}
	path := filepath.Join(dir, "pid.state", certs.SharedFile)
	joined := certs.Shared{}.WithSecrets("secret").With("key", certs.Member{Nick: "n2", Joined: 1})
	files, err := enroll.Files(joined, map[string][]byte{})
	if err == nil {
		err = os.WriteFile(path, files[certs.SharedFile], 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	if status, out := initHost(dir); status == 0 || !strings.Contains(out, "has joined a cluster already") {
		t.Errorf("got status %d, want a refusal: %s", status, out)
	}
}
