package join

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

const conf = "[inet_http_server]\nport=127.0.0.1:9001\n[supervisord]\n"

// TestEdit checks that missing options are added to the right section, and that the user's own values are kept.
func TestEdit(t *testing.T) {
	const added = "cluster_identity = true\n"
	for _, c := range []struct{ name, main, included, want, wantIncluded string }{
		{"no section", conf, "",
			conf +

				"\n[rpcinterface:supvisors]\nsupervisor.rpcinterface_factory = supvisors.plugin:make_supvisors_rpcinterface\n" + added +
				"synchro_options = LIST,TIMEOUT\n", ""},
		{"no last line", strings.TrimSuffix(conf, "\n") +
			"\n[rpcinterface:supvisors]\nsupervisor.rpcinterface_factory=x\nsynchro_options=TIMEOUT", "",
			conf + "[rpcinterface:supvisors]\n" + added +
				"supervisor.rpcinterface_factory=x\nsynchro_options=TIMEOUT\n", ""},
		{"lines of Windows", strings.ReplaceAll(conf+
			"[rpcinterface:supvisors]\nsynchro_options=TIMEOUT\nsupervisor.rpcinterface_factory=x\n", "\n", "\r\n"), "",
			strings.ReplaceAll(conf+"[rpcinterface:supvisors]\n"+added+
				"synchro_options=TIMEOUT\nsupervisor.rpcinterface_factory=x\n", "\n", "\r\n"), ""},
		{"included", conf + "[include]\nfiles=more.conf\n",
			"; a section\n[rpcinterface:supvisors] ; of ours\nsupervisor.rpcinterface_factory=x\nsynchro_options=TIMEOUT\n",
			conf + "[include]\nfiles=more.conf\n",
			"; a section\n[rpcinterface:supvisors] ; of ours\n" + added +
				"supervisor.rpcinterface_factory=x\nsynchro_options=TIMEOUT\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			path, more := filepath.Join(dir, "main.conf"), filepath.Join(dir, "more.conf")
			for file, text := range map[string]string{path: c.main, more: c.included} {
				if err := os.WriteFile(file, []byte(text), 0o640); err != nil {
					t.Fatal(err)
				}
			}
			link := filepath.Join(dir, "link.conf")
			if err := os.Symlink(path, link); err != nil {
				t.Fatal(err)
			}
			cfg, err := config.Load(link, config.Flags{})
			if err != nil {
				t.Fatal(err)
			}
			e, err := newEdit(link, cfg, config.Flags{})
			if err == nil {
				err = e.write()
			}
			if err != nil {
				t.Fatal(err)
			}
			for file, want := range map[string]string{path: c.want, more: c.wantIncluded} {
				got, err := os.ReadFile(file)
				if err != nil || string(got) != want {
					t.Errorf("%s: got %q, want %q", filepath.Base(file), got, want)
				}
				if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o640 {
					t.Errorf("%v, %v", info, err)
				}
			}
			if cfg, err = config.Load(link, config.Flags{}); err != nil || !cfg.Supvisors.Identity {
				t.Fatalf("the daemon reads something else: %v", err)
			}
			if again, err := newEdit(link, cfg, config.Flags{}); again != nil || err != nil {
				t.Errorf("there is more to add: %+v, %v", again, err)
			}
		})
	}
}

func TestParse(t *testing.T) {
	c := &command{}
	if err := c.parse([]string{"svj_x", "--yes", "-c", "file", "--lifetime=2d"}); err != nil || len(c.words) != 1 ||
		!c.yes || c.flags.Configuration != "file" ||
		c.lifetime.Hours() != 48 {
		t.Errorf("%+v, %v", c, err)
	}
	for _, bad := range [][]string{{"--lifetime", "10s"}, {"--lifetime"}, {"--what"}, {"--lifetime", "soon"}} {
		if err := (&command{}).parse(bad); err == nil {
			t.Errorf("%q is right", bad)
		}
	}
}
