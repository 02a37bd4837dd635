package config

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// CheckOperatorChange returns an *Error unless a user with the role operate may deploy the proposed version of an
// app. admin is the last version that an admin has deployed. The result depends only on the two manifests, so all
// nodes agree. The error names options, but never quotes their values.
func CheckOperatorChange(admin, proposed AppManifest) error {
	before, err := parseVersion(admin)
	if err != nil {
		return fmt.Errorf("cannot check whether an operator may deploy this change: cannot read the last version "+
			"that an admin deployed: %w", err)
	}
	after, err := parseVersion(proposed)
	if err != nil {
		return err
	}
	before.literalDomains = before.findLiteralDomains()
	var problems []Problem
	for _, name := range after.doc.Sections() {
		s := after.section(name)
		switch {
		case name == ProgramDefault: // Its options are judged in the programs that inherit them.
		case before.doc.Has(name):
			problems = append(problems, compareSections(before.section(name), s)...)
		case SectionKind(name) == Programs.String():
			problems = append(problems, checkNewProgram(before, s)...)
		default:
			problems = append(problems, s.refuse("", "only an admin may add this section"))
		}
		if SectionKind(name) == "template" && before.doc.Has(name) {
			if source := s.bundledSource(); !bytes.Equal(admin[source], proposed[source]) {
				problems = append(problems, s.refuse("source", "only an admin may change the template "+source))
			}
		}
	}
	if problems != nil {
		return &Error{Problems: problems}
	}
	return nil
}

func parseVersion(manifest AppManifest) (*loader, error) {
	l := &loader{path: AppFile}
	l.reset()
	l.parseAppFile(manifest[AppFile], ini.ParseStored)
	if l.problems != nil {
		return nil, &Error{Problems: l.problems}
	}
	l.clearUnmarkedDomains()
	l.clearUnmarkedRedirects()
	return l, nil
}

func (s *section) refuse(key, reason string) Problem {
	return s.problemAt(key, reason+": undo the change, or ask an admin to deploy it")
}

// text returns an unexpanded option, which may be inherited, or "".
func (s *section) text(key string) string {
	v, _ := s.lookup(key)
	return v.Text
}

// app returns the [app:x] section of a valid app file.
func (l *loader) app() *section { return l.section(l.sectionsWithPrefix(appKind + ":")[0]) }

// runsAsOtherUser reports whether the section is a program that does not run as the user of its app.
func (s *section) runsAsOtherUser() bool {
	return s.text("user") != "" && s.text("user") != s.app().text("user")
}

// checkNewProgram accepts a program that the operator could also get by editing one of the admin's programs. A new
// name therefore gains no right and escapes no limit.
func checkNewProgram(admin *loader, s *section) (fewest []Problem) {
	models := slices.DeleteFunc(admin.sectionsWithPrefix(Programs.String()+":"), func(name string) bool {
		return admin.section(name).runsAsOtherUser()
	})
	switch {
	case s.runsAsOtherUser():
		return []Problem{s.refuse("user", "only an admin may add a program that runs as another user")}
	case len(models) == 0:
		return []Problem{s.refuse("", "only an admin may add the first program that runs as the app's user")}
	}
	for _, model := range models {
		problems := compareSections(admin.section(model), s)
		if problems == nil {
			return nil
		}
		for i := range problems {
			problems[i].Text = "a new program gets the limits of [" + model + "], and " + problems[i].Text
		}
		if fewest == nil || len(problems) < len(fewest) {
			fewest = problems
		}
	}
	return fewest
}

// compareSections returns a problem for each option of proposed that an operator may not derive from admin.
func compareSections(admin, proposed *section) (problems []Problem) {
	keys := slices.Concat(admin.doc.Keys(admin.name), admin.doc.Keys(ProgramDefault),
		proposed.doc.Keys(proposed.name), proposed.doc.Keys(ProgramDefault))
	slices.Sort(keys)
	isOtherUser := admin.runsAsOtherUser()
	adminInputs, proposedInputs := admin.placeholderInputs(), proposed.placeholderInputs()
	for _, key := range slices.Compact(keys) {
		c := optionChange{admin: admin, proposed: proposed, old: admin.text(key), new: proposed.text(key)}
		o := optionsOf(proposed.name)[key]
		switch {
		case isOtherUser && key != replicasKey && key != "max_per_node" && key != "max_unavailable":
			if c.old != c.new {
				problems = append(problems, proposed.refuse(key, "only an admin may change a program of another user"))
			}
		case o != nil && o.operator.allows != nil && o.operator.allows(c):
		case c.old != c.new:
			problems = append(problems, proposed.refuse(key, describeLimit(o)))
		case ProgramOf(proposed.name) != "":
			if input := adminInputs.findChange(proposedInputs, c.new); input != "" {
				problems = append(problems, proposed.refuse(key,
					"only an admin may change this option, whose placeholders depend on "+input))
			}
		}
		if len(problems) >= maxRefusals {
			break
		}
	}
	if !isOtherUser {
		return problems
	}
	// A variable such as LD_PRELOAD would run the operator's code as the other user.
	reason := "only an admin may change the variables of [" + admin.name + "], which runs as another user"
	if problems == nil && !slices.Equal(adminInputs.environments, proposedInputs.environments) {
		problems = append(problems, proposed.refuse("environment", reason))
	}
	if admin.app().text("env_files") != proposed.app().text("env_files") {
		problems = append(problems, proposed.app().refuse("env_files", reason))
	}
	if admin.text(shellKey) == "" && admin.app().text(shellKey) != proposed.app().text(shellKey) {
		problems = append(problems, proposed.app().refuse(shellKey,
			"only an admin may change this option, because ["+admin.name+"] runs as another user"))
	}
	return problems
}

// maxRefusals limits the problems that are reported for one section.
const maxRefusals = 20

func describeLimit(o *option) string {
	if o == nil {
		return "this is an unknown option, so check its spelling; only an admin may add, change or remove it"
	}
	if o.operator.allows == nil {
		return "only an admin may add, change or remove this option"
	}
	return "only an admin may make this change, because an operator may " + o.operator.permission
}

// placeholderInputs holds the settings from which a program's placeholders get their values, as far as an operator
// controls them.
type placeholderInputs struct {
	section, port string
	// environments holds the unexpanded environment options of the app, its defaults and the program.
	environments []string
}

func (s *section) placeholderInputs() placeholderInputs {
	in := placeholderInputs{section: s.name, port: s.text("port"), environments: []string{s.app().text("environment")}}
	for _, v := range Environment(s.doc, s.name) {
		in.environments = append(in.environments, v.Text)
	}
	return in
}

// findChange names an input that may make text expand differently with other, or returns "".
func (in placeholderInputs) findChange(other placeholderInputs, text string) string {
	if strings.Contains(text, "(ENV_") {
		old, isOldPlain := in.variablesIn(text)
		new, isNewPlain := other.variablesIn(text)
		if !slices.Equal(in.environments, other.environments) && !(isOldPlain && isNewPlain && maps.Equal(old, new)) {
			return "environment"
		}
		text += strings.Join(in.environments, ",") // The variables may have placeholders of their own.
	}
	switch {
	case in.port != other.port && (strings.Contains(text, "(port)") || strings.Contains(text, "(ENV_PORT)")):
		return "port"
	case in.section != other.section && strings.Contains(text, "(program_name)"):
		return "the name of the program"
	}
	return ""
}

// variablesIn returns the variables that text refers to. Some options see only the app's variables, so those have
// keys of their own. isPlain is false if the values cannot be known without an expansion.
func (in placeholderInputs) variablesIn(text string) (values map[string]string, isPlain bool) {
	values = map[string]string{}
	for i, environment := range in.environments {
		pairs, err := ini.Pairs(environment)
		if err != nil || strings.Contains(environment, "%") {
			return nil, false
		}
		for _, pair := range pairs {
			if !strings.Contains(text, "(ENV_"+pair.Key+")") {
				continue
			}
			owner := "program "
			if i == 0 {
				owner = "app "
			}
			values[owner+pair.Key] = pair.Value
		}
	}
	return values, true
}
