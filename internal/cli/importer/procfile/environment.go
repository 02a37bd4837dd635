package procfile

import (
	"path/filepath"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// environment holds the environment files of a Procfile. Their values never appear in the importer's output.
type environment struct {
	files  draft.Settings    // The value of each setting is an absolute path.
	values map[string]string // values has the variables as the daemon reads them.
	order  map[string]int    // order numbers the variables, including PORT and PS, as foreman substitutes them.
}

// readEnvironment reads .env, or the files that .foreman names, and adds them to the report.
func readEnvironment(t *draft.Translation, procfile draft.Source, o options) environment {
	env := environment{values: map[string]string{}, order: map[string]int{}}
	if o.env.Or("") != "" {
		o.env.Keep("env_files")
		for name := range strings.SplitSeq(o.env.Value, ",") {
			env.addFile(draft.Within(filepath.Dir(procfile.Path), name))
		}
	} else if path := filepath.Join(o.root, ".env"); draft.IsFile(path) {
		if o.root == procfile.Folder() {
			path = filepath.Join(filepath.Dir(procfile.Path), ".env") // The report shows paths as the user wrote them.
		}
		env.addFile(path)
	}
	t.Settings = append(t.Settings, env.files...)
	env.addName("PORT")
	env.addName("PS")
	return env
}

func (env *environment) addFile(path string) {
	file := &draft.Setting{File: path, Line: 1, Name: ".env", Value: draft.Absolute(path)}
	env.files = append(env.files, file)
	content, err := draft.ReadEnvFile(path)
	if err != nil {
		file.Differ("%v", err)
	}
	content.NoteDifferences(file, envDialect)
	for _, v := range content.Variables {
		env.values[v.Name] = v.Value
		env.addName(v.Name)
	}
}

func (env *environment) addName(name string) {
	if _, ok := env.order[name]; !ok {
		env.order[name] = len(env.order)
	}
}

func (env environment) defines(name string) bool {
	_, ok := env.values[name]
	return ok
}
