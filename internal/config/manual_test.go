package config

import (
	"cmp"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/doctest"
)

var update = flag.Bool("update", false, "write docs/reference/options.md anew")

const (
	docs        = "../../docs"
	optionsPage = "reference/options.md"
)

// optionsIntroduction is the format of the page's beginning. Its argument is the list of links to the sections.
const optionsIntroduction = `# Options

This page lists every option with its default. [Configuration](../programs/configuration.md) explains the syntax of files
and values. These kinds of section exist:

%s
`

// operatorRules ends the page.
const operatorRules = `
## What operators may change

In an [app](../apps/app-file.md), the column "operators" says how a user with the role operate may change an option,
compared with the last version that an admin deployed. For example, "remove" allows only removing the option, and
"narrow" only restricting it further.

- If the cell is empty, the option must not change. Neither may the variables, the port and the program name that its
  placeholders use.
- A new or renamed program must pass as a change of one of the admin's programs. For example, if all of those have a
  memory limit of 512MB, a new program needs that limit or a lower one.
- If a program runs as a different user than the app, only its replica counts may change, and the app's environment
  variables must not change.
- Only an admin may add a template, a notification or an event listener, or change the source of a template.
`

// A programSubject is a group of related program options, which the page lists under one heading.
type programSubject struct {
	title    string
	guide    string // the page that explains the subject, relative to docs
	patterns string // the names of its options, as patterns for path.Match that are separated by spaces
}

// programSubjects must cover each program option exactly once.
var programSubjects = []programSubject{
	{title: "Command", guide: "programs/configuration.md",
		patterns: "command shell user umask directory stdin numprocs* process_name allow_extra_args"},
	{title: "Environment", guide: "programs/configuration.md", patterns: "environment env_files* secret_env serverurl"},
	{title: "Starting and stopping", guide: "programs/order-and-health.md",
		patterns: "priority autostart start* stopsignal stopwaitsecs *asgroup kill_tree depends_on restart_with"},
	{title: "Restarts", guide: "programs/order-and-health.md",
		patterns: "autorestart exitcodes restart_delay* restart_limit restart_on_* retry_fatal end_daemon"},
	{title: "Health checks", guide: "programs/order-and-health.md",
		patterns: "ready_* alive_* check_headers watchdog_secs"},
	{title: "Replicas", guide: "programs/replicas.md", patterns: "replicas max_* nodes port"},
	{title: "Migrations", guide: "programs/sets.md", patterns: "prepare_*"},
	{title: "Domains", guide: "apps/domains.md", patterns: "domain redirect_from request_timeout"},
	{title: "Static sites", guide: "apps/domains.md", patterns: "static fallback"},
	{title: "Exclusive programs", guide: "programs/exclusive.md", patterns: "exclusive takeover_* address"},
	{title: "Discovery", guide: "programs/discovery.md", patterns: "service"},
	{title: "Jobs", guide: "programs/jobs.md", patterns: "schedule* overlap catch_up time_limit"},
	{title: "Hooks", guide: "programs/order-and-health.md", patterns: "pre_* post_* stop_command hook_timeout"},
	{title: "Logs", guide: "programs/logs.md", patterns: "redirect_stderr stdout_* stderr_* log_*"},
	{title: "Resources", guide: "programs/sandbox.md", patterns: "rlimit_* nice oom_score_adj cpu_* memory_* pids_max"},
	{title: "Sockets", guide: "programs/order-and-health.md", patterns: "socket*"},
	{title: "Sandbox", guide: "programs/sandbox.md",
		patterns: "protect no_new_privileges capabilities groups writable readable private_tmp *_directory"},
}

func (s programSubject) covers(o option) bool {
	return slices.ContainsFunc(strings.Fields(s.patterns), func(pattern string) bool {
		matches, err := path.Match(pattern, o.name)
		return err == nil && matches
	})
}

// optionsText returns the page that lists all options.
func optionsText(t *testing.T) string {
	var b strings.Builder
	var links []string
	for _, k := range sectionTypes {
		kind, _, hasName := strings.Cut(k.header, ":")
		title := k.header
		if hasName && kind != "rpcinterface" {
			title = kind + ":NAME"
		}
		anchor := strings.ToLower(strings.ReplaceAll(title, ":", ""))
		links = append(links, fmt.Sprintf("- [`[%s]`](#%s)\n", title, anchor))

		fmt.Fprintf(&b, "\n## `[%s]`\n", title)
		if k.text != "" {
			fmt.Fprintf(&b, "\n%s\n", optionMarkdown(k.text))
		}
		isProgram := kind == Programs.String()
		hasOperators := isProgram || kind == appKind
		if hasOperators {
			b.WriteString("\nThe last column says [what operators may change](#what-operators-may-change).\n")
		}
		if isProgram {
			writeProgramSubjects(t, &b, k.documentedOptions())
		} else if k.tables != nil {
			writeOptionTable(&b, k.documentedOptions(), hasOperators)
		}
	}
	slices.Sort(links)
	return fmt.Sprintf(optionsIntroduction, strings.TrimSpace(strings.Join(links, ""))) + b.String() + operatorRules
}

// writeProgramSubjects writes a table for each subject. It fails the test if an option is left out or repeated.
func writeProgramSubjects(t *testing.T, b *strings.Builder, options []option) {
	count := map[string]int{}
	for _, subject := range programSubjects {
		var covered []option
		for _, o := range options {
			if subject.covers(o) {
				covered = append(covered, o)
				count[o.name]++
			}
		}
		fmt.Fprintf(b, "\n### %s\n\nSee the [explanation and examples](../%s).\n", subject.title, subject.guide)
		writeOptionTable(b, covered, true)
	}
	for _, o := range options {
		if count[o.name] != 1 {
			t.Errorf("%d entries of programSubjects cover the option %s, want 1", count[o.name], o.name)
		}
	}
}

func writeOptionTable(b *strings.Builder, options []option, hasOperators bool) {
	if hasOperators {
		b.WriteString("\n| option | means | default | example | operators |\n|---|---|---|---|---|\n")
	} else {
		b.WriteString("\n| option | means | default | example |\n|---|---|---|---|\n")
	}
	for _, o := range options {
		value, example := "`"+o.value+"`", ""
		switch {
		case o.kind == requiredValue:
			value, example = "required", value
		case o.defaultText() == "" && o.fallback != o.value:
			value, example = optionMarkdown(cmp.Or(o.fallback, "not set")), value
		}
		cells := []string{"`" + o.name + "`", optionMarkdown(o.text), value, example}
		if hasOperators {
			cells = append(cells, o.operator.text)
		}
		fmt.Fprintf(b, "| %s |\n", strings.Join(cells, " | "))
	}
}

var namesInOptionText = regexp.MustCompile(`\[[a-z_:-]+\]|%\([a-z_]+\)[sd]|[a-z]+_[a-z_]+(:[a-z_]+)?`)

// optionMarkdown escapes a description, and marks the sections, placeholders and options in it as code.
func optionMarkdown(text string) string {
	return namesInOptionText.ReplaceAllString(strings.NewReplacer("<", `\<`, "*", `\*`).Replace(text), "`$0`")
}

// readManual returns the pages in all folders of the manual, by their paths relative to docs.
func readManual(t *testing.T) map[string]string {
	t.Helper()
	pages, root := map[string]string{}, os.DirFS(docs)
	err := fs.WalkDir(root, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".md" {
			return err
		}
		text, err := fs.ReadFile(root, name)
		pages[name] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return pages
}

// TestManual checks that docs/reference/options.md matches the option tables.
func TestManual(t *testing.T) {
	doctest.Folder{
		Path:    path.Join(docs, path.Dir(optionsPage)),
		Command: "go test ./internal/config -run TestManual -update",
		Pages:   map[string]string{path.Base(optionsPage): optionsText(t)},
	}.Check(t, *update)
}

// TestDefaultsOfManual checks that the other manual pages describe only existing options, and that their
// tables leave the defaults to the generated page.
func TestDefaultsOfManual(t *testing.T) {
	// Options in different sections may share a name, so a name can have several defaults.
	standards := map[string][]string{}
	for _, options := range optionsByKind() {
		for name, o := range options() {
			standards[name] = append(standards[name], o.defaultText())
		}
	}
	row, code, found := regexp.MustCompile("^\\| `[a-z_]+`"), regexp.MustCompile("`([a-z_]+)`"), 0
	for page, text := range readManual(t) {
		isGenerated := page == optionsPage
		// column is the index of the table's default column, and options is true if the table lists options.
		column, options := 0, false
		for line := range strings.Lines(text) {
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
						t.Errorf("%s explains %s, which is no option", page, m[1])
					}
				}
			}
			if column == 0 || !row.MatchString(line) {
				continue
			}
			if options && !isGenerated {
				t.Errorf("%s repeats the default of%s", page, cells[1])
			}
			for _, m := range code.FindAllStringSubmatch(cells[1], -1) {
				said := func(standard string) bool {
					return strings.Contains(strings.ToLower(cells[column]), strings.ToLower(standard))
				}
				switch all := standards[m[1]]; {
				case all == nil:
				case !isGenerated && strings.TrimSpace(cells[column]) != "":
					if slices.ContainsFunc(all, said) || !strings.Contains(cells[column], "options.md") {
						t.Errorf("%s must link to reference/options.md for the default of %s, and not repeat it",
							page, m[1])
					}
				case !slices.ContainsFunc(all, said):
					t.Errorf("%s has %q for %s, and the table %q", page,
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
