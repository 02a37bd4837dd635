package procfile

import (
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// These constants are foreman's default values.
const (
	defaultPort    = 5000
	defaultTimeout = 5 * time.Second
)

// options holds the file .foreman, which has defaults for the flags of foreman. A setting is nil if it is absent.
type options struct {
	port, env, timeout, user, formation *draft.Setting

	root   string         // root is the absolute path of the folder in which the processes run.
	counts map[string]int // counts has the number of processes by name. The key "all" is for all other names.
}

var optionVerdicts = []draft.Verdict{
	{Names: "color timestamp", Result: draft.Same, Text: "it only changes the terminal output of foreman"},
	{Names: "app log run template", Result: draft.Same, Text: "only foreman export uses it"},
}

// readOptions reads the file .foreman beside a Procfile, if there is one, and adds its settings to the report.
func readOptions(t *draft.Translation, procfile draft.Source) (options, error) {
	o := options{root: procfile.Folder(), counts: map[string]int{"all": 1}}
	path := filepath.Join(filepath.Dir(procfile.Path), ".foreman")
	if !draft.IsFile(path) {
		return o, nil
	}
	f, err := draft.ReadSource(path)
	if err != nil {
		return o, err
	}
	document, err := draft.ParseYAML(f)
	if err != nil {
		return o, err
	}
	all := document.Children
	if document.Value != "" && document.Value != draft.Nested || len(all.Named("")) > 0 {
		return o, document.Errorf("the file is not a mapping. Write lines such as port: 3000")
	}
	t.Settings = append(t.Settings, all...)
	for _, s := range all {
		s.Name = strings.TrimPrefix(s.Name, ":") // Ruby writes symbols with a colon.
	}
	o.port, o.env, o.timeout, o.user = all.Last("port"), all.Last("env"), all.Last("timeout"), all.Last("user")
	if formation := all.Last("formation"); formation.Or("") != "" {
		o.formation = formation
		o.counts = parseFormation(formation)
	}
	o.setRoot(procfile, all.Last("root"), all.Last("procfile"))
	all.JudgeRest(optionVerdicts)
	return o, nil
}

// setRoot applies the options root and procfile, and reports if they make foreman read another Procfile.
func (o *options) setRoot(imported draft.Source, root, procfile *draft.Setting) {
	folder := imported.Folder()
	o.root = draft.Within(folder, root.Or("."))
	draft.Settings{root, procfile}.Judge(draft.Same, "directory")
	chooser := root
	chosen := filepath.Join(o.root, "Procfile")
	if procfile != nil {
		chooser, chosen = procfile, draft.Within(folder, procfile.Value)
	}
	if chosen != draft.Absolute(imported.Path) {
		chooser.Differ("foreman runs %s, not %s. Import that file", chosen, imported.Path)
	}
}

// parseFormation parses process counts such as "all=1,web=2". Unlisted names get the count of "all", or else 0.
func parseFormation(s *draft.Setting) map[string]int {
	counts := map[string]int{}
	for pair := range strings.SplitSeq(strings.Join(strings.Fields(s.Value), ""), ",") {
		name, number, _ := strings.Cut(pair, "=")
		count, err := strconv.Atoi(number)
		if pair != "" && (err != nil || count < 0 || count > portStep) {
			s.LeaveOut("%s is not NAME=COUNT with a count from 0 to %d, so each line has one process. Correct it", pair,
				portStep)
			return map[string]int{"all": 1}
		}
		counts[name] = count
	}
	s.Keep("each process becomes a separate program")
	return counts
}

// noteUnknownNames reports the names in the formation that no line of the Procfile has.
func (o options) noteUnknownNames(lines draft.Settings) {
	unknown := slices.DeleteFunc(slices.Sorted(maps.Keys(o.counts)), func(name string) bool {
		return name == "" || name == "all" || lines.Last(name) != nil
	})
	if len(unknown) > 0 {
		o.formation.LeaveOut("the Procfile has no line for %s. Correct the formation", strings.Join(unknown, ", "))
	}
}

// count returns the number of processes that foreman starts for a line.
func (o options) count(name string) int {
	if count, ok := o.counts[name]; ok {
		return count
	}
	return o.counts["all"]
}

// firstPort returns the value of PORT for the first line of the Procfile.
func (o options) firstPort(env environment) int {
	port, err := strconv.Atoi(env.values["PORT"])
	if err != nil {
		port = defaultPort
	}
	o.port.Keep("PORT")
	return o.port.Number(port)
}
