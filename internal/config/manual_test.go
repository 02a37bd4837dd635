package config

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write docs/options.md anew")

const manualHead = `# Options

Every option with its default. These pages tell more: [programs](programs.md), [cluster and port](configuration.md), [users](security.md#users),
[notifications](operations.md#being-told), [REST](rest.md), [device API](device-api.md), [agent API](agent-api.md).

An option in seconds also takes the units ms, s, m, h and d, as in time_limit=2h or 1h30m. A bare number is seconds. An option that counts whole
seconds, such as startsecs, refuses a fraction like 1500ms.

The column "operators" says how a user with the role operate may change an option of an app, compared with the last version of an admin.

- An option without an entry must stay as it is, and so must the variables, the port and the program name that its placeholders use.
- A new or renamed program must stay within the options of one of the admin's programs.
- Of a program that runs as another user than the app, only the counts may change. The app's variables are then fixed too.
- Only an admin may add a template, a notification or an event listener, or change the source of a template.
`

// manual returns the page of the manual that lists all options.
func manual() string {
	var b strings.Builder
	b.WriteString(manualHead)
	names := regexp.MustCompile(`\[[a-z_:-]+\]|[a-z]+(_[a-z]+)+`)
	escape := strings.NewReplacer("<", `\<`, "*", `\*`)
	for _, k := range sectionTypes {
		fmt.Fprintf(&b, "\n## `[%s]`\n", k.header)
		if k.text != "" {
			fmt.Fprintf(&b, "\n%s\n", escape.Replace(k.text))
		}
		hasOperators := SectionKind(k.header) == appKind || SectionKind(k.header) == Programs.String()
		if hasOperators {
			b.WriteString("\n| option | means | default | operators |\n|---|---|---|---|\n")
		} else if k.tables != nil {
			b.WriteString("\n| option | means | default |\n|---|---|---|\n")
		}
		for _, o := range k.documentedOptions() {
			text, value := strings.TrimPrefix(o.text, "e.g. "), "`"+o.value+"`"
			switch rest, needed := strings.CutPrefix(text, "needed"); {
			case needed:
				text, value = strings.TrimPrefix(rest, "; "), "needed, such as "+value
			case o.defaultText() == "":
				value = "none; such as " + value
			}
			if hasOperators {
				value += " | " + o.operator.text
			}
			fmt.Fprintf(&b, "| `%s` | %s | %s |\n", o.name, names.ReplaceAllString(escape.Replace(text), "`$0`"), value)
		}
	}
	return b.String()
}

const docs = "../../docs"

// TestManual checks that docs/options.md matches the option tables.
func TestManual(t *testing.T) {
	path := filepath.Join(docs, "options.md")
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
				if all := standards[m[1]]; all != nil && !slices.ContainsFunc(all, said) {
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
