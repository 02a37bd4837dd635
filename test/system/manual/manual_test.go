// Package manual tests that the commands, configurations and links of the manual work as written.
package manual

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/build"
	"github.com/supvisors/supvisors/internal/lib/cmdline/subcommand"
)

// manual returns the pages of the manual, of the examples and for contributors, and the changelog, by their paths.
func manual(t *testing.T) map[string]string {
	t.Helper()
	pages := map[string]string{}
	for _, pattern := range []string{
		"README.md", "docs/*.md", "docs/*/*.md", "docs/*/*/*.md", "examples/README.md", "examples/*/README.md",
		"contributing/*.md", "CHANGELOG.md",
	} {
		found, err := filepath.Glob("../../../" + pattern)
		if err != nil || found == nil {
			t.Fatalf("%s: %v", pattern, err)
		}
		for _, path := range found {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			pages[path] = string(text)
		}
	}
	return pages
}

// TestIndexes checks that the nearest README.md links to every page of the manual and to every example.
func TestIndexes(t *testing.T) {
	pages := manual(t)
	for path := range pages {
		if path == "../../../README.md" || strings.HasPrefix(path, "../../../contributing/") {
			continue
		}
		target := strings.TrimSuffix(path, "/README.md")
		dir := filepath.Dir(target)
		for pages[dir+"/README.md"] == "" {
			dir = filepath.Dir(dir)
		}
		index, link := pages[dir+"/README.md"], strings.TrimPrefix(target, dir+"/")
		if !strings.Contains(index, "]("+link+")") && !strings.Contains(index, "]("+link+"/README.md)") {
			t.Errorf("%s/README.md has no link to %s", dir, link)
		}
	}
}

// TestCommandsOfManual checks that docs/reference/commands.md lists every subcommand of supvisors, and that no page
// names a subcommand that does not exist. A test in internal/ctl generates that page.
func TestCommandsOfManual(t *testing.T) {
	pages := manual(t)
	names := map[string][]string{}
	heading := regexp.MustCompile(`(?m)^### (supvisors|supervisorctl) (\S+)$`)
	for _, m := range heading.FindAllStringSubmatch(pages["../../../docs/reference/commands.md"], -1) {
		names[m[1]] = append(names[m[1]], m[2])
	}
	for _, c := range subcommand.All {
		if !slices.Contains(names["supvisors"], c.Name) {
			t.Errorf("docs/reference/commands.md lacks supvisors %s", c.Name)
		}
	}
	code := regexp.MustCompile("(?ms)^```.*?^```|^    [^\n]*|`[^`\n]+`")
	call := regexp.MustCompile(`\b(supvisors|supervisorctl)((?: -\w \S+| --\w+)*) ([a-z][a-z_-]+)(?:[^\w./=-]|$)`)
	found := 0
	for path, page := range pages {
		for _, text := range code.FindAllString(page, -1) {
			for _, m := range call.FindAllStringSubmatch(text, -1) {
				if found++; m[3] != "supervisorctl" && !slices.Contains(names[m[1]], m[3]) {
					t.Errorf("%s: %s has no command %s: %s", path, m[1], m[3], strings.TrimSpace(text))
				}
			}
		}
	}
	if found < 100 {
		t.Errorf("only %d commands were found", found)
	}
}

// oldRelease matches the number of a release before 1.0, but not a measured figure such as "0.5 s".
var oldRelease = regexp.MustCompile(`(?i)\b(release|supvisors|from|since|runs?|with) 0\.\d( or \w+|[,.;:)]\s|\n)`)

// TestOnlyUpgradesNameReleases checks that the manual describes today's product, apart from its page on upgrades.
func TestOnlyUpgradesNameReleases(t *testing.T) {
	for path, page := range manual(t) {
		isManual := strings.HasPrefix(path, "../../../docs/")
		found := oldRelease.FindAllString(page, -1)
		if isUpgrades := path == "../../../docs/cluster/upgrades.md"; isManual && isUpgrades != (found != nil) {
			t.Errorf("%s names the releases %q; only the page on upgrades should name any", path, found)
		}
	}
}

// TestPagesNameThePreviousRelease fails if a new release leaves the changelog or the page on upgrades behind.
func TestPagesNameThePreviousRelease(t *testing.T) {
	pages := manual(t)
	for path, want := range map[string]string{
		"CHANGELOG.md":             "\n## " + build.Previous + "\n\nThis release is commit ",
		"docs/cluster/upgrades.md": "the previous release, which is now " + build.Previous + "*",
	} {
		if !strings.Contains(pages["../../../"+path], want) {
			t.Errorf("%s lacks %q", path, want)
		}
	}
}
