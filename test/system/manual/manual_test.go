// Package manual tests that the commands, configurations and links of the manual work as written.
package manual

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/cmdline/subcommand"
)

// manual returns the pages of the manual by their paths.
func manual(t *testing.T) map[string]string {
	t.Helper()
	pages := map[string]string{}
	for _, pattern := range []string{
		"README.md", "docs/*.md", "docs/*/*.md", "docs/*/*/*.md", "examples/README.md", "examples/*/README.md",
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
		if path == "../../../README.md" {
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

// TestCommandsOfManual checks that docs/reference/commands/README.md lists every subcommand of supvisors, and that no page names
// a subcommand that does not exist. A test in internal/ctl generates that page.
func TestCommandsOfManual(t *testing.T) {
	pages := manual(t)
	names := map[string][]string{}
	for _, c := range subcommand.All {
		names["supvisors"] = append(names["supvisors"], c.Name)
		if !regexp.MustCompile("(?m)^\\| \\[`supvisors " + c.Name + "\\b").MatchString(pages["../../../docs/reference/commands/README.md"]) {
			t.Errorf("docs/reference/commands/README.md lacks supvisors %s", c.Name)
		}
	}
	for _, row := range regexp.MustCompile("(?m)^\\| \\[`([a-z_-]+)`\\]").FindAllStringSubmatch(
		pages["../../../docs/reference/commands/README.md"], -1) {
		names["supervisorctl"] = append(names["supervisorctl"], row[1])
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
