package config

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write docs/reference/options/README.md anew")

const manualHead = `# Options

This page lists every option with its default. For explanations and examples, see [apps](../../apps/app-file.md), [programs](../../programs/dependencies.md),
[cluster and port](../configuration.md), [users](../../access/roles.md#users), [notifications](../../operate/alerts.md#notifications), [REST](../api/rest.md), the
[device API](../api/device.md) and the [agent API](../api/agent.md). [Concepts](../../start/concepts.md) defines the terms.

An option in seconds also accepts the units ms, s, m, h and d, as in time_limit=2h or 1h30m. An option that counts whole seconds, such as
startsecs, rejects a fraction like 1500ms.

The column "operators" applies to [apps](../../apps/app-file.md#permissions). It says how a user with the role operate may change an option, compared with
the last version that an admin deployed. For example, "remove" allows only removing the option, and "narrow" only restricting it further.

- If the cell is empty, the option must not change. Neither may the variables, the port and the program name that its placeholders use.
- The options of a new or renamed program must be an allowed change of one of the admin's programs.
- If a program runs as a different user than the app, only its replica counts may change, and the app's environment variables must not change.
- Only an admin may add a template, a notification or an event listener, or change the source of a template.
`

// manual returns the page of the manual that lists all options.
func manual() string {
	var b strings.Builder
	b.WriteString(manualHead)
	names := regexp.MustCompile(`\[[a-z_:-]+\]|%\([a-z_]+\)[sd]|[a-z]+_[a-z_]+(:[a-z_]+)?`)
	escape := strings.NewReplacer("<", `\<`, "*", `\*`)
	markdown := func(text string) string { return names.ReplaceAllString(escape.Replace(text), "`$0`") }
	for _, k := range sectionTypes {
		fmt.Fprintf(&b, "\n## `[%s]`\n", k.header)
		if k.text != "" {
			fmt.Fprintf(&b, "\n%s\n", markdown(k.text))
		}
		hasOperators := SectionKind(k.header) == appKind || SectionKind(k.header) == Programs.String()
		if hasOperators {
			b.WriteString("\n| option | means | default | example | operators |\n|---|---|---|---|---|\n")
		} else if k.tables != nil {
			b.WriteString("\n| option | means | default | example |\n|---|---|---|---|\n")
		}
		for _, o := range k.documentedOptions() {
			value, example := "`"+o.value+"`", ""
			switch {
			case o.kind == requiredValue:
				value, example = "required", value
			case o.defaultText() == "" && o.fallback != o.value:
				value, example = markdown(cmp.Or(o.fallback, "not set")), value
			}
			cells := []string{"`" + o.name + "`", markdown(o.text), value, example}
			if hasOperators {
				cells = append(cells, o.operator.text)
			}
			fmt.Fprintf(&b, "| %s |\n", strings.Join(cells, " | "))
		}
	}
	return b.String()
}

const docs = "../../docs"

// TestManual checks that docs/reference/options/README.md matches the option tables.
func TestManual(t *testing.T) {
	path := filepath.Join(docs, "reference/options/README.md")
	if *update {
		if err := os.WriteFile(path, []byte(manual()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if string(text) != manual() {
		t.Error("options.md is out of date: run go test ./internal/config -run TestManual -update")
	}
}

// TestDefaultsOfManual checks that the other manual pages describe only existing options, and that their
// tables leave the defaults to options.md.
func TestDefaultsOfManual(t *testing.T) {
	pages, err := filepath.Glob(filepath.Join(docs, "*.md"))
	if err != nil || len(pages) == 0 {
		t.Fatal(err)
	}
	// Options in different sections may share a name, so a name can have several defaults.
	standards := map[string][]string{}
	for _, options := range optionsByKind() {
		for name, o := range options() {
			standards[name] = append(standards[name], o.defaultText())
		}
	}
	row, code, found := regexp.MustCompile("^\\| `[a-z_]+`"), regexp.MustCompile("`([a-z_]+)`"), 0
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		// column is the index of the table's default column, and options is true if the table lists options.
		column, options := 0, false
		for line := range strings.Lines(string(text)) {
			cells := strings.Split(strings.ReplaceAll(line, `\|`, ""), "|")
			if !strings.HasPrefix(line, "|") {
				column, options = 0, false
			} else if at := slices.Index(cells, " default "); at > 0 {
				column = at
			}
			if len(cells) > 1 && cells[1] == " option " {
				options = true
			}
			if options && row.MatchString(line) {
				for _, m := range code.FindAllStringSubmatch(cells[1], -1) {
					if standards[m[1]] == nil {
						t.Errorf("%s explains %s, which is no option", filepath.Base(page), m[1])
					}
				}
			}
			if column == 0 || !row.MatchString(line) {
				continue
			}
			if options && filepath.Base(page) != "options.md" {
				t.Errorf("%s repeats the default of%s", filepath.Base(page), cells[1])
			}
			for _, m := range code.FindAllStringSubmatch(cells[1], -1) {
				said := func(standard string) bool {
					return strings.Contains(strings.ToLower(cells[column]), strings.ToLower(standard))
				}
				switch all := standards[m[1]]; {
				case all == nil:
				case filepath.Base(page) != "options.md" && strings.TrimSpace(cells[column]) != "":
					if slices.ContainsFunc(all, said) || !strings.Contains(cells[column], "(options.md#") {
						t.Errorf("%s must link to options.md for the default of %s, and not repeat it",
							filepath.Base(page), m[1])
					}
				case !slices.ContainsFunc(all, said):
					t.Errorf("%s has %q for %s, and the table %q", filepath.Base(page),
						strings.TrimSpace(cells[column]), m[1], all)
				}
				found++
			}
		}
	}
	if found < 200 {
		t.Errorf("only %d options were found", found)
	}
}
