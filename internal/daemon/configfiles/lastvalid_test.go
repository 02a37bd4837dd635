package configfiles

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/rules"
)

const rulesNode = `[supervisord]
fleet=true
state_dir=%(here)s/state
[inet_http_server]
port=127.0.0.1:9001
[rpcinterface:supvisors]
rules_files=%(here)s/*.xml
`

const typo = `<application name="new"><start_sequense>1</start_sequense></application>`

func openState(t *testing.T, dir string) *state.Folder {
	t.Helper()
	folder, err := state.OpenFolder(filepath.Join(dir, "state"))
	if err != nil {
		t.Fatal(err)
	}
	return folder
}

// rulesFor returns a rules file that manages one application, and has further elements.
func rulesFor(application, more string) string {
	return `<root><application name="` + application + `"/>` + more + `</root>`
}

// startRules reads the rules like a daemon that starts in dir. paths and read are as for RulesFiles.Open.
func startRules(t *testing.T, dir string, paths []string, read ReadFunc) *RulesFiles {
	t.Helper()
	cfg, err := Load(config.Load, filepath.Join(dir, "s.conf"), config.Flags{})
	if err != nil {
		t.Fatal(err)
	}
	files := &RulesFiles{
		Config: cfg,
		State:  openState(t, dir),
		Log:    slog.New(slog.DiscardHandler),
		Loader: NewLoader(&base.Env{Config: cfg, Path: cfg.Path}, nil, "n1"),
		Apply:  func(*rules.Set) {},
	}
	if err := files.Open(paths, read); err != nil {
		t.Fatal(err)
	}
	return files
}

func checkRules(t *testing.T, when string, files *RulesFiles, source rulesSource, managed ...string) {
	t.Helper()
	got := slices.DeleteFunc([]string{"a", "b", "c"}, func(name string) bool {
		return !files.Set().Application(name, rules.Config).Managed
	})
	if !slices.Equal(got, managed) {
		t.Errorf("%s: the rules manage %v, want %v", when, got, managed)
	}
	if files.UsesLastValid() != (source == fromCopies) || files.LacksValidRules() != (source == withoutRules) {
		t.Errorf("%s: the source of the rules is %d, want %d", when, files.source.Load(), source)
	}
}

// TestLastValidRules starts a daemon again after each change of its files.
func TestLastValidRules(t *testing.T) {
	dir := t.TempDir()
	writeFile(t, dir, "s.conf", rulesNode)
	for _, step := range []struct {
		name, file, text string // An empty text removes the file.
		source           rulesSource
		managed          []string
	}{
		{"an error at the first start", "1.xml", rulesFor("a", typo), withoutRules, nil},
		{"a valid file", "1.xml", rulesFor("a", ""), fromFiles, []string{"a"}},
		{"a typo", "1.xml", rulesFor("b", typo), fromCopies, []string{"a"}},
		{"no XML", "1.xml", "<root", fromCopies, []string{"a"}},
		{"a correction", "1.xml", rulesFor("b", ""), fromFiles, []string{"b"}},
		{"a new file with a typo", "2.xml", rulesFor("c", typo), withoutRules, []string{"b"}},
		{"the removal of the valid file", "1.xml", "", withoutRules, nil},
		{"its return with a typo", "1.xml", rulesFor("b", typo), withoutRules, nil},
		{"the removal of the new file", "2.xml", "", withoutRules, nil},
		{"a second correction", "1.xml", rulesFor("a", ""), fromFiles, []string{"a"}},
		{"the rules of a set", "state/sets/main/1/r.xml", rulesFor("c", ""), fromFiles, []string{"a"}},
		{"the use of that set", "state/sets/main/in-use", "1\n", fromFiles, []string{"a", "c"}},
		{"a typo beside the set", "1.xml", rulesFor("b", typo), fromCopies, []string{"a", "c"}},
		{"strict_rules=false", "s.conf", rulesNode + "strict_rules=false\n", withoutRules, []string{"b", "c"}},
		{"the removal of strict_rules", "s.conf", rulesNode, fromCopies, []string{"a", "c"}},
		{"the removal of the last file", "1.xml", "", fromFiles, []string{"c"}},
		{"a typo without earlier rules", "1.xml", rulesFor("a", typo), withoutRules, []string{"c"}},
	} {
		if step.text != "" {
			writeFile(t, dir, step.file, step.text)
		} else if err := os.Remove(filepath.Join(dir, step.file)); err != nil {
			t.Fatal(err)
		}
		checkRules(t, "after "+step.name, startRules(t, dir, nil, nil), step.source, step.managed...)
	}
}

func TestReloadReplacesLastValidRules(t *testing.T) {
	dir := t.TempDir()
	writeFile(t, dir, "s.conf", rulesNode)
	writeFile(t, dir, "1.xml", rulesFor("a", typo))
	files := startRules(t, dir, nil, nil)
	writeFile(t, dir, "1.xml", rulesFor("b", ""))
	if err := files.Reload(); err != nil {
		t.Fatal(err)
	}
	checkRules(t, "after the reload", files, fromFiles, "b")
	writeFile(t, dir, "1.xml", rulesFor("c", typo))
	if files.Reload() == nil {
		t.Error("the reload has accepted a typo")
	}
	checkRules(t, "after the restart", startRules(t, dir, nil, nil), fromCopies, "b")
}

func TestUpgradeKeepsLastValidRules(t *testing.T) {
	dir := t.TempDir()
	writeFile(t, dir, "s.conf", rulesNode)
	writeFile(t, dir, "1.xml", rulesFor("a", ""))
	startRules(t, dir, nil, nil)
	writeFile(t, dir, "2.xml", rulesFor("b", typo))
	before := startRules(t, dir, nil, nil)
	after := startRules(t, dir, before.Paths(), func(path string) ([]byte, error) {
		if text, wasRead := before.Texts[path]; wasRead {
			return text, nil
		}
		return nil, os.ErrNotExist
	})
	checkRules(t, "after the upgrade", after, withoutRules, "a")
}
