package upload

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/envfile"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/textfile"
	"github.com/supvisors/supvisors/internal/process"
)

// anyValue stands for a variable whose values are names that each project chooses.
const anyValue = "*"

// productionModes lists the variables that select production mode, with the values that do so, in lower case.
var productionModes = map[string]string{
	"APP_DEBUG":              "false 0 no off",
	"APP_ENV":                "production prod",
	"DEBUG":                  "false 0 no off",
	"DJANGO_DEBUG":           "false 0 no off",
	"DJANGO_SETTINGS_MODULE": anyValue,
	"FLASK_ENV":              "production",
	"GIN_MODE":               "release",
	"MIX_ENV":                "prod",
	"NODE_ENV":               "production",
	"RACK_ENV":               "production deployment",
	"RAILS_ENV":              "production",
}

func selectsProduction(name, value string) bool {
	values := productionModes[name]
	return values == anyValue || slices.Contains(strings.Fields(values), strings.ToLower(value))
}

// findDroppedModes returns a warning for each production mode variable that an overlay removes from a command of the
// app. The app's env_files are read from folder, which is "" if the app is an archive.
func findDroppedModes(layers []config.AppLayer, folder string) (warnings []config.Problem) {
	if len(layers) == 1 {
		return nil
	}
	after, err := readAppVariables(layers, folder)
	if err != nil {
		return nil
	}
	for count := 1; count < len(layers); count++ {
		before, err := readAppVariables(layers[:count], folder)
		if err != nil {
			continue // These layers are no app without the later ones.
		}
		for _, section := range after.runningSections() {
			had, has := before.of(section), after.of(section)
			for _, name := range slices.Sorted(maps.Keys(had)) {
				if _, isSet := has[name]; isSet || !selectsProduction(name, had[name].Text) {
					continue
				}
				text := fmt.Sprintf("the overlay drops %s, so %s may run in development mode: "+
					"set this variable in the overlay's environment", name, after.app.Name)
				if warning := (config.Problem{Pos: had[name].Pos, Text: text}); !slices.Contains(warnings, warning) {
					warnings = append(warnings, warning)
				}
			}
		}
	}
	return warnings
}

// appVariables finds the variables that the client can see in an app's files. It does not know the app's secrets.
type appVariables struct {
	app    config.MergedApp
	doc    *ini.Document
	folder string
}

func readAppVariables(layers []config.AppLayer, folder string) (*appVariables, error) {
	app, err := config.MergeAppLayers(layers)
	if err != nil {
		return nil, err
	}
	doc, err := ini.Parse(layers[0].Path, string(app.Text))
	return &appVariables{app: app, doc: doc, folder: folder}, err
}

// runningSections returns the sections that run a command.
func (a *appVariables) runningSections() []string {
	return slices.DeleteFunc(a.doc.Sections(), func(section string) bool {
		option := func(key string) string {
			value, _, _ := config.Lookup(a.doc, section, key)
			return value.Text
		}
		commands := option("command") + option("prepare") + option("prepare_once") + option("after")
		return commands == "" || option("replicas") == "0" || section == config.ProgramDefault
	})
}

// of returns the variables of a section's commands, each with the position of the option that sets it. It skips
// invalid options, which the daemon reports.
func (a *appVariables) of(section string) map[string]ini.Value {
	variables := map[string]ini.Value{}
	scopes := []string{"app:" + a.app.Name, section}
	for _, scope := range scopes {
		option, _, _ := config.Lookup(a.doc, scope, "env_files")
		files, _ := process.ParseEnvFiles(option.Text)
		for _, file := range files {
			for _, v := range a.readEnvFile(file.Path) {
				variables[v.Name] = ini.Value{Text: v.Value, Pos: a.app.Relocate(option.Pos)}
			}
		}
	}
	placeholder := regexp.MustCompile(`%\(\w+\)\w+`)
	for _, scope := range scopes {
		for _, option := range config.Environment(a.doc, scope) {
			pairs, _ := ini.Pairs(placeholder.ReplaceAllString(option.Text, "_"))
			for _, pair := range pairs {
				variables[pair.Key] = ini.Value{Text: pair.Value, Pos: a.app.Relocate(option.Pos)}
			}
		}
	}
	return variables
}

// readEnvFile returns the variables of a file in the app's folder. Other files exist only on the nodes.
func (a *appVariables) readEnvFile(path string) []envfile.Variable {
	path = strings.TrimPrefix(path, "%(here)s/")
	if a.folder == "" || !filepath.IsLocal(path) {
		return nil
	}
	path = filepath.Join(a.folder, path)
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() > envfile.MaxSize {
		return nil
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return nil
	}
	text, _ := textfile.Decode(path, string(data)) // The daemon reports a file that is not text.
	variables, _ := envfile.Parse(text)
	return variables
}
